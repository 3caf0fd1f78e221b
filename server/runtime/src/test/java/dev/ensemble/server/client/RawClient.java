package dev.ensemble.server.client;

import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.wire.ClientCodec;
import dev.ensemble.server.wire.ClientCodec.ReplyHeader;
import dev.ensemble.server.wire.Handshake;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/// A client that sends exactly the bytes that a test gives it.
public final class RawClient implements AutoCloseable {
    private static final int READ_MILLIS = 30_000;

    /// Longer than the read timeout, so that [#isClosedByServer] does not mistake the expiry of a
    /// silent session for the close that a test expects.
    private static final int SESSION_MILLIS = 40_000;

    private final Socket socket;
    private final DataInputStream in;

    public RawClient(InetSocketAddress server) throws IOException {
        socket = new Socket(server.getAddress(), server.getPort());
        socket.setSoTimeout(READ_MILLIS);
        socket.setTcpNoDelay(true);
        in = new DataInputStream(socket.getInputStream());
    }

    public void send(String hex) throws IOException {
        send(HexFormat.of().parseHex(hex));
    }

    public void send(byte[] bytes) throws IOException {
        socket.getOutputStream().write(bytes);
    }

    /// Returns whether the server has sent anything that was not read yet.
    boolean hasInput() throws IOException {
        return in.available() > 0;
    }

    /// Shuts down the output and keeps reading.
    public void shutdownOutput() throws IOException {
        socket.shutdownOutput();
    }

    public void send(int xid, Request request) throws IOException {
        send(frame(xid, request));
    }

    public static byte[] frame(int xid, Request request) {
        ByteBuf out = Unpooled.buffer();
        ClientCodec.writeRequest(out, xid, request);
        return ByteBufUtil.getBytes(out);
    }

    public static byte[] frames(Request... requests) {
        ByteBuf out = Unpooled.buffer();
        for (int i = 0; i < requests.length; i++) {
            ClientCodec.writeRequest(out, i + 1, requests[i]);
        }
        return ByteBufUtil.getBytes(out);
    }

    /// Returns the next frame in hexadecimal, including its length prefix.
    public String receive() throws IOException {
        byte[] body = new byte[in.readInt()];
        in.readFully(body);
        return String.format("%08x", body.length) + HexFormat.of().formatHex(body);
    }

    public ByteBuf receiveBody() throws IOException {
        byte[] body = new byte[in.readInt()];
        in.readFully(body);
        return Unpooled.wrappedBuffer(body);
    }

    /// Returns the next frame, read in pieces.
    ///
    /// @param between runs before each piece
    byte[] receiveSlowly(int pieceBytes, Runnable between) throws IOException {
        byte[] body = new byte[in.readInt()];
        for (int at = 0; at < body.length; at += pieceBytes) {
            between.run();
            in.readFully(body, at, Math.min(pieceBytes, body.length - at));
        }
        return body;
    }

    public Handshake.ConnectResponse connect() throws IOException {
        return connect(0, new byte[16], SESSION_MILLIS);
    }

    public Handshake.ConnectResponse connect(long session, byte[] password, int timeoutMillis)
            throws IOException {
        sendConnect(0, session, password, timeoutMillis);
        return Handshake.readResponse(receiveBody());
    }

    public void sendConnect(long lastZxidSeen, long session, byte[] password, int timeoutMillis)
            throws IOException {
        ByteBuf out = Unpooled.buffer();
        var request =
                new Handshake.ConnectRequest(
                        lastZxidSeen, timeoutMillis, session, password, false, true);
        Handshake.write(out, request);
        send(ByteBufUtil.getBytes(out));
    }

    /// Returns the header of the next frame. The body is discarded.
    public ReplyHeader header() throws IOException {
        return ClientCodec.readReplyHeader(receiveBody());
    }

    public ReplyHeader ask(int xid, Request request) throws IOException {
        send(xid, request);
        return header();
    }

    /// Returns the reply in the next frame, which must answer `request` without an error.
    public Reply reply(Request request) throws IOException {
        ByteBuf body = receiveBody();
        ReplyHeader header = ClientCodec.readReplyHeader(body);
        if (header.err() != 0) {
            throw new IllegalStateException("error " + header.err() + " answers " + request);
        }
        return ClientCodec.readReply(request, body);
    }

    public ClientCodec.Event event() throws IOException {
        ByteBuf body = receiveBody();
        ReplyHeader header = ClientCodec.readReplyHeader(body);
        if (header.xid() != ClientCodec.EVENT_XID) {
            throw new IllegalStateException("no event but " + header);
        }
        return ClientCodec.readEvent(body);
    }

    /// Returns whether the server closes the connection without sending another byte.
    public boolean isClosedByServer() throws IOException {
        try {
            return in.read() < 0;
        } catch (EOFException | SocketException _) {
            return true;
        }
    }

    /// Returns everything that the server sends before it closes the connection.
    public String rest() throws IOException {
        return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
