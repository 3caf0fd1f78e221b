package dev.ensemble.server.mirror;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.simulation.core.Schedule;
import dev.ensemble.server.simulation.core.Violation;
import dev.ensemble.server.zookeeper.quorum.LeaderPackets;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;

/// A connection from a mirror to a server's quorum port, on which only a leader listens, and the
/// leader's handler for it (`LearnerHandler` in ZooKeeper).
final class SimulatedLink implements ZooKeeperServers.Connection {
    private static final long SILENCE_NANOS =
            SimulatedZooKeeper.INIT_LIMIT * SimulatedZooKeeper.TICK_NANOS;

    /// Ids of ZooKeeper's servers are at most 255.
    private static final long MAX_SERVER_ID = 255;

    private final SimulatedServer server;
    private final SimulatedWorld world;
    private final SimulatedLine toMirror;
    private final SimulatedLine toLeader;

    // The mirror's end.
    private final Deque<byte[]> arrived = new ArrayDeque<>();
    private byte[] reading = {};
    private int readUpTo;
    private boolean isEnded;
    private boolean isClosed;
    private @Nullable SimulatedThread reader;

    // The leader's end.
    private @Nullable SimulatedLeadership leadership;

    /// Packets that wait for the end of a snapshot; null if none is being sent.
    private @Nullable List<byte[]> queued;

    private boolean isParticipant;
    private boolean isForwarding;
    private boolean awaitsLeader;
    private boolean isUpToDate;
    private long silentTicks;

    SimulatedLink(SimulatedServer server, SimulatedWorld world) {
        this.server = server;
        this.world = world;
        this.toMirror = world.line(world.delay(), () -> !server.ensemble().isReachable(server));
        this.toLeader =
                world.line(() -> server.isPaused() || !server.ensemble().isReachable(server));
    }

    // The mirror's end.

    @Override
    public void open() throws IOException {
        SimulatedThread.sleep(world.random().around(Schedule.MILLIS));
        if (!server.ensemble().isReachable(server)) {
            SimulatedThread.sleep(3 * Schedule.SECONDS);
            throw new SocketTimeoutException("Connect timed out");
        }
        SimulatedLeadership found = server.leadership();
        if (found == null) {
            throw new ConnectException("Connection refused");
        }
        leadership = found;
        found.add(this);
    }

