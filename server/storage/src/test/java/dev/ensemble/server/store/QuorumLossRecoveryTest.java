package dev.ensemble.server.store;

import static dev.ensemble.server.store.StoredMember.perform;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.log.Segment;
import dev.ensemble.server.zab.DiskOp;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/// Carries out a quorum-loss recovery on the survivor, on other members and on empty disks.
final class QuorumLossRecoveryTest {
    private static final StoreOptions SMALL = TestStoreOptions.TINY;

    /// End of the log of [#member]. The last entry is not known to be committed.
    private static final long END = Zxid.of(3, 6);

    private final Random ids = new Random(1);
    private CrashingDisk disk = new CrashingDisk();

    private Store open(@Nullable QuorumLossRecovery recovery) throws IOException {
        return TestStores.open(disk, 1, SMALL, recovery, ids);
    }

    private static DiskOp append(long zxid, Txn txn) {
        Payload payload = new TxnCodec().encode(new TxnHeader(0, 1, 1, 1, 1), txn);
        return new DiskOp.Append(zxid, payload, zxid - 1);
    }

    private static QuorumConfig.Server line(int myid, long incarnation) {
        return new QuorumConfig.Server(
                myid, "m" + myid, 2888, 3888, QuorumConfig.Role.PARTICIPANT, null, incarnation);
    }

    /// Creates member 1 of three, in epoch 3. It has accepted epoch 4, and does not know whether
    /// the last transaction is committed, which raises the feature level.
    private MemberIdentity member() throws IOException {
        try (Store store = open(null)) {
            MemberIdentity identity =
                    store.recovered()
                            .identity()
                            .withState(MemberIdentity.State.MEMBER, "orders", Map.of(1, 5L));
            perform(store, new DiskOp.StoreIdentity(identity), new DiskOp.StoreEpochs(4, 3));
            var all =
                    QuorumConfig.declared(
                            "orders",
                            List.of(line(1, identity.incarnation()), line(2, 22), line(3, 33)));
            perform(store, append(Zxid.of(3, 1), new Txn.Configure(all)));
            for (long i = 2; i <= 5; i++) {
                perform(
                        store,
                        append(Zxid.of(3, i), new Txn.Create("/" + i, new byte[10], Acl.OPEN, 0)));
            }
            QuorumConfig raised = all.withFeatureLevel(QuorumConfig.HIGHEST_FEATURE_LEVEL);
            perform(store, append(END, new Txn.Configure(raised)));
            return identity;
        }
    }

    private static QuorumLossRecovery recovery(String id, int survivor) {
        return new QuorumLossRecovery(id, survivor, END);
    }

    /// Epoch in which the survivor continues, since it had accepted epoch 4.
    private static final long EPOCH = Zxid.epochAfterDataLoss(4);

    private static void assertAlone(Store store, MemberIdentity identity, long epoch)
            throws IOException {
        RecoveredData found = store.recovered();
        assertEquals(identity.incarnation(), found.identity().incarnation());
        assertEquals(epoch, found.acceptedEpoch());
        assertEquals(epoch, found.currentEpoch());
        assertEquals(Zxid.of(epoch, 1), found.committedZxid());
        assertEquals(found.committedZxid(), found.logEnd());
        QuorumConfig now = found.tree().ensemble();
        assertEquals(Set.of(1), now.voters());
        assertTrue(now.isVoter(1, identity.incarnation()));
        assertEquals(
                QuorumConfig.HIGHEST_FEATURE_LEVEL,
                now.featureLevel(),
                "the feature level is never lowered");
        assertEquals(Zxid.of(epoch, 1), now.version());
        assertTrue(found.tree().stat("/5") != null, "what was in its log is committed now");
    }

    @Test
    void survivorWithADamagedLogKeepsTheRestAside() throws IOException {
        member();
        String segment = "log.1/" + Segment.name(Zxid.of(3, 1));
        disk.flip(
                segment,
                new String(disk.read(segment), StandardCharsets.ISO_8859_1).indexOf("/4"),
                0);
        open(null).close();
        try (Store store = open(new QuorumLossRecovery("r", 1, Zxid.of(3, 3)))) {
            assertNull(store.recovered().damage());
            assertEquals(Set.of(1), store.recovered().tree().ensemble().voters());
            perform(store, new DiskOp.ForgetDamage());
        }
        assertTrue(disk.exists("aside." + segment));
    }

    @Test
    void survivorBecomesTheOnlyMemberAndKeepsItsLog() throws IOException {
        MemberIdentity identity = member();
        try (Store store = open(recovery("first", 1))) {
            assertAlone(store, identity, EPOCH);
            assertEquals("first", store.quorumLossRecoveryId());
            assertTrue(
                    store.recovered().warnings().getFirst().contains("recovery first"),
                    store.recovered().warnings()::toString);
        }
    }

    /// The other members may have had many leaders while the survivor was away. A member rejects
    /// clients that have seen a higher zxid than its own, so the survivor must continue with a
    /// higher one.
    @Test
    void survivorContinuesAheadOfAllZxidsThatClientsSaw() throws IOException {
        member();
        try (Store store = open(recovery("first", 1))) {
            long seen = Zxid.of(4 + 10_000, Zxid.MAX_COUNTER);
            assertTrue(store.recovered().committedZxid() > seen, store.recovered()::toString);
        }
    }

