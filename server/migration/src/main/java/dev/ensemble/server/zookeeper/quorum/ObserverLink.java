package dev.ensemble.server.zookeeper.quorum;

import dev.ensemble.server.memory.HeapCheck;
import dev.ensemble.server.memory.HeapTooSmallException;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.files.CorruptFileException;
import dev.ensemble.server.zookeeper.files.FuzzySnapshotReplay;
import dev.ensemble.server.zookeeper.files.JuteReader;
import dev.ensemble.server.zookeeper.files.SnapshotReader;
import dev.ensemble.server.zookeeper.files.TreeDigest;
import dev.ensemble.server.zookeeper.files.ZooKeeperDataDir;
import dev.ensemble.server.zookeeper.files.ZooKeeperTxn;

import org.jspecify.annotations.Nullable;

import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;

/// One connection to the leader of a running ZooKeeper ensemble, 3.4 to 3.9, which sends its
/// transactions as to one of its own observers (`Learner.syncWithLeader` in ZooKeeper).
///
/// The observer must not affect the ensemble, so the link sends nothing that could count there:
///
/// - Its server id belongs to no server, and as its last epoch it reports one that the ensemble
///   itself has reported: `Leader.getEpochToPropose` raises the ensemble's epoch above any higher
///   one.
/// - ACKEPOCH carries the epoch -1, which is not a promise.
/// - It acks only the beginning of an epoch. ZooKeeper 3.4 counts the ack of a transaction towards
///   its commit, whoever sends it.
///
/// Before UPTODATE the leader may not be established, so nothing that it has sent is certain.
///
/// One thread calls [#follow]. Any thread may send client requests once the mirror is in sync.
public final class ObserverLink {
    /// Server ids of ZooKeeper are at most 255.
    private static final long FIRST_SERVER_ID = 1_000_000;

    private static final int PROTOCOL_VERSION = 0x10000;
    private static final int NO_EPOCH = -1;
    private static final int INFO_BYTES = 20;

    /// Signature that ZooKeeper sends after each snapshot.
    private static final String SNAPSHOT_END = "BenWasHere";

    /// The committed state of the mirrored ensemble, as far as it is known for certain.
    ///
    /// @param tree with its sessions. Its zxid is that of the last transaction
    /// @param epoch highest epoch that the ensemble has reported; 0 if none
    /// @param sum digest of the tree, as ZooKeeper computes it
    /// @param digest result of the last comparison
    public record Mirrored(Tree tree, long epoch, TreeDigest.Sums sum, MirrorDigest digest) {
        /// Returns the initial state of a mirror with a stored tree. Takes a pass over all znodes.
        public static Mirrored of(Tree stored) {
            return new Mirrored(
                    stored,
                    Zxid.epoch(stored.zxid()),
                    TreeDigest.sums(stored),
                    MirrorDigest.UNKNOWN);
        }
    }

    /// Receives the progress. Called on the thread that follows the leader.
    public interface Listener {
        /// The leader sends a snapshot.
        ///
        /// @param znodes number of znodes so far
        void copying(long znodes);

        /// A snapshot has arrived, and is not in use yet.
        default void copied(long treeBytes) throws HeapTooSmallException {}

        /// The mirror is in sync with a leader, and this state is certain.
        ///
        /// @param since all transactions since the last call, or since the beginning of the link;
        ///   null if a snapshot has replaced the tree
        void advanced(Mirrored now, @Nullable List<MirroredTxn> since);

        /// The leader has answered [ObserverRequest#revalidate]. Responses come in the order of the
        /// requests.
        void revalidated(boolean exists);

        /// The leader has answered the oldest [ObserverRequest#sync].
        void synced();

        /// The leader has sent a heartbeat, after all earlier transactions.
        ///
        /// @param proposed the last transaction that it has proposed
        void heartbeat(long proposed);
    }

    private record Pending(long zxid, byte[] txn, long offset) {}

    private final String name;
    private final JuteReader in;
    private final DataOutputStream out;
    private final int myid;
    private final HashKey key;
    private final Listener listener;

    /// Members of the ensemble as text; empty before ZooKeeper 3.5.
    private volatile String configuration = "";

    /// Proposals without a commit yet. The leader may send outstanding ones before UPTODATE, and
    /// sends those again once they are committed.
    private final Deque<Pending> proposals = new ArrayDeque<>();

    /// The leader must resend the known transactions up to this one, see [#checkTruncation]; 0 for
    /// none.
    private long repeatsUpTo;

    /// @param name of the connection, for error messages
    /// @param myid of the member that mirrors
    public ObserverLink(
            String name,
            InputStream in,
            OutputStream out,
            int myid,
            HashKey key,
            Listener listener) {
        this.name = name;
        this.in = new JuteReader(name, in);
        this.out = new DataOutputStream(new BufferedOutputStream(out));
        this.myid = myid;
        this.key = key;
        this.listener = listener;
    }

