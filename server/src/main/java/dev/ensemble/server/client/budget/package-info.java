/// Charges client connections to the clients' shares of the memory budget, and pauses or
/// disconnects the largest consumers when a share is full (safety rule 17). Start with
/// [dev.ensemble.server.client.budget.ClientMemory], which describes the policy.
@NullMarked
package dev.ensemble.server.client.budget;

import org.jspecify.annotations.NullMarked;
