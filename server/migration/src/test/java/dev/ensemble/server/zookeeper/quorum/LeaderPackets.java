package dev.ensemble.server.zookeeper.quorum;

import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.wire.Jute;
import dev.ensemble.server.zookeeper.files.JuteReader;
import dev.ensemble.server.zookeeper.files.SnapshotWriter;
import dev.ensemble.server.zookeeper.files.TreeDigest;
import dev.ensemble.server.zookeeper.files.ZooKeeperSessions;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufOutputStream;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/// Packets between a simulated ZooKeeper leader and a mirror, as real servers write and read them.
public final class LeaderPackets {
    public static final int REQUEST = QuorumPacket.REQUEST;
    public static final int PROPOSAL = QuorumPacket.PROPOSAL;
    public static final int ACK = QuorumPacket.ACK;
    public static final int COMMIT = QuorumPacket.COMMIT;
    public static final int PING = QuorumPacket.PING;
    public static final int REVALIDATE = QuorumPacket.REVALIDATE;
    public static final int SYNC = QuorumPacket.SYNC;
    public static final int INFORM = QuorumPacket.INFORM;
    public static final int NEWLEADER = QuorumPacket.NEWLEADER;
    public static final int FOLLOWERINFO = QuorumPacket.FOLLOWERINFO;
    public static final int UPTODATE = QuorumPacket.UPTODATE;
    public static final int DIFF = QuorumPacket.DIFF;
    public static final int TRUNC = QuorumPacket.TRUNC;
    public static final int SNAP = QuorumPacket.SNAP;
    public static final int OBSERVERINFO = QuorumPacket.OBSERVERINFO;
    public static final int LEADERINFO = QuorumPacket.LEADERINFO;
    public static final int ACKEPOCH = QuorumPacket.ACKEPOCH;

    public static final int CREATE = 1;
    public static final int SYNC_REQUEST = 9;
    public static final int CREATE_SESSION = -10;
    public static final int CLOSE_SESSION = -11;
    private static final int ERROR = -1;

    /// Bytes of a snapshot file before and after what a leader sends to a learner.
    private static final int FILE_HEADER_BYTES = 16;

    private static final int FILE_END_BYTES = 67;

    private LeaderPackets() {}

    /// A packet from the mirror.
    public record Packet(int type, long zxid, byte[] data) {}

    /// A forwarded request.
    ///
    /// @param path empty unless it creates a znode, like `data` and `flags`
    public record Forwarded(
            long session,
            int cxid,
            int opcode,
            String path,
            byte[] data,
            int flags,
            int timeoutMillis) {}