    @Override
    public InputStream in() {
        return new InputStream() {
            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
            }

            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                awaitBytes();
                int count = Math.min(length, reading.length - readUpTo);
                System.arraycopy(reading, readUpTo, into, offset, count);
                readUpTo += count;
                return count == 0 ? -1 : count;
            }
        };
    }

    /// Waits until there is something to read, or the connection is closed.
    private void awaitBytes() throws IOException {
        while (readUpTo == reading.length) {
            if (isClosed) {
                throw new SocketException("Socket closed");
            }
            byte[] next = arrived.poll();
            if (next != null) {
                reading = next;
                readUpTo = 0;
            } else if (isEnded) {
                return;
            } else {
                reader = SimulatedThread.current();
                if (!SimulatedThread.await(SILENCE_NANOS) && arrived.isEmpty()) {
                    throw new SocketTimeoutException("Read timed out");
                }
            }
        }
    }

    @Override
    public OutputStream out() {
        return new OutputStream() {
            private final ByteArrayOutputStream written = new ByteArrayOutputStream();

            @Override
            public void write(int next) {
                written.write(next);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) {
                written.write(bytes, offset, length);
            }

            @Override
            public void flush() throws IOException {
                if (isClosed || isEnded) {
                    throw new SocketException("Broken pipe");
                }
                if (written.size() > 0) {
                    byte[] packets = written.toByteArray();
                    written.reset();
                    toLeader.send(
                            () -> LeaderPackets.read(packets).forEach(SimulatedLink.this::receive));
                }
            }
        };
    }

    @Override
    public void close() {
        if (!isClosed) {
            isClosed = true;
            wakeReader();
            toMirror.close();
            toLeader.send(this::leave);
        }
    }

    private void arrive(byte[] bytes) {
        arrived.add(bytes);
        wakeReader();
    }

    private void wakeReader() {
        if (reader != null) {
            reader.wake();
        }
    }

    private void endOfStream() {
        isEnded = true;
        wakeReader();
    }

    // The leader's end.

    private void leave() {
        SimulatedLeadership left = leadership;
        if (left != null) {
            left.remove(this);
            leadership = null;
        }
    }

    /// The leader closes the connection.
    ///
    /// @param losesPackets whether packets in flight are lost, possibly from the middle of one
    void endByLeader(boolean losesPackets) {
        leave();
        toLeader.close();
        if (losesPackets && world.random().happens(0.5)) {
            toMirror.close();
            if (world.random().happens(0.5)) {
                byte[] packet = LeaderPackets.packet(LeaderPackets.PING, 0, null);
                arrive(Arrays.copyOf(packet, world.random().below(packet.length)));
                world.meet(MirrorSituation.LINKS_CUT_WITHIN_A_PACKET);
            }
            endOfStream();
        } else {
            toMirror.send(this::endOfStream);
        }
    }

    private void send(int type, long zxid, byte @Nullable [] data) {
        byte[] packet = LeaderPackets.packet(type, zxid, data);
        if (queued != null) {
            queued.add(packet);
        } else {
            toMirror.send(() -> arrive(packet));
        }
    }

    private void sendProposal(SimulatedEntry entry) {
        send(LeaderPackets.PROPOSAL, entry.zxid(), entry.bytes());
    }

    private void sendCommitted(SimulatedEntry entry) {
        sendProposal(entry);
        send(LeaderPackets.COMMIT, entry.zxid(), null);
    }

    private void receive(LeaderPackets.Packet packet) {
        SimulatedLeadership to = leadership;
        if (to == null) {
            return;
        }
        world.trace().add(server.id(), "<- mirror", packet);
        silentTicks = 0;
        byte[] data = packet.data();
        switch (packet.type()) {
            case LeaderPackets.OBSERVERINFO, LeaderPackets.FOLLOWERINFO -> {
                isParticipant = packet.type() == LeaderPackets.FOLLOWERINFO;
                Violation.unless(
                        ByteBuffer.wrap(data).getLong() > MAX_SERVER_ID,
                        "the mirror takes the id of a server");
                Violation.unless(
                        Zxid.epoch(packet.zxid()) <= server.ensemble().highestEpoch(),
                        "the mirror raises the epoch of ZooKeeper to %d",
                        Zxid.epoch(packet.zxid()));
                send(LeaderPackets.LEADERINFO, Zxid.of(to.epoch(), 0), new byte[Integer.BYTES]);
            }
            case LeaderPackets.ACKEPOCH -> {
                Violation.unless(
                        ByteBuffer.wrap(data).getInt() == -1, "the mirror promises an epoch");
                synchronize(to, packet.zxid());
            }
            case LeaderPackets.ACK -> {
                Violation.unless(
                        packet.zxid() == Zxid.of(to.epoch(), 0),
                        "the mirror acks the transaction %s",
                        Zxid.text(packet.zxid()));
                if (!isUpToDate) {
                    awaitsLeader = true;
                    if (to.isEstablished()
                            || world.mutation() == MirrorMutation.TRUSTS_LEADERS_TOO_EARLY) {
                        established();
                    } else {
                        world.meet(MirrorSituation.UNESTABLISHED_LEADERS_FOLLOWED);
                    }
                }
            }
            case LeaderPackets.PING -> {
                if (world.mutation() != MirrorMutation.REPORTS_NO_SESSIONS) {
                    for (ByteBuffer in = ByteBuffer.wrap(data); in.hasRemaining(); in.getInt()) {
                        to.touch(in.getLong());
                    }
                }
            }
            case LeaderPackets.REVALIDATE -> {
                long session = ByteBuffer.wrap(data).getLong();
                boolean exists = to.revalidate(this, session);
                send(
                        LeaderPackets.REVALIDATE,
                        0,
                        ByteBuffer.allocate(Long.BYTES + 1)
                                .putLong(session)
                                .put((byte) (exists ? 1 : 0))
                                .array());
            }
            case LeaderPackets.REQUEST -> request(to, LeaderPackets.request(data));
            default -> throw new Violation("the mirror sends " + packet);
        }
    }

    private void request(SimulatedLeadership to, LeaderPackets.Forwarded request) {
        if (request.opcode() == LeaderPackets.SYNC_REQUEST) {
            to.sync(this);
            return;
        }
        to.request(this, request);
        if (world.mutation() == MirrorMutation.FORWARDS_TWICE
                && request.opcode() == LeaderPackets.CREATE) {
            to.request(this, request);
        }
    }

    /// Called once a quorum has the leader's history.
    void established() {
        if (awaitsLeader && !isUpToDate) {
            isUpToDate = true;
            send(LeaderPackets.UPTODATE, -1, null);
        }
    }

    void synced() {
        send(LeaderPackets.SYNC, 0, null);
    }

    void proposed(SimulatedEntry entry) {
        if (isForwarding && isParticipant) {
            sendProposal(entry);
        }
    }

    void committed(SimulatedEntry entry) {
        if (isForwarding) {
            if (isParticipant) {
                send(LeaderPackets.COMMIT, entry.zxid(), null);
            } else {
                send(LeaderPackets.INFORM, entry.zxid(), entry.bytes());
            }
        }
    }

    void tick() {
        if (isForwarding) {
            send(LeaderPackets.PING, leadership == null ? 0 : lastProposed(leadership), null);
        }
        if (++silentTicks > SimulatedZooKeeper.INIT_LIMIT) {
            endByLeader(false);
        }
    }

    private static long lastProposed(SimulatedLeadership of) {
        return Math.max(of.proposed().zxid(), Zxid.of(of.epoch(), 0));
    }

    // Synchronization (`LearnerHandler.syncFollower`).

    private void synchronize(SimulatedLeadership from, long last) {
        var packets = new ArrayList<byte[]>();
        queued = packets;
        long upTo = difference(from, last);
        boolean needsSnapshot = upTo < 0;
        if (needsSnapshot) {
            packets.clear();
            upTo = from.lastProcessed();
        }
        startForwarding(from, upTo);
        send(
                LeaderPackets.NEWLEADER,
                Zxid.of(from.epoch(), 0),
                server.ensemble().configuration().getBytes(StandardCharsets.UTF_8));
        if (needsSnapshot) {
            sendSnapshot(from, upTo);
        } else {
            sendQueued();
        }
    }

    /// Writes a snapshot while the leader keeps committing, so it may contain later changes.
    private void sendSnapshot(SimulatedLeadership from, long zxid) {
        world.meet(MirrorSituation.SNAPSHOTS);
        world.schedule()
                .after(
                        world.random().around(10 * Schedule.MILLIS),
                        () -> {
                            if (leadership == from) {
                                if (from.lastProcessed() > zxid) {
                                    world.meet(MirrorSituation.SNAPSHOTS_WITH_LATER_CHANGES);
                                }
                                byte[] snap = LeaderPackets.packet(LeaderPackets.SNAP, zxid, null);
                                byte[] state = LeaderPackets.snapshot(from.applied().tree());
                                toMirror.send(() -> arrive(snap));
                                toMirror.send(() -> arrive(state));
                                sendQueued();
                            }
                        });
    }

    private void sendQueued() {
        List<byte[]> packets = queued;
        queued = null;
        if (packets != null) {
            packets.forEach(each -> toMirror.send(() -> arrive(each)));
        }
    }

    /// Sends what a learner lacks. Returns the last transaction sent; -1 if a snapshot is needed.
    private long difference(SimulatedLeadership from, long last) {
        long lastProcessed = from.lastProcessed();
        List<SimulatedEntry> all = List.copyOf(from.applied().after(0));
        List<SimulatedEntry> recent =
                all.subList(
                        Math.max(0, all.size() - server.ensemble().committedLogSize), all.size());
        long first = recent.isEmpty() ? lastProcessed : recent.getFirst().zxid();
        long end = recent.isEmpty() ? lastProcessed : recent.getLast().zxid();
        boolean isEpochBegin = Zxid.counter(last) == 0 && !server.ensemble().isBefore35;
        if (last == lastProcessed) {
            world.meet(MirrorSituation.DIFFS);
            send(LeaderPackets.DIFF, last, null);
            return last;
        }
        if (recent.isEmpty() && server.ensemble().isBefore35) {
            return -1;
        }
        if (last > end && !isEpochBegin) {
            world.meet(MirrorSituation.TRUNCATIONS);
            send(LeaderPackets.TRUNC, end, null);
            return end;
        }
        if (first <= last && last <= end) {
            return committedSince(recent, last, end, isEpochBegin);
        }
        boolean isInLog = !all.isEmpty() && all.getFirst().zxid() <= last && last < first;
        return isInLog && server.ensemble().readsLog
                ? committedSince(all, last, end, isEpochBegin)
                : -1;
    }

    private long committedSince(
            List<SimulatedEntry> log, long last, long end, boolean isEpochBegin) {
        boolean hasBegun = false;
        long previous = -1;
        long sent = last;
        for (SimulatedEntry each : log) {
            if (each.zxid() < last) {
                previous = each.zxid();
                continue;
            }
            if (!hasBegun) {
                hasBegun = true;
                if (each.zxid() == last || isEpochBegin) {
                    world.meet(MirrorSituation.DIFFS);
                    send(LeaderPackets.DIFF, end, null);
                } else if (Zxid.epoch(each.zxid()) != Zxid.epoch(last)
                        && !server.ensemble().isBefore35) {
                    return -1;
                } else {
                    world.meet(MirrorSituation.TRUNCATIONS);
                    send(LeaderPackets.TRUNC, previous, null);
                }
            }
            if (each.zxid() > sent) {
                sendCommitted(each);
                sent = each.zxid();
            }
        }
        if (!hasBegun && isEpochBegin) {
            send(LeaderPackets.DIFF, end, null);
            hasBegun = true;
        }
        return hasBegun ? sent : -1;
    }

    /// Sends what is not in the leader's tree yet, and everything from now on
    /// (`Leader.startForwarding`).
    private void startForwarding(SimulatedLeadership from, long last) {
        for (SimulatedEntry each : from.committed().after(from.applied().zxid())) {
            if (each.zxid() > last) {
                sendCommitted(each);
            }
        }
        if (isParticipant && world.mutation() != MirrorMutation.FORGETS_PENDING_PROPOSALS) {
            for (SimulatedEntry each : from.proposed().after(from.committed().zxid())) {
                if (each.zxid() > last) {
                    sendProposal(each);
                }
            }
        }
        isForwarding = true;
    }
}
