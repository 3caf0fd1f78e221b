package dev.ensemble.server.zookeeper.quorum;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Request.CreateOp;
import dev.ensemble.server.zookeeper.files.JuteWriter;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// A message that an observer sends to its leader on behalf of a client (`Learner.request` in
/// ZooKeeper).
///
/// A write is encoded anew, never copied from the client: a leader trusts its observers, and a
/// truncated request or an unknown opcode stops it.
public final class ObserverRequest {
    private static final int CREATE = 1;
    private static final int DELETE = 2;
    private static final int SET_DATA = 5;
    private static final int SET_ACL = 7;
    private static final int SYNC = 9;
    private static final int CHECK = 13;
    private static final int MULTI = 14;
    private static final int CREATE_SESSION = -10;
    private static final int CLOSE_SESSION = -11;

    /// The highest flags of a create before ZooKeeper 3.5: persistent, ephemeral, and both with a
    /// sequence number.
    private static final int LAST_OLD_FLAGS = 3;

    private static final long NO_ZXID = -1;
    private static final int MULTI_END = -1;

    private final QuorumPacket packet;

    private ObserverRequest(QuorumPacket packet) {
        this.packet = packet;
    }

    QuorumPacket packet() {
        return packet;
    }

    /// {@return the cxid of a write or a sync}
    public int cxid() {
        return ByteBuffer.wrap(Objects.requireNonNull(packet.data())).getInt(Long.BYTES);
    }

    /// {@return the content in hexadecimal digits, for tests}
    @Override
    public String toString() {
        byte[] data = packet.data();
        return packet.type() + ":" + (data == null ? "" : HexFormat.of().formatHex(data));
    }

    /// Fills the body of a message.
    private interface Body {
        void write(DataOutputStream out) throws IOException;
    }

    private static byte[] bytes(Body body) {
        var bytes = new ByteArrayOutputStream();
        try (var out = new DataOutputStream(bytes)) {
            body.write(out);
        } catch (IOException e) {
            throw new UncheckedIOException(e); // A byte array takes everything.
        }
        return bytes.toByteArray();
    }

    private static ObserverRequest request(
            long session, int cxid, int opcode, List<Id> identities, Body body) {
        byte[] data =
                bytes(out -> {
                    out.writeLong(session);
                    out.writeInt(cxid);
                    out.writeInt(opcode);
                    body.write(out);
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

    /// Gives a session to this observer if it exists. The leader answers at once, after everything
    /// that it has sent before.
    public static ObserverRequest revalidate(long session, int timeoutMillis) {
        return new ObserverRequest(
                new QuorumPacket(
                        QuorumPacket.REVALIDATE,
                        NO_ZXID,
                        bytes(out -> {
                            out.writeLong(session);
                            out.writeInt(timeoutMillis);
                        })));
    }

    /// Asks for an answer that follows everything proposed by now.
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
                        bytes(out -> {
                            for (Map.Entry<Long, Integer> each : timeouts.entrySet()) {
                                out.writeLong(each.getKey());
                                out.writeInt(each.getValue());
                            }
                        })));
    }

    /// {@return why a leader must not get this request; null if it may}
    ///
    /// @param isBefore35 whether the ensemble runs ZooKeeper 3.4
    public static @Nullable Code refusal(Request.Write write, boolean isBefore35) {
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
                                        refusal(part, isBefore35) == null;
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

    /// Forwards a write that has no [#refusal].
    ///
    /// @param cxid returned with the transaction of the write
    /// @param identities all identities of the client
    /// @param isBefore35 see [#refusal]
    public static ObserverRequest write(
            long session, int cxid, Request.Write write, List<Id> identities, boolean isBefore35) {
        return request(
                session,
                cxid,
                opcode(write, isBefore35),
                identities,
                out -> writeBody(out, write, isBefore35));
    }

    private static int opcode(Request.Write write, boolean isBefore35) {
        return switch (write) {
            // create2 differs only in its reply, which is made here.
            case Request.Create create ->
                    isBefore35 || create.op() == CreateOp.CREATE2 ? CREATE : create.op().opcode();
            case Request.Delete _ -> DELETE;
            case Request.SetData _ -> SET_DATA;
            case Request.SetAcl _ -> SET_ACL;
            case Request.Check _ -> CHECK;
            case Request.Multi _ -> MULTI;
            case Request.CloseSession _ -> CLOSE_SESSION;
            case Request.Reconfig _, Request.MalformedWrite _ -> throw notForwarded(write);
        };
    }

    private static void writeBody(DataOutputStream out, Request.Write write, boolean isBefore35)
            throws IOException {
        switch (write) {
            case Request.Create create -> {
                JuteWriter.writeText(out, required(create.path()));
                JuteWriter.writeBuffer(out, create.data());
                JuteWriter.writeAcl(out, required(create.acl()));
                out.writeInt(create.flags());
                if (create.op() == CreateOp.TTL) {
                    out.writeLong(create.ttl());
                }
            }
            case Request.Delete(var path, int version) -> writeVersioned(out, path, version);
            case Request.SetData(var path, byte[] data, int version) -> {
                JuteWriter.writeText(out, required(path));
                JuteWriter.writeBuffer(out, data);
                out.writeInt(version);
            }
            case Request.SetAcl(var path, List<Acl> acl, int version) -> {
                JuteWriter.writeText(out, required(path));
                JuteWriter.writeAcl(out, required(acl));
                out.writeInt(version);
            }
            case Request.Check(var path, int version) -> writeVersioned(out, path, version);
            case Request.Multi(List<Request.Write> parts) -> {
                for (Request.Write part : parts) {
                    writePartHeader(out, opcode(part, isBefore35), false);
                    writeBody(out, part, isBefore35);
                }
                writePartHeader(out, MULTI_END, true);
            }
            case Request.CloseSession _ -> {}
            case Request.Reconfig _, Request.MalformedWrite _ -> throw notForwarded(write);
        }
    }

    private static void writeVersioned(DataOutputStream out, @Nullable String path, int version)
            throws IOException {
        JuteWriter.writeText(out, required(path));
        out.writeInt(version);
    }

    private static void writePartHeader(DataOutputStream out, int opcode, boolean isEnd)
            throws IOException {
        out.writeInt(opcode);
        out.writeBoolean(isEnd);
        out.writeInt(MULTI_END); // Error code, for responses only.
    }

    private static <T> T required(@Nullable T value) {
        return Objects.requireNonNull(value);
    }

    private static IllegalArgumentException notForwarded(Request.Write write) {
        return new IllegalArgumentException("a leader must not get " + write);
    }
}
