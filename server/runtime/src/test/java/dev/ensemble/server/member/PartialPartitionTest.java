package dev.ensemble.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.member.InMemoryEnsemble.MemberKind;
import dev.ensemble.server.member.InMemoryEnsemble.TestMember;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.zab.Cut;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.Peer;

import org.junit.jupiter.api.Test;

import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;

/// Ensembles in which only some pairs of members lose each other (safety rule 23). The member with
/// the highest myid leads at first.
final class PartialPartitionTest {
    private InMemoryEnsemble ensemble = voters(3);

    private static InMemoryEnsemble voters(int count) {
        return new InMemoryEnsemble(
                Collections.nCopies(count, MemberKind.DEFAULT).toArray(MemberKind[]::new));
    }

    private TestMember member(int myid) {
        return ensemble.all.get(myid - 1);
    }

    private Peer peer(int myid) {
        return member(myid).member.peer();
    }

    private void cut(int member, int... others) {
        IntStream.of(others).forEach(other -> ensemble.cut(member(member), member(other)));
    }

    private void runSeconds(int seconds) {
        IntStream.range(0, 100 * seconds).forEach(_ -> ensemble.tick());
    }

    private List<Integer> serving() {
        return ensemble.all.stream()
                .filter(one -> one.member.isServing())
                .map(one -> one.myid)
                .toList();
    }

    private boolean hasReleasedClient(int myid) {
        return member(myid).outputs.stream().anyMatch(Output.Close.class::isInstance);
    }

    private void write(int myid, byte value) {
        var request = new Request.SetData("/", new byte[] {value}, -1);
        assertFalse(ensemble.write(member(myid), request) instanceof TxnResult.Failed);
    }

    private AdminAnswer transfer(int to) {
        TestMember leader = ensemble.leader();
        leader.outputs.clear();
        leader.arrived.add(new Input.TransferLeadership(1, to, -1));
        runSeconds(1);
        return leader.outputs.stream()
                .filter(Output.AdminAnswered.class::isInstance)
                .map(output -> ((Output.AdminAnswered) output).answer())
                .findFirst()
                .orElseThrow();
    }

    @Test
    void memberWithoutAQuorumDoesNotBlockTheElection() {
        ensemble = voters(5);
        ensemble.cutOff(member(4));
        cut(5, 1, 2);
        ensemble.until(() -> member(3).leads() && serving().equals(List.of(1, 2, 3, 5)));
        write(5, (byte) 1);
    }

    @Test
    void candidateThatNeedsAHangingDiskDoesNotBlockTheElection() {
        ensemble = voters(5);
        member(4).diskHangs = true;
        write(5, (byte) 1);
        ensemble.all.forEach(ensemble::cutOff);
        runSeconds(1);
        ensemble.all.forEach(ensemble::link);
        cut(4, 1, 2);
        cut(5, 1, 2);
        ensemble.until(() -> member(3).leads() && serving().equals(List.of(1, 2, 3, 5)));
    }

    @Test
    void candidateWhoseFollowerHangsOnItsPromiseDoesNotBlockTheElection() {
        ensemble = voters(5);
        ensemble.all.forEach(ensemble::cutOff);
        runSeconds(1);
        member(4).diskHangs = true;
        ensemble.all.forEach(ensemble::link);
        cut(4, 1, 2);
        cut(5, 1, 2);
        ensemble.until(() -> member(3).leads() && serving().equals(List.of(1, 2, 3, 5)));
    }

    @Test
    void clientsStayWhileAFailoverWaitsForASlowDisk() {
        member(1).diskHangs = true;
        write(3, (byte) 1);
        ensemble.cutOff(member(3));
        runSeconds(4);
        ensemble.resumeDisk(member(1));
        ensemble.until(() -> serving().equals(List.of(1, 2)));
        assertFalse(hasReleasedClient(1) || hasReleasedClient(2));
    }

    @Test
    void hubWithAnOutdatedLogCopiesANewerOneAndLeads() {
        ensemble = voters(5);
        ensemble.cutOff(member(1));
        write(5, (byte) 7);
        long acknowledged = member(5).member.tree().zxid();
        assertEquals(new AdminAnswer.Transferred(4), transfer(4)); // An epoch without entries.
        cut(2, 3, 4, 5);
        cut(3, 4, 5);
        cut(4, 5);
        runSeconds(1);
        ensemble.link(member(1));
        ensemble.until(() -> member(1).leads() && serving().size() == 5);
        assertEquals(acknowledged, member(1).member.tree().zxid());
    }

    @Test
    void leadershipMovesToTheMemberThatReachesAllAndStays() {
        cut(1, 3);
        ensemble.until(() -> member(2).leads() && serving().size() == 3);
        assertFalse(hasReleasedClient(2) || hasReleasedClient(3));
        long epoch = peer(2).epoch();
        runSeconds(30);
        assertEquals(epoch, peer(2).epoch());
        IntStream.rangeClosed(1, 3)
                .forEach(myid -> assertEquals(List.of(new Cut(1, 3)), peer(myid).cuts()));
        assertEquals("member 1 cannot reach member 3", peer(2).cuts().getFirst().text());
    }

    @Test
    void drainingMemberIsNotGivenTheLeadership() {
        member(2).arrived.add(new Input.PeerEvent(new Event.Draining()));
        cut(1, 3);
        runSeconds(30);
        assertTrue(member(3).leads());
        assertTrue(hasReleasedClient(1));
    }

    @Test
    void membersThatOnlyReachEachOtherAndAFollowerReleaseTheirClients() {
        ensemble = voters(5);
        member(3).arrived.add(new Input.PeerEvent(new Event.Draining()));
        cut(1, 4, 5);
        cut(2, 4, 5);
        runSeconds(2);
        assertTrue(hasReleasedClient(1) && hasReleasedClient(2));
        assertEquals(List.of(3, 4, 5), serving());
    }

    @Test
    void transferThatWouldDropAMemberIsRejected() {
        cut(1, 2);
        runSeconds(4);
        assertEquals(
                "fewer members could follow member 1 than the present leader: member 1 cannot"
                        + " reach member 2",
                assertInstanceOf(AdminAnswer.Rejected.class, transfer(1)).reason());
        assertTrue(peer(3).voters().stream().noneMatch(Peer.VoterInfo::mayTakeOver));
    }

    @Test
    void leaderIsNotSafeToStopWithoutASuccessorThatReachesAll() {
        cut(1, 2);
        runSeconds(4);
        assertEquals(List.of("member 1 cannot reach member 2"), peer(3).reasonsNotToStop());
        assertEquals(List.of(), peer(1).reasonsNotToStop());
    }

    @Test
    void successorIsTheMemberThatReachesMost() {
        ensemble = voters(5);
        cut(4, 3, 2);
        runSeconds(4);
        assertEquals(List.of(), peer(5).reasonsNotToStop());
        assertEquals(new AdminAnswer.Transferred(1), transfer(0));
        assertEquals(5, serving().size());
    }

    @Test
    void memberThatIsDownIsPartOfNoCut() {
        ensemble.cutOff(member(1));
        runSeconds(10);
        assertEquals(List.of(), peer(3).cuts());
        assertTrue(member(3).leads());
        assertNotNull(peer(2).reasonsNotToStop());
    }
}