    /// Follows the leader until the connection is closed.
    ///
    /// @param from what is certain from earlier connections
    /// @param copiesAll whether to request a snapshot although transactions may be enough
    /// @throws EOFException if the leader has closed the connection
    /// @throws OutOfStepException if the leader's transactions do not match the tree
    /// @throws LostHistoryException if the mirror must not continue without an administrator's
    ///   decision
    public void follow(Mirrored from, boolean copiesAll) throws IOException {
        long last = copiesAll ? Zxid.NONE : from.tree().zxid();
        long epoch = introduce(QuorumPacket.OBSERVERINFO, FIRST_SERVER_ID + myid, from, last);
        MirroredTree tree = begin(from, last, epoch, true);
        List<MirroredTxn> missed = sync(tree, epoch);
        tree.completed();
        listener.advanced(tree.mirrored(epoch), tree.isFresh() ? null : missed);
        while (true) {
            QuorumPacket packet = read();
            switch (packet.type()) {
                case QuorumPacket.INFORM, QuorumPacket.INFORM_AND_ACTIVATE -> {
                    Pending next = committed(packet);
                    MirroredTxn txn = apply(tree, next);
                    if (packet.type() == QuorumPacket.INFORM_AND_ACTIVATE) {
                        configure(next);
                    }
                    if (txn != null) {
                        listener.advanced(tree.mirrored(epoch), List.of(txn));
                    }
                }
                case QuorumPacket.PING -> {
                    send(QuorumPacket.PING, packet.zxid(), new byte[0]);
                    listener.heartbeat(packet.zxid());
                }
                case QuorumPacket.REVALIDATE -> listener.revalidated(isConfirmed(packet));
                case QuorumPacket.SYNC -> listener.synced();
                default -> {} // Irrelevant to an observer.
            }
        }
    }

    /// Remembers the members that a reconfiguration has set.
    private void configure(Pending txn) throws IOException {
        if (ZooKeeperTxn.read(name, txn.txn(), txn.offset()).change()
                        instanceof ZooKeeperTxn.SetData(String _, byte[] members, int _)
                && members != null) {
            configuration = new String(members, StandardCharsets.UTF_8);
        }
    }

    /// Returns whether the response confirms that the session exists. The session's id comes first.
    private boolean isConfirmed(QuorumPacket packet) throws IOException {
        byte[] data = packet.data();
        if (data == null || data.length != Long.BYTES + 1) {
            throw in.damaged("an answer about a session without content");
        }
        return data[Long.BYTES] != 0;
    }

    /// Returns whether the ensemble runs ZooKeeper 3.4, which supports fewer requests.
    public boolean isBefore35() {
        return configuration.isEmpty();
    }

    /// Returns the ensemble's `server.N` lines; empty before ZooKeeper 3.5.
    public String configuration() {
        return configuration;
    }

    /// Sends client requests. Blocks while the leader does not read.
    public synchronized void send(List<ObserverRequest> requests) throws IOException {
        for (ObserverRequest request : requests) {
            request.packet().write(out);
        }
        out.flush();
    }

    /// Everything that a leader has proposed.
    ///
    /// @param last the mirror with all of it
    /// @param since the transactions that the mirror lacked
    public record Proposed(Mirrored last, List<MirroredTxn> since) {}

    /// Fetches everything that the leader has proposed, committed or not. The link is finished
    /// afterwards.
    ///
    /// This is for a leader that can commit nothing more, since too many of its followers have
    /// stopped. Whatever they have acked was proposed before, so nothing that any client has seen
    /// is missing. A leader sends proposals without a commit only to a follower, so the link
    /// introduces itself as one. It acks nothing.
    ///
    /// @param from the state mirrored from the same leader
    /// @throws IOException also if the leader has stopped or changed
    public Proposed takeProposed(Mirrored from) throws IOException {
        long last = from.tree().zxid();
        long epoch = introduce(QuorumPacket.FOLLOWERINFO, 2 * FIRST_SERVER_ID + myid, from, last);
        if (epoch != from.epoch()) {
            throw new OutOfStepException(last, "there is another leader, in epoch " + epoch);
        }
        MirroredTree tree = begin(from, last, epoch, false);
        var since = new ArrayList<MirroredTxn>();
        while (true) {
            QuorumPacket packet = read();
            switch (packet.type()) {
                case QuorumPacket.PROPOSAL -> {
                    noteRepeated(packet.zxid());
                    addIfPresent(since, apply(tree, pending(packet, 0)));
                }
                case QuorumPacket.NEWLEADER -> {
                    checkRepeated();
                    return new Proposed(tree.mirrored(epoch), since);
                }
                case QuorumPacket.COMMIT, QuorumPacket.COMMIT_AND_ACTIVATE, QuorumPacket.PING -> {}
                default -> throw unexpected(packet);
            }
        }
    }

