package dev.ensemble.server.rebalance;

import dev.ensemble.server.client.PartialDrain.Counts;
import dev.ensemble.server.client.PartialDrain.Quota;
import dev.ensemble.server.client.PartialDrain.Released;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.SortedMap;

/// The ensemble as a [RebalanceRun] sees it. The methods block.
interface RebalanceMembers {
    /// Thrown when the run cannot continue safely. The message is for the user.
    final class Unavailable extends Exception {
        private static final long serialVersionUID = 1L;

        Unavailable(String reason) {
            super(reason);
        }
    }

    /// What has become of a disconnected session.
    sealed interface Fate {
        record Pending() implements Fate {}

        record Resumed(int member) implements Fate {}

        /// The client reconnected and closed its session before the run checked it.
        record Closed() implements Fate {}

        record Expired() implements Fate {}
    }

    /// @param failure why some member's reply is missing; null if all have replied
    record Disconnected(SortedMap<Integer, List<Released>> byMember, @Nullable String failure) {}

    long committedZxid();

    /// Counts the sessions of all members, which must all be ready.
    SortedMap<Integer, Counts> count(long upToZxid) throws Unavailable, InterruptedException;

    Disconnected disconnect(SortedMap<Integer, Quota> limits, long upToZxid)
            throws Unavailable, InterruptedException;

    Fate fate(Released session);

    /// Returns whether this member is in sync, so that [#fate] is current.
    boolean isInSync();

    void sleep(long millis) throws InterruptedException;

    long nowMillis();
}
