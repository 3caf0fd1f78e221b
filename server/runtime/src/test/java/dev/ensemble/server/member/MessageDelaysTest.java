package dev.ensemble.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.member.InMemoryEnsemble.MemberKind;
import dev.ensemble.server.member.InMemoryEnsemble.TestMember;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Request;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.Collections;

/// Counts the one-way message delays of each kind of request. Two delays are a round trip.
final class MessageDelaysTest {
    private static final long DISTANT_NANOS = 30_000_000;
    private static final long LOOPBACK_NANOS = 700_000;
    private static final String LOCK = "/lock";
    private static final Request.Write CREATE =
            new Request.Create(Request.CreateOp.CREATE, LOCK, new byte[0], Acl.OPEN, 1, 0);

    private static InMemoryEnsemble ensemble(int voters, long roundTripNanos) {
        var kinds = Collections.nCopies(voters, MemberKind.DEFAULT).toArray(MemberKind[]::new);
        var ensemble = new InMemoryEnsemble(kinds);
        ensemble.setRoundTrip(roundTripNanos);
        return ensemble;
    }

    private static TestMember otherFollower(InMemoryEnsemble ensemble) {
        return ensemble.all.stream().filter(one -> !one.leads()).toList().getLast();
    }

    private static int writeDelays(InMemoryEnsemble ensemble, TestMember at) {
        ensemble.ask(at, CREATE);
        return ensemble.messageDelays(() -> at.answer != null);
    }

    private static boolean isSynced(TestMember at) {
        return at.outputs.contains(new Output.Synced(at.myid, 99));
    }

    /// A linearizable read sends the same input.
    private static int syncDelays(InMemoryEnsemble ensemble, TestMember at) {
        at.arrived.add(new Input.Sync(at.myid, 99));
        return ensemble.messageDelays(() -> isSynced(at));
    }

    @ParameterizedTest
    @CsvSource({"3, 2", "5, 3", "7, 3"})
    void writeAtFollower(int voters, int delays) {
        var ensemble = ensemble(voters, DISTANT_NANOS);
        assertEquals(delays, writeDelays(ensemble, ensemble.follower()));
    }

    @ParameterizedTest
    @CsvSource({"3, 2", "5, 2"})
    void writeAtLeader(int voters, int delays) {
        var ensemble = ensemble(voters, DISTANT_NANOS);
        assertEquals(delays, writeDelays(ensemble, ensemble.leader()));
    }

    @ParameterizedTest
    @CsvSource({"3, 2", "5, 3"})
    void newSessionAtFollower(int voters, int delays) {
        var ensemble = ensemble(voters, DISTANT_NANOS);
        TestMember follower = ensemble.follower();
        follower.session = null;
        follower.arrived.add(new Input.Connect(follower.myid, 0, 30_000, new byte[16]));
        assertEquals(delays, ensemble.messageDelays(() -> follower.session != null));
    }

    @ParameterizedTest
    @CsvSource({"3, 2", "5, 4"})
    void syncAtFollower(int voters, int delays) {
        var ensemble = ensemble(voters, DISTANT_NANOS);
        assertEquals(delays, syncDelays(ensemble, ensemble.follower()));
    }

    @ParameterizedTest
    @CsvSource({"3, 2", "5, 2"})
    void syncAtLeader(int voters, int delays) {
        var ensemble = ensemble(voters, DISTANT_NANOS);
        assertEquals(delays, syncDelays(ensemble, ensemble.leader()));
    }

    @Test
    void syncAtFollowerIsNotSlowedByAnOutstandingWrite() {
        var ensemble = ensemble(3, DISTANT_NANOS);
        ensemble.ask(ensemble.follower(), CREATE);
        TestMember reader = otherFollower(ensemble);
        assertEquals(2, syncDelays(ensemble, reader));
    }

    @ParameterizedTest
    @CsvSource({"3, 2", "5, 3"})
    void lockReleaseReachesAnotherFollower(int voters, int delays) {
        var ensemble = ensemble(voters, DISTANT_NANOS);
        TestMember waiting = otherFollower(ensemble);
        ensemble.write(ensemble.follower(), CREATE);
        assertNotNull(waiting.member.tree().stat(LOCK));
        ensemble.ask(ensemble.follower(), new Request.Delete(LOCK, -1));
        assertEquals(
                delays, ensemble.messageDelays(() -> waiting.member.tree().stat(LOCK) == null));
    }

    /// One forward, and for each follower a proposal, an ack and a commit.
    @ParameterizedTest
    @CsvSource({"3, 7", "5, 13"})
    void loopbackCarriesNoAdditionalMessages(int voters, int messages) {
        var ensemble = ensemble(voters, LOOPBACK_NANOS);
        int before = ensemble.messageCount;
        assertEquals(4, writeDelays(ensemble, ensemble.follower()));
        assertEquals(messages, ensemble.messageCount - before);
    }

    @ParameterizedTest
    @CsvSource({"3, true, 2", "5, true, 2", "3, false, 0"})
    void followersCountEarlyCommits(int voters, boolean isDistant, long expected) {
        var ensemble = ensemble(voters, isDistant ? DISTANT_NANOS : LOOPBACK_NANOS);
        TestMember follower = ensemble.follower();
        long before = follower.member.peer().earlyCommits();
        writeDelays(ensemble, follower);
        ensemble.ask(follower, new Request.Delete(LOCK, -1));
        ensemble.messageDelays(() -> follower.member.tree().stat(LOCK) == null);
        assertEquals(expected, follower.member.peer().earlyCommits() - before);
        assertEquals(0, ensemble.leader().member.peer().earlyCommits());
    }

    /// The write is acknowledged while the leader has not committed it, and the other follower
    /// cannot commit it early.
    @Test
    void syncAtAnyMemberCoversAnEarlyCommit() {
        var ensemble = ensemble(3, DISTANT_NANOS);
        TestMember writer = ensemble.follower();
        TestMember reader = otherFollower(ensemble);
        TestMember leader = ensemble.leader();
        reader.diskHangs = true;
        ensemble.ask(writer, CREATE);
        writer.diskHangs = true;
        ensemble.tick();
        writer.cutOff = true; // Its ack is lost.
        ensemble.resumeDisk(writer);
        ensemble.tick();
        assertNotNull(writer.answer);
        assertNull(leader.member.tree().stat(LOCK));
        for (TestMember one : new TestMember[] {leader, reader}) {
            one.arrived.add(new Input.Sync(one.myid, 99));
            ensemble.tick();
            assertFalse(isSynced(one));
        }
        ensemble.resumeDisk(reader);
        ensemble.tick();
        assertTrue(isSynced(leader) && isSynced(reader));
        assertNotNull(leader.member.tree().stat(LOCK));
        assertNotNull(reader.member.tree().stat(LOCK));
    }
}
