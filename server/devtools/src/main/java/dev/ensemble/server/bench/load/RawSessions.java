package dev.ensemble.server.bench.load;

import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.testkit.RawConnection;
import dev.ensemble.server.wire.ClientCodec;
import dev.ensemble.server.wire.Handshake;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.List;

/// Sessions on a [RawConnection], for benchmarks that need very many or time single requests.
public final class RawSessions {
    private RawSessions() {}

    /// Opens a session, or attaches an existing one to this connection.
    ///
    /// @param id 0 for a new session
    public static Handshake.ConnectResponse connect(
            RawConnection connection, long id, byte[] password, int timeoutMillis)
            throws IOException {
        connection.send(RawConnection.handshake(0, timeoutMillis, id, password, true));
        Handshake.ConnectResponse granted =
                Handshake.readResponse(Unpooled.wrappedBuffer(connection.receiveFrame()));
        if (granted.timeoutMillis() == 0) {
            throw new IOException("session 0x" + Long.toHexString(id) + " has expired");
        }
        return granted;
    }

    /// Opens a new session.
    public static Handshake.ConnectResponse open(RawConnection connection, int timeoutMillis)
            throws IOException {
        return connect(connection, 0, new byte[16], timeoutMillis);
    }

    /// Sends a request, and waits for its response.
    public static void call(RawConnection connection, Request request) throws IOException {
        var _ = call(connection, 1, request);
    }

    static ClientCodec.ReplyHeader call(RawConnection connection, int xid, Request request)
            throws IOException {
        ByteBuf frame = Unpooled.buffer();
        ClientCodec.writeRequest(frame, xid, request);
        connection.send(ByteBufUtil.getBytes(frame));
        return header(connection.receiveFrame());
    }

    /// Sends all requests at once, and returns how many of their responses have this code.
    static int callAll(RawConnection connection, List<Request> requests, Code expected)
            throws IOException {
        ByteBuf frames = Unpooled.buffer();
        requests.forEach(request -> ClientCodec.writeRequest(frames, 1, request));
        connection.send(ByteBufUtil.getBytes(frames));
        // The buffer cannot read past these responses, since nothing else is pending.
        var in = new DataInputStream(new BufferedInputStream(connection.socket().getInputStream()));
        int matches = 0;
        for (int i = 0; i < requests.size(); i++) {
            matches += header(RawConnection.readFrame(in)).err() == expected.number() ? 1 : 0;
        }
        return matches;
    }

    private static ClientCodec.ReplyHeader header(byte[] frame) {
        return ClientCodec.readReplyHeader(Unpooled.wrappedBuffer(frame));
    }
}
