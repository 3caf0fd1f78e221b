package dev.ensemble.server.wire;

import dev.ensemble.server.model.Session;

import io.netty.buffer.ByteBuf;

/// The first frame in each direction: connect request and response. They have no header.
public final class Handshake {
    private Handshake() {}

    /// @param timeoutMillis requested session timeout
    /// @param session 0 for a new session
    /// @param password empty if the client sent null
    /// @param hasReadOnly whether the client sends the read-only flag and expects it in the
    ///   response. Clients up to ZooKeeper 3.3 do neither
    public record ConnectRequest(
            long lastZxidSeen,
            int timeoutMillis,
            long session,
            byte[] password,
            boolean readOnly,
            boolean hasReadOnly) {}

    /// @param timeoutMillis negotiated session timeout; 0, like `session`, if the session is
    ///   rejected
    /// @param password 16 bytes
    public record ConnectResponse(
            int timeoutMillis, long session, byte[] password, boolean readOnly) {
        /// Unknown session or wrong password.
        public static final ConnectResponse REJECTED =
                new ConnectResponse(0, 0, new byte[Session.PASSWORD_BYTES], false);
    }

    /// @param in the frame without its length prefix
    /// @throws MalformedException if it is invalid
    public static ConnectRequest readRequest(ByteBuf in) {
        Jute.readInt(in); // The protocol version, which ZooKeeper ignores.
        long lastZxidSeen = Jute.readLong(in);
        int timeoutMillis = Jute.readInt(in);
        long session = Jute.readLong(in);
        byte[] password = Jute.readBuffer(in);
        boolean hasReadOnly = in.isReadable();
        return new ConnectRequest(
                lastZxidSeen,
                timeoutMillis,
                session,
                password == null ? new byte[0] : password,
                hasReadOnly && Jute.readBoolean(in),
                hasReadOnly);
    }

    /// Writes a frame with its length prefix.
    public static void write(ByteBuf out, ConnectRequest request) {
        int start = ClientCodec.begin(out);
        out.writeInt(0);
        out.writeLong(request.lastZxidSeen());
        out.writeInt(request.timeoutMillis());
        out.writeLong(request.session());
        Jute.writeBuffer(out, request.password());
        if (request.hasReadOnly()) {
            out.writeBoolean(request.readOnly());
        }
        ClientCodec.end(out, start);
    }

    /// @param in the frame without its length prefix
    /// @throws MalformedException if it is invalid
    public static ConnectResponse readResponse(ByteBuf in) {
        Jute.readInt(in);
        int timeoutMillis = Jute.readInt(in);
        long session = Jute.readLong(in);
        byte[] password = Jute.readBuffer(in);
        return new ConnectResponse(
                timeoutMillis,
                session,
                password == null ? new byte[0] : password,
                in.isReadable() && Jute.readBoolean(in));
    }

    /// Writes a frame with its length prefix.
    ///
    /// @param hasReadOnly whether the request had the read-only flag
    public static void write(ByteBuf out, ConnectResponse response, boolean hasReadOnly) {
        int start = ClientCodec.begin(out);
        out.writeInt(0);
        out.writeInt(response.timeoutMillis());
        out.writeLong(response.session());
        Jute.writeBuffer(out, response.password());
        if (hasReadOnly) {
            out.writeBoolean(response.readOnly());
        }
        ClientCodec.end(out, start);
    }
}
