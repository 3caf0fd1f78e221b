package dev.ensemble.server.zookeeper.quorum;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.testkit.Repository;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.files.JuteReader;
import dev.ensemble.server.zookeeper.files.ZooKeeperImportTest;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// Replays what leaders of real ZooKeeper ensembles sent to a mirror, and packets that they send in
/// rare cases.
///
/// The README of the test data describes how the links were recorded.
final class ObserverLinkTest implements ObserverLink.Listener {
    private static final Path DIRECTORIES =
            Repository.file("server/storage/src/test/resources/zookeeper");
    private static final int PING = QuorumPacket.PING;

    private ObserverLink.Mirrored mirrored = ObserverLink.Mirrored.of(Tree.initial(HashKey.KNOWN));

    private final List<QuorumPacket> sent = new ArrayList<>();
    private int copies;
    private String configuration = "";

    @Override
    public void copying(long znodes) {
        copies++;
    }

    @Override
    public void advanced(ObserverLink.Mirrored now, @Nullable List<MirroredTxn> since) {
        mirrored = now;
    }

    @Override
    public void revalidated(boolean exists) {}

    @Override
    public void synced() {}

    @Override
    public void heartbeat(long proposed) {}

    /// Follows a leader that sends these bytes and then closes the connection.
    private void follow(byte[] leader) throws IOException {
        var out = new ByteArrayOutputStream();
        var link =
                new ObserverLink(
                        "test", new ByteArrayInputStream(leader), out, 3, HashKey.KNOWN, this);
        try {
            link.follow(mirrored, false);
        } catch (EOFException _) {
            // The end of the recording.
        } finally {
            configuration = link.configuration();
            sent.clear();
            var in = new JuteReader("sent", out.toByteArray(), 0);
            while (!in.isAtEnd()) {
                sent.add(QuorumPacket.read(in));
            }
        }
    }

