package dev.ensemble.operator.memberclient;

import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// Requests of the operator to running members.
public interface EnsembleClient {
    /// Queries the status of all members in parallel. Takes no longer than the timeout of one
    /// request.
    ///
    /// @param members root URI of each member's admin server, by myid
    /// @return a result for each of them
    Map<Integer, StatusAnswer> askStatus(Map<Integer, URI> members);

    /// Returns the status of those members that report one, by myid.
    default SortedMap<Integer, MemberStatus> knownStatus(Map<Integer, URI> members) {
        SortedMap<Integer, MemberStatus> known = new TreeMap<>();
        askStatus(members)
                .forEach((myid, answer) -> {
                    if (answer instanceof StatusAnswer.Known(MemberStatus status)) {
                        known.put(myid, status);
                    }
                });
        return known;
    }

    /// Asks the leader to change the committed configuration.
    ///
    /// @param leader root URI of its admin server
    RequestOutcome changeMembers(URI leader, Audience audience, MembershipChange change);

    /// Asks the leader to transfer leadership.
    ///
    /// @param leader root URI of its admin server
    /// @param to myid of the successor
    RequestOutcome transferLeadership(URI leader, Audience audience, int to);

    /// Asks a member to spread the clients evenly. Its status shows the result under this id.
    RequestOutcome startRebalance(URI member, Audience audience, String id);

    RequestOutcome stopRebalance(URI member, Audience audience, String id);

    /// A membership change.
    ///
    /// @param version version of the configuration that the change is based on; the leader rejects
    ///   the change on a mismatch
    /// @param add value of the `server.N` line of each new member, by myid
    /// @param remove myids
    record MembershipChange(String version, SortedMap<Integer, String> add, List<Integer> remove) {}

    /// Outcome of a request that changes something.
    sealed interface RequestOutcome {
        /// The member has done what was asked, or has begun to.
        record Done() implements RequestOutcome {}

        /// The member rejected the request, and nothing changes.
        ///
        /// @param reason human-readable text
        record Rejected(String reason) implements RequestOutcome {}

        /// It is not known whether the member acted. The next status shows it.
        ///
        /// @param reason human-readable text
        record Unknown(String reason) implements RequestOutcome {}
    }

    /// Result of a status request to a member.
    sealed interface StatusAnswer {
        /// The member reported its status.
        record Known(MemberStatus status) implements StatusAnswer {}

        /// The member did not respond, so nothing is known about it.
        ///
        /// @param reason human-readable text
        record Unknown(String reason) implements StatusAnswer {}
    }
}
