package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.memberclient.Audience;
import dev.ensemble.operator.memberclient.EnsembleClient;
import dev.ensemble.operator.memberclient.EnsembleClient.MembershipChange;
import dev.ensemble.operator.memberclient.EnsembleClient.RequestOutcome;
import dev.ensemble.operator.memberclient.EnsembleClient.StatusAnswer;
import dev.ensemble.operator.memberclient.MemberStatus;

import java.net.URI;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntFunction;

/// Members that report their status and reject all other requests.
public interface ReadOnlyEnsembleClient extends EnsembleClient {
    /// Returns one result for each member.
    ///
    /// @param says status of the member with this myid
    static Map<Integer, StatusAnswer> answers(
            Map<Integer, URI> members, IntFunction<MemberStatus> says) {
        Map<Integer, StatusAnswer> answers = new TreeMap<>();
        members.forEach((myid, _) -> answers.put(myid, new StatusAnswer.Known(says.apply(myid))));
        return answers;
    }

    @Override
    default RequestOutcome changeMembers(URI leader, Audience audience, MembershipChange change) {
        throw new AssertionError("not asked for");
    }

    @Override
    default RequestOutcome transferLeadership(URI leader, Audience audience, int to) {
        throw new AssertionError("not asked for");
    }

    @Override
    default RequestOutcome startRebalance(URI member, Audience audience, String id) {
        throw new AssertionError("not asked for");
    }

    @Override
    default RequestOutcome stopRebalance(URI member, Audience audience, String id) {
        throw new AssertionError("not asked for");
    }
}
