package dev.ensemble.server.shell.client;

import dev.ensemble.server.auth.login.LoginExchange;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.wire.ClientCodec;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

import org.jspecify.annotations.Nullable;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;

import javax.security.sasl.SaslException;

/// Carries SASL tokens on a client connection, between its handshake and its first request.
final class SessionLogin implements LoginExchange.Transport {
    private final Socket connection;
    private int lastXid;

    SessionLogin(Socket connection) {
        this.connection = connection;
    }

    @Override
    public byte @Nullable [] exchange(byte[] token) throws IOException {
        var request = new Request.Sasl(token);
        ByteBuf frame = Unpooled.buffer();
        lastXid++;
        ClientCodec.writeRequest(frame, lastXid, request);
        frame.readBytes(connection.getOutputStream(), frame.readableBytes());
        ByteBuf reply = Client.readFrame(new DataInputStream(connection.getInputStream()));
        ClientCodec.ReplyHeader header = ClientCodec.readReplyHeader(reply);
        if (header.xid() != lastXid) {
            throw new IOException("unexpected reply " + header.xid() + " during the SASL login");
        }
        if (header.err() != Code.OK.number()) {
            throw new SaslException("the server rejected it");
        }
        return ((Reply.SaslToken) ClientCodec.readReply(request, reply)).token();
    }
}