    @Test
    void survivorTakesItsEpochFromTheClock() throws IOException {
        MemberIdentity identity = member();
        long now = 1_800_000_000_000L;
        try (Store store = open(recovery("first", 1).at(now))) {
            assertAlone(store, identity, Zxid.clockEpoch(now));
        }
    }

    @Test
    void recoveryIsCarriedOutOnce() throws IOException {
        MemberIdentity identity = member();
        open(recovery("first", 1)).close();
        try (Store store = open(recovery("first", 1))) {
            assertAlone(store, identity, EPOCH);
            assertEquals(List.of(), store.recovered().warnings());
        }
        try (Store store = open(null)) {
            assertEquals("first", store.quorumLossRecoveryId());
        }
        try (Store store = open(new QuorumLossRecovery("second", 1, Zxid.of(EPOCH, 1)))) {
            assertAlone(store, identity, Zxid.epochAfterDataLoss(EPOCH));
        }
    }

    @Test
    void dataOfOtherMembersIsSetAside() throws IOException {
        MemberIdentity identity = member();
        try (Store store = open(recovery("first", 2))) {
            RecoveredData found = store.recovered();
            assertEquals(MemberIdentity.State.BLANK, found.identity().state());
            assertNotEquals(identity.incarnation(), found.identity().incarnation());
            assertTrue(found.mustRejoin(), "it never forms an ensemble");
            assertEquals(0, found.logEnd());
            assertTrue(disk.list(Disk.ROOT).contains("aside.log.1"), "the old log is there");
        }
        long incarnation;
        try (Store store = open(recovery("first", 2))) {
            incarnation = store.recovered().identity().incarnation();
            assertEquals("first", store.quorumLossRecoveryId());
        }
        try (Store store = open(recovery("first", 2))) {
            assertEquals(incarnation, store.recovered().identity().incarnation());
        }
    }

    /// Crashes before each disk operation; the next start must complete the recovery.
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void crashDuringRecoveryIsRepeated(int survivor) throws IOException {
        MemberIdentity identity = member();
        CrashingDisk whole = disk;
        for (CrashingDisk.Loss loss : CrashingDisk.Loss.values()) {
            for (int at = 0; ; at++) {
                disk = whole.after(CrashingDisk.Loss.KEPT, new Random(at));
                disk.crashAfter(at);
                try {
                    open(recovery("first", survivor)).close();
                    assertTrue(at > 10, "crashes");
                    break;
                } catch (CrashingDisk.Crash _) {
                    disk = disk.after(loss, new Random(at));
                }
                try (Store store = open(recovery("first", survivor))) {
                    RecoveredData found = store.recovered();
                    assertEquals("first", store.quorumLossRecoveryId());
                    if (survivor == 2) {
                        assertEquals(MemberIdentity.State.BLANK, found.identity().state());
                        assertNotEquals(identity.incarnation(), found.identity().incarnation());
                        assertTrue(disk.list(Disk.ROOT).contains("aside.log.1"), "the old log");
                    } else {
                        assertAlone(store, identity, found.acceptedEpoch());
                        assertTrue(found.acceptedEpoch() >= EPOCH, found::toString);
                    }
                }
            }
        }
    }

    @Test
    void emptyDiskStaysEmpty() throws IOException {
        for (int survivor : new int[] {1, 2}) {
            try (Store store = open(recovery("first", survivor))) {
                assertEquals(MemberIdentity.State.BLANK, store.recovered().identity().state());
                assertEquals("first", store.quorumLossRecoveryId());
                assertEquals(List.of(), store.recovered().warnings());
            }
        }
    }

    @Test
    void survivorWithAShorterLogIsRejectedUnchanged() throws IOException {
        MemberIdentity identity = member();
        var decision = new QuorumLossRecovery("first", 1, END + 1);
        var rejection = assertThrows(StoreException.class, () -> open(decision).close());
        assertTrue(
                String.valueOf(rejection.getMessage())
                        .contains("its log ends at " + Zxid.text(END)),
                rejection::getMessage);
        try (Store store = open(null)) {
            assertEquals(END, store.recovered().logEnd());
            assertEquals(4, store.recovered().acceptedEpoch());
            assertEquals(identity.incarnation(), store.recovered().identity().incarnation());
            assertEquals("", store.quorumLossRecoveryId());
        }
    }

    @Test
    void survivorWithDistrustedDataIsRejected() throws IOException {
        member();
        try (Store store = open(null)) {
            store.distrust("a digest in the minority");
        }
        var rejection =
                assertThrows(StoreException.class, () -> open(recovery("first", 1)).close());
        assertTrue(
                String.valueOf(rejection.getMessage()).contains("that data is missing or corrupt"),
                rejection::getMessage);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "a", "a,1", "a,1,7", "a b,1,0x7", "a,x,0x7", "a,1,0x", "a,1,0xG"})
    void invalidDecisionIsRejected(String text) {
        var rejection =
                assertThrows(IllegalArgumentException.class, () -> QuorumLossRecovery.parse(text));
        assertTrue(
                String.valueOf(rejection.getMessage()).startsWith("'" + text + "' must be"),
                rejection::getMessage);
    }

    @Test
    void decisionIsParsed() {
        assertEquals(
                new QuorumLossRecovery("2026-01-31.orders", 3, 0x2_0000_0017L),
                QuorumLossRecovery.parse("2026-01-31.orders,3,0x200000017"));
    }
}