    /// Returns the packets in these bytes, which end with a whole one.
    public static List<Packet> read(byte[] bytes) {
        var packets = new ArrayList<Packet>();
        try {
            var in = new JuteReader("link", bytes, 0);
            while (!in.isAtEnd()) {
                QuorumPacket next = QuorumPacket.read(in);
                byte[] data = next.data();
                packets.add(
                        new Packet(next.type(), next.zxid(), data == null ? new byte[0] : data));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return packets;
    }

    /// Returns the session whose write this is; 0 for anything else.
    public static long writer(ObserverRequest request) {
        byte[] data = request.packet().data();
        if (request.packet().type() != REQUEST || data == null) {
            return 0;
        }
        Forwarded forwarded = request(data);
        return forwarded.opcode() == CREATE ? forwarded.session() : 0;
    }

    /// Returns the request in a packet.
    public static Forwarded request(byte[] data) {
        try {
            var in = new JuteReader("request", data, 0);
            long session = in.readLong();
            int cxid = in.readInt();
            int opcode = in.readInt();
            return switch (opcode) {
                case CREATE -> {
                    String path = in.readText();
                    byte[] content = in.readBuffer();
                    var _ = in.readAcl();
                    yield new Forwarded(
                            session,
                            cxid,
                            opcode,
                            path,
                            content == null ? new byte[0] : content,
                            in.readInt(),
                            0);
                }
                case CREATE_SESSION ->
                        new Forwarded(session, cxid, opcode, "", new byte[0], 0, in.readInt());
                default -> new Forwarded(session, cxid, opcode, "", new byte[0], 0, 0);
            };
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static byte[] packet(int type, long zxid, byte @Nullable [] data) {
        return bytes(out -> new QuorumPacket(type, zxid, data).write(new ByteBufOutputStream(out)));
    }

    /// Returns a transaction as it is logged and sent.
    ///
    /// @param digest of the tree after it; null for servers that send none
    public static byte[] txn(int cxid, AppliedTxn applied, @Nullable Long digest) {
        return bytes(out -> {
            out.writeLong(applied.header().session());
            out.writeInt(cxid);
            out.writeLong(applied.zxid());
            out.writeLong(applied.header().timeMillis());
            writeBody(out, applied);
            if (digest != null) {
                out.writeInt(TreeDigest.VERSION);
                out.writeLong(digest);
            }
        });
    }

    private static void writeBody(ByteBuf out, AppliedTxn applied) {
        switch (applied.txn()) {
            case Txn.Create(var path, var data, var acl, long owner) -> {
                out.writeInt(CREATE);
                Jute.Strings.UTF_8.write(out, path);
                Jute.writeBuffer(out, data);
                Jute.Strings.UTF_8.writeAcl(out, acl);
                out.writeBoolean(owner != 0);
                out.writeInt(created(applied.tree(), Paths.parent(path)));
            }
            case Txn.CreateSession(int timeoutMillis, var _) -> {
                out.writeInt(CREATE_SESSION);
                out.writeInt(timeoutMillis);
            }
            case Txn.CloseSession(var ephemerals) -> {
                out.writeInt(CLOSE_SESSION);
                out.writeInt(ephemerals.size());
                for (String path : ephemerals) {
                    Jute.Strings.UTF_8.write(out, path);
                }
            }
            case Txn.Rejected(var code) -> {
                out.writeInt(ERROR);
                out.writeInt(code.number());
            }
            default -> throw new IllegalArgumentException("not simulated: " + applied.txn());
        }
    }

    /// Returns how many children a znode has ever had.
    public static int created(Tree tree, String path) {
        Stat stat = Objects.requireNonNull(tree.stat(path));
        return (stat.cversion() + stat.numChildren()) / 2;
    }

    /// Returns the session as a mirror stores it.
    public static Session session(long id, int timeoutMillis, int owner) {
        return ZooKeeperSessions.session(id, timeoutMillis, owner);
    }

    /// Returns a tree with another session.
    public static Tree withSession(Tree before, long zxid, Session session) {
        var tree = new Tree.Loader(before);
        tree.accept(new StateChange.PutSession(session));
        tree.accept(new StateChange.SetZxid(zxid));
        return tree.finish();
    }

    /// Returns the whole tree as a leader sends it after a SNAP packet.
    public static byte[] snapshot(Tree tree) {
        return bytes(out -> {
            var file = new ByteArrayOutputStream();
            SnapshotWriter.write(tree, file, (_, _) -> {});
            byte[] all = file.toByteArray();
            out.writeBytes(Arrays.copyOfRange(all, FILE_HEADER_BYTES, all.length - FILE_END_BYTES));
            Jute.Strings.UTF_8.write(out, "BenWasHere");
        });
    }

    public static long digest(Tree tree) {
        return TreeDigest.of(tree);
    }

    /// Returns the digest of a tree, from that of an older one.
    public static long digest(long older, Tree from, Tree to) {
        return older + TreeDigest.difference(from, to);
    }

    private interface Body {
        void write(ByteBuf out) throws IOException;
    }

    private static byte[] bytes(Body body) {
        return Jute.bytes(out -> {
            try {
                body.write(out);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }
}