    /// Copies the leader's committed tree, and does not follow it.
    public Tree copy() throws IOException {
        Mirrored empty = Mirrored.of(Tree.initial(key));
        long epoch = introduce(QuorumPacket.OBSERVERINFO, FIRST_SERVER_ID + myid, empty, Zxid.NONE);
        MirroredTree tree = begin(empty, Zxid.NONE, epoch, true);
        List<MirroredTxn> _ = sync(tree, epoch);
        return tree.tree();
    }

    /// Applies what a stopped server has logged after the mirrored tree, committed or not.
    ///
    /// @param from must have followed the leader of that server's current epoch, so that it has all
    ///   earlier epochs
    /// @throws OutOfStepException if the log does not continue the tree
    public static Proposed takeLogged(Mirrored from, ZooKeeperDataDir server, int myid)
            throws IOException {
        long last = from.tree().zxid();
        if (from.epoch() != server.currentEpoch() || last == Zxid.NONE) {
            throw new OutOfStepException(last, "the server is in epoch " + server.currentEpoch());
        }
        var tree = new MirroredTree(from, myid);
        var since = new ArrayList<MirroredTxn>();
        server.readAfter(
                Math.max(last, Zxid.of(from.epoch(), 0)),
                (file, txn, offset) -> addIfPresent(since, tree.apply(file, txn, offset)));
        if (tree.tree().zxid() < server.lastZxid() && Zxid.counter(server.lastZxid()) != 0) {
            throw new OutOfStepException(
                    last, "the log ends before " + Zxid.text(server.lastZxid()));
        }
        return new Proposed(tree.mirrored(from.epoch()), since);
    }

    /// Performs the handshake. Returns the epoch of the leader.
    ///
    /// @param serverId an id that no server has
    /// @param last the last transaction that the leader need not send
    private long introduce(int type, long serverId, Mirrored from, long last) throws IOException {
        send(type, Zxid.of(from.epoch(), 0), info(serverId));
        QuorumPacket leader = expect(QuorumPacket.LEADERINFO);
        long epoch = Zxid.epoch(leader.zxid());
        if (epoch < from.epoch()) {
            throw new LostHistoryException(
                    "this ensemble is in epoch "
                            + epoch
                            + ", but the mirrored one was in epoch "
                            + from.epoch()
                            + " before: it is another one, or was restored from old data",
                    true);
        }
        send(
                QuorumPacket.ACKEPOCH,
                last,
                ByteBuffer.allocate(Integer.BYTES).putInt(NO_EPOCH).array());
        return epoch;
    }

    private static byte[] info(long serverId) {
        return ByteBuffer.allocate(INFO_BYTES)
                .putLong(serverId)
                .putInt(PROTOCOL_VERSION)
                .putLong(0) // Version of the last seen configuration.
                .array();
    }

    /// Reads how the leader begins the synchronization.
    ///
    /// @param last the zxid that was reported to the leader
    /// @param epoch of the leader
    /// @param mayCopy whether a snapshot may replace the mirrored tree
    private MirroredTree begin(Mirrored from, long last, long epoch, boolean mayCopy)
            throws IOException {
        QuorumPacket first = read();
        switch (first.type()) {
            case QuorumPacket.SNAP -> {
                if (!mayCopy) {
                    throw new OutOfStepException(last, "the mirror is too far behind");
                }
                return snapshot(first.zxid());
            }
            case QuorumPacket.DIFF -> {
                if (last != from.tree().zxid()) {
                    throw new OutOfStepException(last, "the leader did not send a snapshot");
                }
            }
            case QuorumPacket.TRUNC -> checkTruncation(last, first.zxid(), epoch);
            default -> throw unexpected(first);
        }
        return new MirroredTree(from, myid);
    }

    /// A leader sends a transaction to its observers before it applies it itself, and truncates
    /// their logs to what it has applied. Then it sends the others again.
    ///
    /// @param end zxid at which the leader wants this log to end
    /// @param epoch of the leader
    private void checkTruncation(long last, long end, long epoch) throws IOException {
        if (end >= last) {
            return;
        }
        if (Zxid.epoch(last) == epoch && Zxid.counter(last) != 0) {
            repeatsUpTo = last;
            return;
        }
        if (Zxid.counter(last) == 0) {
            // The zxid of a snapshot that was taken before the first transaction of an epoch. A
            // leader does not know it if that epoch had none.
            throw new OutOfStepException(
                    last, "the leader does not know the epoch of " + Zxid.text(last));
        }
        throw lostHistory("ends at " + Zxid.text(end), last);
    }

