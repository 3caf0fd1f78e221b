package dev.ensemble.server.client;

import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.testkit.RawConnection;
import dev.ensemble.server.wire.ClientCodec;
import dev.ensemble.server.wire.ClientCodec.ReplyHeader;
import dev.ensemble.server.wire.Handshake;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.HexFormat;

/// A [RawConnection] that encodes requests and decodes replies with the server's codec.
public final class RawClient extends RawConnection {
    private static final int READ_MILLIS = 30_000;

    /// Longer than the read timeout, so that [#isClosedByServer] does not mistake the expiry of a
    /// silent session for the close that a test expects.
    private static final int SESSION_MILLIS = 40_000;

    public RawClient(InetSocketAddress server) throws IOException {
        super(server, READ_MILLIS);
    }

    public void send(String hex) throws IOException {
        send(HexFormat.of().parseHex(hex));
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
        return HexFormat.of().formatHex(framed(receiveFrame()));
    }

    public ByteBuf receiveBody() throws IOException {
        return Unpooled.wrappedBuffer(receiveFrame());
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
        send(handshake(lastZxidSeen, timeoutMillis, session, password, true));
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
}
