/// Which members are alive, and which have restarted or had their disk rolled back. Pure code.
/// Start with [FailureDetector], then [StartCounters].
@NullMarked
package dev.ensemble.server.zab.liveness;

import org.jspecify.annotations.NullMarked;