    private static LostHistoryException lostHistory(String found, long last) {
        return new LostHistoryException(
                "the leader's history "
                        + found
                        + ", but transactions up to "
                        + Zxid.text(last)
                        + " were committed: the ensemble has lost data");
    }

    private void noteRepeated(long zxid) {
        if (zxid >= repeatsUpTo) {
            repeatsUpTo = 0;
        }
    }

    private void checkRepeated() throws LostHistoryException {
        if (repeatsUpTo != 0) {
            throw lostHistory("ends earlier", repeatsUpTo);
        }
    }

    private MirroredTree snapshot(long zxid) throws IOException {
        listener.copying(0);
        HeapCheck heap = HeapCheck.ofThisProcess().forMirror();
        var replay = new FuzzySnapshotReplay(key, heap);
        var digest = new TreeDigest();
        SnapshotReader.readState(in, replay, digest, (_, count) -> listener.copying(count));
        String end = in.readText();
        if (!end.equals(SNAPSHOT_END)) {
            throw in.damaged("the snapshot ends with '" + end + "'");
        }
        replay.requireLoaded(heap);
        listener.copied(replay.tree().heapBytes());
        return MirroredTree.of(replay, digest.value(), zxid, myid);
    }

    /// Processes what the leader sends up to UPTODATE.
    ///
    /// @return the applied transactions; incomplete after a snapshot
    private List<MirroredTxn> sync(MirroredTree tree, long epoch) throws IOException {
        var applied = new ArrayList<MirroredTxn>();
        while (true) {
            QuorumPacket packet = read();
            switch (packet.type()) {
                case QuorumPacket.PROPOSAL -> proposals.add(pending(packet, 0));
                case QuorumPacket.COMMIT, QuorumPacket.COMMIT_AND_ACTIVATE -> {
                    noteRepeated(packet.zxid());
                    commit(tree, packet.zxid(), applied);
                }
                case QuorumPacket.INFORM, QuorumPacket.INFORM_AND_ACTIVATE ->
                        addIfPresent(applied, apply(tree, committed(packet)));
                case QuorumPacket.NEWLEADER -> {
                    checkRepeated();
                    if (Zxid.epoch(packet.zxid()) != epoch) {
                        throw unexpected(packet);
                    }
                    byte[] members = packet.data();
                    configuration =
                            members == null ? "" : new String(members, StandardCharsets.UTF_8);
                    send(QuorumPacket.ACK, Zxid.of(epoch, 0), null);
                }
                case QuorumPacket.UPTODATE -> {
                    send(QuorumPacket.ACK, Zxid.of(epoch, 0), null);
                    return applied;
                }
                // A reply to a heartbeat would be mistaken for the ack that the leader awaits.
                case QuorumPacket.PING -> {}
                default -> throw unexpected(packet);
            }
        }
    }

    private void commit(MirroredTree tree, long zxid, List<MirroredTxn> applied)
            throws IOException {
        while (!proposals.isEmpty() && proposals.getFirst().zxid() <= zxid) {
            Pending next = proposals.removeFirst();
            if (next.zxid() == zxid) {
                addIfPresent(applied, apply(tree, next));
            }
        }
    }

    private static void addIfPresent(List<MirroredTxn> all, @Nullable MirroredTxn txn) {
        if (txn != null) {
            all.add(txn);
        }
    }

    private @Nullable MirroredTxn apply(MirroredTree tree, Pending txn) throws IOException {
        return tree.apply(name, txn.txn(), txn.offset());
    }

    /// Returns the transaction of an INFORM.
    private Pending committed(QuorumPacket packet) throws IOException {
        // The designated leader comes first.
        return pending(packet, packet.type() == QuorumPacket.INFORM_AND_ACTIVATE ? Long.BYTES : 0);
    }

    private Pending pending(QuorumPacket packet, int start) throws IOException {
        byte[] data = packet.data();
        if (data == null || data.length < start) {
            throw in.damaged("a transaction without content");
        }
        byte[] txn = start == 0 ? data : Arrays.copyOfRange(data, start, data.length);
        return new Pending(packet.zxid(), txn, in.offset() - txn.length - Integer.BYTES);
    }

    private QuorumPacket read() throws IOException {
        if (in.isAtEnd()) {
            throw new EOFException("the leader has closed the connection");
        }
        return QuorumPacket.read(in);
    }

    private QuorumPacket expect(int type) throws IOException {
        QuorumPacket packet = read();
        if (packet.type() != type) {
            throw unexpected(packet);
        }
        return packet;
    }

    private CorruptFileException unexpected(QuorumPacket packet) {
        return in.damaged(
                "unexpected packet of type " + packet.type() + " at " + Zxid.text(packet.zxid()));
    }

    private synchronized void send(int type, long zxid, byte @Nullable [] data) throws IOException {
        new QuorumPacket(type, zxid, data).write(out);
        out.flush();
    }
}
