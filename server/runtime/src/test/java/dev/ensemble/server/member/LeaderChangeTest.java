package dev.ensemble.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.member.InMemoryEnsemble.MemberKind;
import dev.ensemble.server.member.InMemoryEnsemble.TestMember;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.zab.Effect;
import dev.ensemble.server.zab.Message;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.stream.Stream;

/// What operators and clients of a member are told when the leader changes.
final class LeaderChangeTest {
    private final InMemoryEnsemble ensemble =
            new InMemoryEnsemble(MemberKind.DEFAULT, MemberKind.DEFAULT, MemberKind.DEFAULT);
    private final TestMember leader = ensemble.leader();
    private final TestMember successor = ensemble.follower();

    @Test
    void transferIsAnsweredOnceTheSuccessorLeads() {
        beginTransferToAHungDisk();
        assertEquals(List.of(), answers());

        ensemble.resumeDisk(successor);
        ensemble.until(() -> !answers().isEmpty());
        assertTrue(successor.leads());
        assertEquals(List.of(new AdminAnswer.Transferred(successor.myid)), answers());
    }

    @Test
    void transferThatEndsInAnElectionIsAFailure() {
        beginTransferToAHungDisk();
        ensemble.until(() -> !answers().isEmpty());
        assertInstanceOf(AdminAnswer.NotLeader.class, answers().getFirst());
    }

    private void beginTransferToAHungDisk() {
        successor.diskHangs = true;
        leader.arrived.add(new Input.TransferLeadership(1, successor.myid, -1));
        ensemble.tick();
        assertEquals(successor.myid, leader.member.peer().leader());
    }

    private List<AdminAnswer> answers() {
        return outputs(leader, Output.AdminAnswered.class)
                .map(Output.AdminAnswered::answer)
                .toList();
    }

    @Test
    void sessionsAreReportedInStepsAndConfirmedOnlyAfterTheLast() {
        int sessions = 25 * ConnectedSessions.STEP;
        for (long id = 100; id < 100 + sessions; id++) {
            leader.arrived.add(new Input.Resumed(id, id));
        }
        leader.arrived.add(new Input.TransferLeadership(1, successor.myid, -1));
        leader.arrived.add(new Input.Touched(0, 1, new long[] {100}));
        long reported = 0;
        for (int ticks = 0; reported <= sessions; ticks++) {
            assertTrue(ticks < 100, "not all sessions were reported");
            leader.outputs.clear();
            ensemble.tick();
            long inStep =
                    outputs(leader, Output.PeerEffect.class)
                            .mapToLong(output ->
                                    output.effect() instanceof Effect.Send send
                                                    && send.message()
                                                            instanceof Message.Touched touched
                                            ? touched.sessions().length
                                            : 0)
                            .sum();
            assertTrue(inStep <= 2 * ConnectedSessions.STEP, inStep + " sessions in one tick");
            assertEquals(0, outputs(leader, Output.ReportConfirmed.class).count());
            reported += inStep;
        }
        ensemble.until(() -> outputs(leader, Output.ReportConfirmed.class).findAny().isPresent());
    }

    @Test
    void followerWithALargeUncommittedProposalHasLongWorkPending() {
        assertFalse(successor.member.hasLongWorkPending());
        ensemble.all.forEach(member -> member.diskHangs = true);
        ensemble.ask(leader, new Request.SetData("/", new byte[100_000], -1));
        ensemble.tick();
        assertTrue(successor.member.hasLongWorkPending());

        ensemble.all.forEach(ensemble::resumeDisk);
        ensemble.tick();
        assertFalse(successor.member.hasLongWorkPending());
    }

    private static <T extends Output> Stream<T> outputs(TestMember member, Class<T> kind) {
        return member.outputs.stream().filter(kind::isInstance).map(kind::cast);
    }
}