    private void follow(String version, String link) throws IOException {
        follow(Files.readAllBytes(DIRECTORIES.resolve(version).resolve(link)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.4.14", "3.5.10", "3.6.4", "3.7.2", "3.8.4", "3.9.5"})
    void recordedLinksGiveTheTreeOfTheServers(String version) throws IOException {
        follow(version, "snapshot.link");
        assertTrue(copies > 0);
        assertEquals(1, mirrored.epoch());
        assertHarmless(0, 0);

        ObserverLink.Mirrored restarted = ObserverLink.Mirrored.of(mirrored.tree());
        assertEquals(restarted.sum(), mirrored.sum(), "the digest after a restart");

        copies = 0;
        long last = mirrored.tree().zxid();
        follow(version, "difference.link");
        assertEquals(0, copies, "only the missing transactions");
        assertEquals(2, mirrored.epoch());
        assertHarmless(1, last);

        SortedMap<String, String> found = ZooKeeperImportTest.dump(mirrored.tree());
        var expected = new TreeMap<String, String>();
        for (String line :
                Files.readAllLines(DIRECTORIES.resolve(version).resolve("mirrored.txt"))) {
            expected.put(line.substring(0, line.indexOf('\t')), line);
        }
        if (version.startsWith("3.4")) {
            // Servers of 3.4 have no /zookeeper/config, which every tree here has.
            expected.remove("/zookeeper");
            found.remove("/zookeeper");
        }
        assertTrue(expected.size() > 30);
        assertEquals(String.join("\n", expected.values()), String.join("\n", found.values()));
        assertEquals(1, mirrored.tree().sessionCount());
        boolean hasDigest = !version.startsWith("3.4") && !version.startsWith("3.5");
        assertEquals(hasDigest ? MirrorDigest.EQUAL : MirrorDigest.UNKNOWN, mirrored.digest());
    }

    /// Checks that nothing was sent that could count as a vote, a promise or an ack in the mirrored
    /// ensemble.
    ///
    /// @param known the last epoch that the ensemble had reported before
    /// @param last the last transaction before
    private void assertHarmless(long known, long last) {
        QuorumPacket info = sent.get(0);
        assertEquals(QuorumPacket.OBSERVERINFO, info.type());
        assertEquals(Zxid.of(known, 0), info.zxid());
        assertTrue(ByteBuffer.wrap(info.data()).getLong() > 255, "the id of a server");
        QuorumPacket epoch = sent.get(1);
        assertEquals(QuorumPacket.ACKEPOCH, epoch.type());
        assertEquals(last, epoch.zxid());
        assertEquals(-1, ByteBuffer.wrap(epoch.data()).getInt());
        for (QuorumPacket packet : sent.subList(2, sent.size())) {
            if (packet.type() != PING) {
                assertEquals(QuorumPacket.ACK, packet.type());
                assertEquals(Zxid.of(mirrored.epoch(), 0), packet.zxid());
            }
        }
        assertTrue(sent.stream().filter(each -> each.type() == QuorumPacket.ACK).count() == 2);
    }

    // Links that no recording has.

    /// Packets of a leader.
    private static final class Leader {
        private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

        Leader send(int type, long zxid, byte... data) {
            try {
                new QuorumPacket(type, zxid, data).write(new DataOutputStream(bytes));
            } catch (IOException e) {
                throw new AssertionError(e);
            }
            return this;
        }

        /// Sends a transaction that creates a session with the id of its counter.
        Leader txn(int type, long zxid) {
            byte[] txn =
                    ByteBuffer.allocate(36)
                            .putLong(Zxid.counter(zxid))
                            .putInt(0)
                            .putLong(zxid)
                            .putLong(1000)
                            .putInt(-10)
                            .putInt(30_000)
                            .array();
            return send(type, zxid, txn);
        }

        /// Sends a transaction with a digest that no tree has.
        Leader txnWithWrongDigest(long zxid) {
            byte[] txn =
                    ByteBuffer.allocate(48)
                            .putLong(Zxid.counter(zxid))
                            .putInt(0)
                            .putLong(zxid)
                            .putLong(1000)
                            .putInt(-10)
                            .putInt(30_000)
                            .putInt(2)
                            .putLong(-1)
                            .array();
            return send(QuorumPacket.INFORM, zxid, txn);
        }

        /// Sends a snapshot that contains only the root.
        Leader snapshot(long zxid) {
            send(QuorumPacket.SNAP, zxid);
            var out = new DataOutputStream(bytes);
            try {
                out.writeInt(0); // Sessions.
                out.writeInt(0); // ACLs.
                out.writeInt(0); // Path of the root.
                out.writeInt(-1); // Data.
                out.writeLong(-1); // The open ACL.
                out.write(new byte[60]);
                for (String end : List.of("/", "BenWasHere")) {
                    out.writeInt(end.length());
                    out.writeBytes(end);
                }
            } catch (IOException e) {
                throw new AssertionError(e);
            }
            return this;
        }

        static Leader of(long epoch) {
            return new Leader().send(QuorumPacket.LEADERINFO, Zxid.of(epoch, 0), new byte[4]);
        }

        Leader upToDate(long epoch) {
            return send(QuorumPacket.NEWLEADER, Zxid.of(epoch, 0)).send(QuorumPacket.UPTODATE, 0);
        }

        byte[] bytes() {
            return bytes.toByteArray();
        }
    }

    /// Mirrors two transactions of epoch 5.
    private void mirrorTwo() throws IOException {
        Tree.Loader tree = new Tree.Loader(Tree.initial(HashKey.KNOWN));
        tree.accept(new StateChange.SetZxid(Zxid.of(5, 0)));
        mirrored = ObserverLink.Mirrored.of(tree.finish());
        follow(
                Leader.of(5)
                        .send(QuorumPacket.DIFF, Zxid.of(5, 0))
                        .upToDate(5)
                        .txn(QuorumPacket.INFORM, Zxid.of(5, 1))
                        .txn(QuorumPacket.INFORM, Zxid.of(5, 2))
                        .bytes());
        assertEquals(Zxid.of(5, 2), mirrored.tree().zxid());
        assertEquals(2, mirrored.tree().sessionCount());
    }

    @Test
    void nothingIsCertainBeforeTheLeaderIsEstablished() throws IOException {
        mirrorTwo();
        follow(
                Leader.of(6)
                        .send(QuorumPacket.DIFF, Zxid.of(5, 3))
                        .txn(QuorumPacket.PROPOSAL, Zxid.of(5, 3))
                        .send(QuorumPacket.COMMIT, Zxid.of(5, 3))
                        .send(QuorumPacket.NEWLEADER, Zxid.of(6, 0))
                        .bytes());
        assertEquals(Zxid.of(5, 2), mirrored.tree().zxid());
        assertEquals(5, mirrored.epoch());
    }

    @Test
    void aProposalWithoutCommitComesAgain() throws IOException {
        mirrorTwo();
        follow(
                Leader.of(6)
                        .send(QuorumPacket.DIFF, Zxid.of(5, 2))
                        .txn(QuorumPacket.PROPOSAL, Zxid.of(6, 1))
                        .upToDate(6)
                        .bytes());
        assertEquals(2, mirrored.tree().sessionCount());
        follow(
                Leader.of(6)
                        .send(QuorumPacket.DIFF, Zxid.of(5, 2))
                        .txn(QuorumPacket.PROPOSAL, Zxid.of(6, 1))
                        .upToDate(6)
                        .txn(QuorumPacket.INFORM, Zxid.of(6, 1))
                        .bytes());
        assertEquals(Zxid.of(6, 1), mirrored.tree().zxid());
    }

    @Test
    void anEarlierEpochStopsTheMirror() throws IOException {
        mirrorTwo();
        var e = assertThrows(LostHistoryException.class, () -> follow(Leader.of(4).bytes()));
        assertTrue(String.valueOf(e.getMessage()).contains("epoch 4"), e.getMessage());
    }

    @Test
    void lostTransactionsStopTheMirror() throws IOException {
        mirrorTwo();
        byte[] leader = Leader.of(6).send(QuorumPacket.TRUNC, Zxid.of(5, 1)).bytes();
        var e = assertThrows(LostHistoryException.class, () -> follow(leader));
        assertTrue(String.valueOf(e.getMessage()).contains("0x500000002"), e.getMessage());
        assertEquals(Zxid.of(5, 2), mirrored.tree().zxid());
    }

    /// A leader that has not applied its last transactions yet truncates them, and sends them
    /// again.
    @Test
    void aLeaderMayBeBehindItsObserver() throws IOException {
        mirrorTwo();
        Leader behind = Leader.of(5).send(QuorumPacket.TRUNC, Zxid.of(5, 1));
        follow(
                behind.txn(QuorumPacket.PROPOSAL, Zxid.of(5, 2))
                        .send(QuorumPacket.COMMIT, Zxid.of(5, 2))
                        .upToDate(5)
                        .txn(QuorumPacket.INFORM, Zxid.of(5, 3))
                        .bytes());
        assertEquals(Zxid.of(5, 3), mirrored.tree().zxid());

        byte[] shorter = Leader.of(5).send(QuorumPacket.TRUNC, Zxid.of(5, 2)).upToDate(5).bytes();
        assertThrows(LostHistoryException.class, () -> follow(shorter));
        assertThrows(LostHistoryException.class, () -> takeProposed(shorter));
    }

    @Test
    void aGapIsNeverApplied() throws IOException {
        mirrorTwo();
        byte[] leader =
                Leader.of(5)
                        .send(QuorumPacket.DIFF, Zxid.of(5, 2))
                        .upToDate(5)
                        .txn(QuorumPacket.INFORM, Zxid.of(5, 4))
                        .bytes();
        var e = assertThrows(OutOfStepException.class, () -> follow(leader));
        assertEquals(Zxid.of(5, 2), e.last());
        assertEquals(2, mirrored.tree().sessionCount());
    }

    @Test
    void anotherDigestNeedsANewCopyAndIsReportedIfThatDiffersToo() throws IOException {
        mirrorTwo();
        byte[] difference =
                Leader.of(5)
                        .send(QuorumPacket.DIFF, Zxid.of(5, 2))
                        .upToDate(5)
                        .txnWithWrongDigest(Zxid.of(5, 3))
                        .bytes();
        var e = assertThrows(OutOfStepException.class, () -> follow(difference));
        assertEquals(Zxid.of(5, 2), e.last());
        assertEquals(Zxid.of(5, 2), mirrored.tree().zxid());

        follow(
                Leader.of(5)
                        .snapshot(Zxid.of(5, 2))
                        .upToDate(5)
                        .txnWithWrongDigest(Zxid.of(5, 3))
                        .txnWithWrongDigest(Zxid.of(5, 4))
                        .bytes());
        assertEquals(MirrorDigest.DIFFERENT, mirrored.digest());
        assertEquals(Zxid.of(5, 4), mirrored.tree().zxid());
    }

    private ObserverLink.Proposed takeProposed(byte[] leader) throws IOException {
        var out = new ByteArrayOutputStream();
        return new ObserverLink(
                        "test", new ByteArrayInputStream(leader), out, 3, HashKey.KNOWN, this)
                .takeProposed(mirrored);
    }

    /// A follower that has stopped may have acked a proposal whose commit has not been sent yet.
    @Test
    void proposalsWithoutCommitBelongToTheEndOfTheMirror() throws IOException {
        mirrorTwo();
        byte[] leader =
                Leader.of(5)
                        .send(QuorumPacket.DIFF, Zxid.of(5, 3))
                        .txn(QuorumPacket.PROPOSAL, Zxid.of(5, 3))
                        .send(QuorumPacket.COMMIT, Zxid.of(5, 3))
                        .txn(QuorumPacket.PROPOSAL, Zxid.of(5, 4))
                        .send(QuorumPacket.NEWLEADER, Zxid.of(5, 0))
                        .bytes();
        ObserverLink.Proposed proposed = takeProposed(leader);
        assertEquals(Zxid.of(5, 4), proposed.last().tree().zxid());
        assertEquals(
                List.of(Zxid.of(5, 3), Zxid.of(5, 4)),
                proposed.since().stream().map(each -> each.applied().zxid()).toList());
        assertEquals(Zxid.of(5, 2), mirrored.tree().zxid(), "not certain before the seal");
    }

    @Test
    void aLeaderThatEndsTooEarlyOrIsAnotherOneEndsNoMirror() throws IOException {
        mirrorTwo();
        byte[] broken =
                Leader.of(5)
                        .send(QuorumPacket.DIFF, Zxid.of(5, 3))
                        .txn(QuorumPacket.PROPOSAL, Zxid.of(5, 3))
                        .bytes();
        assertThrows(EOFException.class, () -> takeProposed(broken));
        byte[] other = Leader.of(6).send(QuorumPacket.DIFF, Zxid.of(5, 2)).upToDate(6).bytes();
        assertThrows(OutOfStepException.class, () -> takeProposed(other));
    }

    /// With a reconfiguration the leader sends the id of the next leader before the transaction.
    @Test
    void aReconfigurationIsATransactionToo() throws IOException {
        mirrorTwo();
        byte[] config = "server.1=zk-1".getBytes(StandardCharsets.UTF_8);
        String path = "/zookeeper/config";
        byte[] txn =
                ByteBuffer.allocate(8 + 32 + 4 + path.length() + 4 + config.length + 4)
                        .putLong(1)
                        .putLong(7)
                        .putInt(0)
                        .putLong(Zxid.of(5, 3))
                        .putLong(1000)
                        .putInt(16)
                        .putInt(path.length())
                        .put(path.getBytes(StandardCharsets.UTF_8))
                        .putInt(config.length)
                        .put(config)
                        .putInt(-1)
                        .array();
        byte[] before = mirrored.tree().data(path);
        follow(
                Leader.of(5)
                        .send(QuorumPacket.DIFF, Zxid.of(5, 2))
                        .upToDate(5)
                        .send(QuorumPacket.INFORM_AND_ACTIVATE, Zxid.of(5, 3), txn)
                        .txn(QuorumPacket.INFORM, Zxid.of(5, 4))
                        .bytes());
        assertEquals(Zxid.of(5, 4), mirrored.tree().zxid());
        assertArrayEquals(before, mirrored.tree().data(path), "the members of ZooKeeper");
        assertEquals("server.1=zk-1", configuration);
    }

    @Test
    void heartbeatsAreAnsweredOnlyInSync() throws IOException {
        mirrorTwo();
        follow(
                Leader.of(5)
                        .send(QuorumPacket.DIFF, Zxid.of(5, 2))
                        .send(PING, Zxid.of(5, 2))
                        .upToDate(5)
                        .send(PING, Zxid.of(5, 2))
                        .bytes());
        assertEquals(1, sent.stream().filter(each -> each.type() == PING).count());
        assertEquals(PING, sent.getLast().type());
        byte[] sessions = sent.getLast().data();
        assertEquals(0, sessions == null ? -1 : sessions.length);
    }
}
