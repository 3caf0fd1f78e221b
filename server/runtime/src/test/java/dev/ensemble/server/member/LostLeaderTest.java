package dev.ensemble.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.member.InMemoryEnsemble.MemberKind;
import dev.ensemble.server.member.InMemoryEnsemble.TestMember;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Clients of a member that loses its leader.
final class LostLeaderTest {
    private final InMemoryEnsemble ensemble =
            new InMemoryEnsemble(MemberKind.DEFAULT, MemberKind.DEFAULT, MemberKind.DEFAULT);

    private static List<Output> closes(TestMember member) {
        return member.outputs.stream().filter(Output.Close.class::isInstance).toList();
    }

    @Test
    void aNewLeaderCostsNoClientItsConnection() {
        TestMember old = ensemble.leader();
        List<TestMember> others = ensemble.all.stream().filter(one -> one != old).toList();
        ensemble.cutOff(old);
        ensemble.until(() -> others.stream().anyMatch(TestMember::leads));
        ensemble.until(() -> others.stream().allMatch(one -> one.member.isServing()));
        others.forEach(one -> assertEquals(List.of(), closes(one)));
    }

    @Test
    void clientsAreToldThatNoQuorumIsLeft() {
        for (TestMember one : List.of(ensemble.follower(), ensemble.leader())) {
            one.outputs.clear();
            ensemble.cutOff(one);
            ensemble.until(() -> !closes(one).isEmpty());
            assertEquals(
                    List.of(
                            new Output.Close(
                                    one.myid,
                                    "this member reaches no leader and no quorum to elect one")),
                    closes(one));
        }
    }

    @Test
    void onlyReportsThatTheLeaderHasAreConfirmed() {
        TestMember follower = ensemble.follower();
        follower.outputs.clear();
        follower.arrived.add(new Input.Touched(3, 77, new long[0]));
        ensemble.until(() -> follower.outputs.contains(new Output.ReportConfirmed(3, 77)));
        ensemble.cutOff(follower);
        follower.arrived.add(new Input.Touched(3, 88, new long[0]));
        ensemble.until(() -> !closes(follower).isEmpty());
        assertTrue(!follower.outputs.contains(new Output.ReportConfirmed(3, 88)));
        ensemble.link(follower);
        ensemble.until(() -> follower.outputs.contains(new Output.ReportConfirmed(3, 88)));
    }
}
