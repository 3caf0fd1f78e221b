package dev.ensemble.server.bench.load;

import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.wire.ClientCodec;
import dev.ensemble.server.wire.Handshake;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.util.List;

/// Sessions on plain sockets, without the thread and the buffers of a client, for benchmarks that
/// need very many.
public final class RawSessions {
    private RawSessions() {}

    /// Opens a session, or attaches an existing one to this socket.
    ///
    /// @param id 0 for a new session
    public static Handshake.ConnectResponse connect(
            Socket socket, long id, byte[] password, int timeoutMillis) throws IOException {
        ByteBuf request = Unpooled.buffer();
        Handshake.write(
                request, new Handshake.ConnectRequest(0, timeoutMillis, id, password, false, true));
        Handshake.ConnectResponse granted = Handshake.readResponse(exchange(socket, request));
        if (granted.timeoutMillis() == 0) {
            throw new IOException("session 0x" + Long.toHexString(id) + " has expired");
        }
        return granted;
    }

    /// Sends a request, and waits for its response.
    public static void call(Socket socket, Request request) throws IOException {
        ByteBuf frame = Unpooled.buffer();
        ClientCodec.writeRequest(frame, 1, request);
        var _ = exchange(socket, frame);
    }

    /// Sends all requests at once, and returns how many of their responses have this code.
    static int callAll(Socket socket, List<Request> requests, Code expected) throws IOException {
        ByteBuf frames = Unpooled.buffer();
        requests.forEach(request -> ClientCodec.writeRequest(frames, 1, request));
        frames.readBytes(socket.getOutputStream(), frames.readableBytes());
        // The buffer cannot read past these responses, since nothing else is pending.
        var in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
        int matches = 0;
        for (int i = 0; i < requests.size(); i++) {
            matches +=
                    ClientCodec.readReplyHeader(readFrame(in)).err() == expected.number() ? 1 : 0;
        }
        return matches;
    }

    private static ByteBuf exchange(Socket socket, ByteBuf frame) throws IOException {
        frame.readBytes(socket.getOutputStream(), frame.readableBytes());
        return readFrame(new DataInputStream(socket.getInputStream()));
    }

    private static ByteBuf readFrame(DataInputStream in) throws IOException {
        byte[] frame = new byte[in.readInt()];
        in.readFully(frame);
        return Unpooled.wrappedBuffer(frame);
    }
}
