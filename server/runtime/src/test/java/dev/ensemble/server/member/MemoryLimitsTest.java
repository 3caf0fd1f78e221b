package dev.ensemble.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.member.InMemoryEnsemble.MemberKind;
import dev.ensemble.server.member.InMemoryEnsemble.TestMember;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.tree.TenantLimits;
import dev.ensemble.server.tree.request.TenantChange;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/// The limit of the tree, and the limits of requests in flight.
final class MemoryLimitsTest {
    private static final int CAPACITY = 100_000;
    private static final int LIMIT = 99_000;
    private static final TxnResult REJECTED = new TxnResult.Failed(Code.QUOTA_EXCEEDED);
    private static final MemberKind SMALL =
            MemberKind.DEFAULT.with(new MemoryLimits(CAPACITY, Long.MAX_VALUE, Long.MAX_VALUE));

    private static final long MIB = 1 << 20;
    private static final MemberKind LARGE =
            MemberKind.DEFAULT.with(new MemoryLimits(100 * MIB, Long.MAX_VALUE, Long.MAX_VALUE));

    private static Request.Write create(String path, int bytes) {
        return new Request.Create(Request.CreateOp.CREATE, path, new byte[bytes], Acl.OPEN, 0, 0);
    }

    /// Writes until a write is rejected.
    private static void fill(InMemoryEnsemble ensemble, IntFunction<Request.Write> write) {
        for (int i = 0; !REJECTED.equals(ensemble.write(ensemble.leader(), write.apply(i))); i++) {
            assertTrue(i < 20, "no write was rejected");
        }
        long bytes = ensemble.leader().member.tree().heapBytes();
        assertTrue(bytes >= LIMIT && bytes < LIMIT + 11_000, bytes + " bytes");
    }

    @Test
    void smallestVoterSetsTheLimitAlsoWhileItIsAway() {
        var ensemble = new InMemoryEnsemble(SMALL, MemberKind.DEFAULT, MemberKind.DEFAULT);
        ensemble.cutOff(ensemble.all.getFirst());
        fill(ensemble, i -> create("/" + i, 10_000));

        TreeUsage usage = ensemble.follower().member.treeUsage();
        assertTrue(usage.isFull());
        assertEquals(1, usage.limitedBy());
        assertEquals(LIMIT, usage.limitBytes());
    }

