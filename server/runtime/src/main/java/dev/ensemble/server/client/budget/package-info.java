/// Charges client connections to the memory budget (safety rule 17). Requests and replies get
/// back-pressure from [dev.ensemble.server.client.budget.ClientMemory]; connections and watches get
/// admission control from [dev.ensemble.server.client.budget.ConnectionMemory].
@NullMarked
package dev.ensemble.server.client.budget;

import org.jspecify.annotations.NullMarked;
