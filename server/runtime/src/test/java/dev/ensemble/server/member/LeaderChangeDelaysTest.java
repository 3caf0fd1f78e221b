package dev.ensemble.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.member.InMemoryEnsemble.MemberKind;
import dev.ensemble.server.member.InMemoryEnsemble.TestMember;
import dev.ensemble.server.model.Request;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.Collections;

/// Counts the one-way message delays until a write is acknowledged after a change of leader. Two
/// delays are a round trip.
final class LeaderChangeDelaysTest {
    private static final Request.Write WRITE = new Request.SetData("/", new byte[1], -1);

    private static InMemoryEnsemble ensemble(int voters) {
        var kinds = Collections.nCopies(voters, MemberKind.DEFAULT).toArray(MemberKind[]::new);
        var ensemble = new InMemoryEnsemble(kinds);
        ensemble.setRoundTrip(30_000_000);
        return ensemble;
    }

    /// The count begins when the others notice, which is one delay after the kill. The member with
    /// the highest remaining myid is elected.
    @ParameterizedTest(name = "{0} voters, client of member {1}: {2} delays")
    @CsvSource({"3, 2, 6", "3, 1, 7", "5, 4, 7", "5, 1, 9"})
    void killedLeader(int voters, int clientOf, int delays) {
        var ensemble = ensemble(voters);
        TestMember at = ensemble.all.get(clientOf - 1);
        ensemble.cutOff(ensemble.leader());
        ensemble.ask(at, WRITE);
        assertEquals(delays, ensemble.messageDelays(() -> at.answer != null));
    }

    /// The member with the highest myid transfers leadership to member 1.
    @ParameterizedTest(name = "{0} voters, client of member {1}: {2} delays")
    @CsvSource({"3, 1, 3", "3, 2, 7", "3, 3, 4", "5, 1, 4", "5, 2, 6", "5, 5, 6"})
    void transferLeadership(int voters, int clientOf, int delays) {
        var ensemble = ensemble(voters);
        TestMember at = ensemble.all.get(clientOf - 1);
        ensemble.leader().arrived.add(new Input.TransferLeadership(1, 1, -1));
        ensemble.ask(at, WRITE);
        assertEquals(delays, ensemble.messageDelays(() -> at.answer != null));
    }
}