    @Test
    void treeLeavesRoomForClientsAndForThoseOfARestartingVoter() {
        var ensemble = new InMemoryEnsemble(LARGE, LARGE, LARGE);
        long without = leadersLimit(ensemble);
        ensemble.all.forEach(each -> each.member.trackClientBytes(() -> 9 * MIB));
        ensemble.until(() -> leadersLimit(ensemble) == without - 15 * MIB);

        // The leader's clients move to the others, which needs no further room.
        TestMember stopped = ensemble.leader();
        ensemble.cutOff(stopped);
        ensemble.all.forEach(each -> each.member.trackClientBytes(() -> 27 * MIB / 2));
        ensemble.until(() ->
                ensemble.all.stream()
                        .anyMatch(each ->
                                each != stopped
                                        && each.leads()
                                        && each.member.treeUsage().limitBytes()
                                                == without - 15 * MIB));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void roomOfClientsIsKeptWhileTheyMove(boolean stopsLeader) {
        var ensemble = new InMemoryEnsemble(LARGE, LARGE, LARGE);
        long without = leadersLimit(ensemble);
        ensemble.all.forEach(each -> each.member.trackClientBytes(() -> 9 * MIB));
        ensemble.until(() -> leadersLimit(ensemble) == without - 15 * MIB);

        TestMember stopped = stopsLeader ? ensemble.leader() : ensemble.follower();
        ensemble.cutOff(stopped);
        List<TestMember> others = ensemble.all.stream().filter(each -> each != stopped).toList();
        ensemble.until(() -> others.stream().anyMatch(TestMember::leads));
        TestMember leader = others.stream().filter(TestMember::leads).findAny().orElseThrow();
        ensemble.tick();
        assertEquals(without - 15 * MIB, leader.member.treeUsage().limitBytes());

        // The stopped member's clients never reconnect.
        ensemble.until(() -> leader.member.treeUsage().limitBytes() == without - 10 * MIB);
    }

    @Test
    void clientsOfAFollowerStopWritesButTakeAtMostHalfOfTheTree() {
        var ensemble = new InMemoryEnsemble(LARGE, LARGE, LARGE);
        long without = leadersLimit(ensemble);
        TestMember follower = ensemble.follower();
        follower.member.trackClientBytes(() -> 90 * MIB);
        ensemble.until(() -> leadersLimit(ensemble) == without - 50 * MIB);
        assertEquals(follower.myid, ensemble.leader().member.treeUsage().limitedBy());
        for (int i = 0;
                !REJECTED.equals(ensemble.write(follower, create("/" + i, 1_000_000)));
                i++) {
            assertTrue(i < 51, "no write was rejected");
        }

        follower.member.trackClientBytes(() -> 0);
        ensemble.until(() -> leadersLimit(ensemble) > without - MIB);
        assertInstanceOf(TxnResult.Created.class, ensemble.write(follower, create("/new", 0)));
    }

    @Test
    void newLeaderLearnsWhatClientsKeep() {
        var ensemble = new InMemoryEnsemble(LARGE, LARGE, LARGE);
        long without = leadersLimit(ensemble);
        ensemble.all.forEach(each -> each.member.trackClientBytes(() -> 9 * MIB));
        ensemble.until(() -> leadersLimit(ensemble) == without - 15 * MIB);

        TestMember former = ensemble.leader();
        ensemble.cutOff(former);
        ensemble.until(
                () -> ensemble.all.stream().anyMatch(each -> each != former && each.leads()));
        ensemble.link(former);
        ensemble.until(() -> !former.leads() && leadersLimit(ensemble) == without - 15 * MIB);
    }

    @Test
    void clientsDoNotLowerTheCapacityOfAVoterThatReportsNone() {
        var smaller =
                MemberKind.DEFAULT.with(new MemoryLimits(50 * MIB, Long.MAX_VALUE, Long.MAX_VALUE));
        var ensemble = new InMemoryEnsemble(smaller, LARGE, LARGE);
        long without = leadersLimit(ensemble);
        ensemble.all.stream().skip(1).forEach(each -> each.member.trackClientBytes(() -> 9 * MIB));
        ensemble.tick();
        ensemble.write(ensemble.follower(), create("/after-the-reports", 0));

        assertEquals(without, leadersLimit(ensemble));
    }

    private static long leadersLimit(InMemoryEnsemble ensemble) {
        return ensemble.leader().member.treeUsage().limitBytes();
    }

    @Test
    void namesCount() {
        fill(new InMemoryEnsemble(SMALL), i -> create("/" + "n".repeat(10_000) + i, 0));
    }

    @Test
    void aclsCount() {
        var ensemble = new InMemoryEnsemble(SMALL);
        for (int i = 0; i < 20; i++) {
            ensemble.write(ensemble.leader(), create("/" + i, 0));
        }
        fill(
                ensemble,
                i ->
                        new Request.SetAcl(
                                "/" + i,
                                List.of(new Acl(Acl.ALL, new Id("digest", "u".repeat(10_000) + i))),
                                -1));
    }

    @Test
    void fullTreeTakesWhatDoesNotGrowItAndRecovers() {
        var ensemble = new InMemoryEnsemble(SMALL);
        fill(ensemble, i -> create("/" + i, 10_000));
        TestMember member = ensemble.leader();

        assertEquals(
                REJECTED, ensemble.write(member, new Request.SetData("/0", new byte[10_200], -1)));
        assertEquals(
                new TxnResult.FailedMulti(List.of(Code.OK, Code.QUOTA_EXCEEDED)),
                ensemble.write(
                        member,
                        new Request.Multi(
                                List.of(new Request.Check("/0", -1), create("/new", 100)))));
        assertInstanceOf(
                TxnResult.Changed.class,
                ensemble.write(member, new Request.SetData("/0", new byte[10_000], -1)));
        assertInstanceOf(
                TxnResult.Multi.class,
                ensemble.write(
                        member,
                        new Request.Multi(
                                List.of(create("/x", 10_000), new Request.Delete("/0", -1)))));
        member.arrived.add(new Input.Connect(99, 0, 30_000, new byte[16]));
        ensemble.until(() -> member.member.tree().sessionCount() == 2);

        assertInstanceOf(
                TxnResult.Deleted.class, ensemble.write(member, new Request.Delete("/1", -1)));
        assertInstanceOf(TxnResult.Created.class, ensemble.write(member, create("/new", 0)));
    }

    @Test
    void fullTreeGrantsLocksUntilTheReserveIsUsedUp() {
        var ensemble = new InMemoryEnsemble(SMALL, SMALL, SMALL);
        fill(ensemble, i -> create("/" + i, 10_000));
        TestMember member = ensemble.follower();
        long full = ensemble.leader().member.tree().heapBytes();
        IntFunction<Request.Write> lock =
                i -> new Request.Create(Request.CreateOp.CREATE, "/l" + i, null, Acl.OPEN, 1, 0);
        int locks = 0;
        while (locks < 20 && !REJECTED.equals(ensemble.write(member, lock.apply(locks)))) {
            locks++;
        }

        assertEquals(8, locks);
        assertTrue(member.member.tree().heapBytes() <= full + CAPACITY - LIMIT);
        ensemble.write(member, new Request.Delete("/l0", -1));
        assertInstanceOf(TxnResult.Created.class, ensemble.write(member, lock.apply(0)));
    }

    @Test
    void overcommittedQuotasAreReported() {
        var ensemble = new InMemoryEnsemble(SMALL);
        assertInstanceOf(AdminAnswer.TenantChanged.class, registration(ensemble, "/a", 60_000));
        assertNull(ensemble.leader().member.treeUsage().quotaWarning());
        assertInstanceOf(AdminAnswer.TenantChanged.class, registration(ensemble, "/b", 60_000));
        assertNotNull(ensemble.leader().member.treeUsage().quotaWarning());
    }

    @Test
    void overcommittedQuotasCanBeForbidden() {
        var ensemble = new InMemoryEnsemble(SMALL.with(SMALL.memory().withOvercommit(false)));
        assertInstanceOf(AdminAnswer.TenantChanged.class, registration(ensemble, "/a", 60_000));
        assertInstanceOf(AdminAnswer.Rejected.class, registration(ensemble, "/b", 60_000));
        assertInstanceOf(
                AdminAnswer.Rejected.class, registration(ensemble, "/b", TenantLimits.UNLIMITED));
        assertInstanceOf(AdminAnswer.TenantChanged.class, registration(ensemble, "/a", 90_000));
        assertInstanceOf(AdminAnswer.Rejected.class, registration(ensemble, "/a", 100_000));
        assertInstanceOf(AdminAnswer.TenantChanged.class, registration(ensemble, "/a", 30_000));
        assertInstanceOf(AdminAnswer.TenantChanged.class, registration(ensemble, "/b", 60_000));
    }

    private static AdminAnswer registration(InMemoryEnsemble ensemble, String path, long bytes) {
        TestMember leader = ensemble.leader();
        var limits = new TenantLimits(10, bytes, -1, -1, -1, -1);
        var identities = List.of(new Id("digest", path + ":hash"));
        leader.outputs.clear();
        leader.arrived.add(
                new Input.ChangeTenant(
                        1, new TenantChange.Register(path, path, identities, false, limits, -1)));
        Supplier<Optional<AdminAnswer>> answer =
                () ->
                        leader.outputs.stream()
                                .filter(Output.AdminAnswered.class::isInstance)
                                .map(each -> ((Output.AdminAnswered) each).answer())
                                .findFirst();
        ensemble.until(() -> answer.get().isPresent());
        return answer.get().orElseThrow();
    }

    @Test
    void memberOfThePreviousReleaseSetsNoLimit() {
        var ensemble =
                new InMemoryEnsemble(
                        MemberKind.OLD.with(SMALL.memory()),
                        MemberKind.DEFAULT,
                        MemberKind.DEFAULT);
        for (int i = 0; i < 20; i++) {
            assertInstanceOf(
                    TxnResult.Created.class,
                    ensemble.write(ensemble.leader(), create("/" + i, 10_000)));
        }
    }

    /// Sends 50 writes of 10 kB while no disk syncs, and returns how many of them were proposed.
    /// Then the disks continue, and all writes must be answered in their order.
    private static int proposedWhileDisksHang(MemoryLimits limits) {
        MemberKind kind = MemberKind.DEFAULT.with(limits);
        var ensemble = new InMemoryEnsemble(kind, kind, kind);
        TestMember origin = ensemble.follower();
        ensemble.all.forEach(each -> each.diskHangs = true);
        for (int i = 0; i < 50; i++) {
            ensemble.ask(origin, create("/" + i, 10_000));
        }
        ensemble.tick();
        int proposed = ensemble.leader().member.peer().history().uncommitted().size();
        ensemble.all.forEach(ensemble::resumeDisk);
        ensemble.until(() -> origin.lastAnsweredNumber == 50);
        return proposed;
    }

    @Test
    void leaderHoldsRequestsBackWhileItsOutlookIsFull() {
        assertEquals(50, proposedWhileDisksHang(MemoryLimits.NONE));
        assertEquals(
                5,
                proposedWhileDisksHang(new MemoryLimits(Long.MAX_VALUE, 100_000, Long.MAX_VALUE)));
    }

    @Test
    void learnerForwardsNoMoreThanItsLimit() {
        assertEquals(
                3,
                proposedWhileDisksHang(new MemoryLimits(Long.MAX_VALUE, Long.MAX_VALUE, 30_000)));
    }
}
