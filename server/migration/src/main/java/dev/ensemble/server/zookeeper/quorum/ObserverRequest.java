package dev.ensemble.server.zookeeper.quorum;

import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Request.CreateOp;
import dev.ensemble.server.wire.Jute;
import dev.ensemble.server.wire.RequestWriter;

import io.netty.buffer.ByteBuf;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/// A message that an observer sends to its leader on behalf of a client (`Learner.request` in
/// ZooKeeper).
///
/// A write is re-encoded, never copied from the client: a leader trusts its observers, and a
/// truncated request or an unknown opcode stops it.
public final class ObserverRequest {
    private static final int SYNC = 9;
    private static final int CREATE_SESSION = -10;

    /// The highest flags of a create before ZooKeeper 3.5: persistent, ephemeral, and both with a
    /// sequence number.
    private static final int LAST_OLD_FLAGS = 3;

    private static final long NO_ZXID = -1;

    private final QuorumPacket packet;

    private ObserverRequest(QuorumPacket packet) {
        this.packet = packet;
    }

    QuorumPacket packet() {
        return packet;
    }

    /// Returns the cxid of a write or a sync.
    public int cxid() {
        return ByteBuffer.wrap(Objects.requireNonNull(packet.data())).getInt(Long.BYTES);
    }

    /// Returns the content in hexadecimal digits, for tests.
    @Override
    public String toString() {
        byte[] data = packet.data();
        return packet.type() + ":" + (data == null ? "" : HexFormat.of().formatHex(data));
    }

    private static ObserverRequest request(
            long session, int cxid, int opcode, List<Id> identities, Consumer<ByteBuf> body) {
        byte[] data =
                Jute.bytes(out -> {
                    out.writeLong(session);
                    out.writeInt(cxid);
                    out.writeInt(opcode);
                    body.accept(out);
                });
        return new ObserverRequest(
                new QuorumPacket(QuorumPacket.REQUEST, NO_ZXID, data, identities));
    }

    /// Creates a session, which the leader answers with its transaction.
    ///
    /// @param session id of the new session
    public static ObserverRequest createSession(long session, int timeoutMillis) {
        return request(session, 0, CREATE_SESSION, List.of(), out -> out.writeInt(timeoutMillis));
    }

    /// Assigns a session to this observer if the session exists. The leader replies at once, after
    /// everything that it has sent before.
    public static ObserverRequest revalidate(long session, int timeoutMillis) {
        return new ObserverRequest(
                new QuorumPacket(
                        QuorumPacket.REVALIDATE,
                        NO_ZXID,
                        Jute.bytes(out -> {
                            out.writeLong(session);
                            out.writeInt(timeoutMillis);
                        })));
    }

    /// Requests a reply that follows everything proposed so far.
    public static ObserverRequest sync(long session, int cxid) {
        return request(session, cxid, SYNC, List.of(), _ -> {});
    }

    /// Extends sessions whose clients were heard from.
    ///
    /// @param timeouts in ms, by session
    public static ObserverRequest touch(Map<Long, Integer> timeouts) {
        return new ObserverRequest(
                new QuorumPacket(
                        QuorumPacket.PING,
                        NO_ZXID,
                        Jute.bytes(out -> {
                            for (Map.Entry<Long, Integer> each : timeouts.entrySet()) {
                                out.writeLong(each.getKey());
                                out.writeInt(each.getValue());
                            }
                        })));
    }

    /// Returns why this request must not be sent to a leader; null if it may be.
    ///
    /// @param isBefore35 whether the ensemble runs ZooKeeper 3.4
    public static @Nullable Code rejection(Request.Write write, boolean isBefore35) {
        return switch (write) {
            case Request.Create create when create.path() == null -> Code.MARSHALLING_ERROR;
            case Request.Create create when create.acl() == null -> Code.INVALID_ACL;
            case Request.Create create when isBefore35 && isUnknownBefore35(create) ->
                    Code.UNIMPLEMENTED;
            case Request.Create _ -> null;
            case Request.Delete(var path, int _) -> path == null ? Code.MARSHALLING_ERROR : null;
            case Request.SetData set -> set.path() == null ? Code.BAD_ARGUMENTS : null;
            case Request.SetAcl(var path, var acl, int _) ->
                    path == null ? Code.BAD_ARGUMENTS : acl == null ? Code.INVALID_ACL : null;
            case Request.CloseSession _ -> null;
            case Request.Multi(List<Request.Write> parts) -> {
                for (Request.Write part : parts) {
                    boolean isPart =
                            switch (part) {
                                case Request.Create _, Request.Delete _, Request.SetData _ ->
                                        rejection(part, isBefore35) == null;
                                case Request.Check(var path, int _) -> path != null;
                                default -> false;
                            };
                    if (!isPart) {
                        yield Code.MARSHALLING_ERROR;
                    }
                }
                yield null;
            }
            case Request.MalformedWrite _ -> Code.MARSHALLING_ERROR;
            case Request.Check _, Request.Reconfig _ -> Code.UNIMPLEMENTED;
        };
    }

    private static boolean isUnknownBefore35(Request.Create create) {
        return create.op() == CreateOp.CONTAINER
                || create.op() == CreateOp.TTL
                || create.flags() > LAST_OLD_FLAGS;
    }

    /// Forwards a write that has no [#rejection].
    ///
    /// @param cxid returned with the transaction of the write
    /// @param identities all identities of the client
    /// @param isBefore35 see [#rejection]
    public static ObserverRequest write(
            long session, int cxid, Request.Write write, List<Id> identities, boolean isBefore35) {
        if (rejection(write, isBefore35) != null) {
            throw new IllegalArgumentException("a leader must not get " + write);
        }
        Request.Write plain = withoutCreate2(write);
        return request(
                session,
                cxid,
                RequestWriter.type(plain),
                identities,
                out -> RequestWriter.FORWARDING.write(out, plain));
    }

    /// Replaces create2, which ZooKeeper 3.4 lacks. It differs only in its reply, which the mirror
    /// builds itself.
    private static Request.Write withoutCreate2(Request.Write write) {
        return switch (write) {
            case Request.Create c when c.op() == CreateOp.CREATE2 ->
                    new Request.Create(
                            CreateOp.CREATE, c.path(), c.data(), c.acl(), c.flags(), c.ttl());
            case Request.Multi(List<Request.Write> parts) ->
                    new Request.Multi(parts.stream().map(ObserverRequest::withoutCreate2).toList());
            default -> write;
        };
    }
}
