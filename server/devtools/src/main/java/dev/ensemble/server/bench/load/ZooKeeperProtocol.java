package dev.ensemble.server.bench.load;

import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.wire.ClientCodec;
import dev.ensemble.server.wire.Handshake;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;

/// `getData` and `setData` in one session.
final class ZooKeeperProtocol implements LoadProtocol {
    private static final int MAX_FRAME_BYTES = 4 << 20;

    /// Tokens of the pending requests, in a ring that begins at `answered`.
    private final long[] tokens;

    private long sent;
    private long answered;
    private boolean hasSession;

    ZooKeeperProtocol(int maxPending) {
        tokens = new long[maxPending];
    }

    /// Returns a handler that passes on each frame of a server without its length.
    static ChannelHandler newFrameDecoder() {
        return new LengthFieldBasedFrameDecoder(MAX_FRAME_BYTES, 0, 4, 0, 4);
    }

    @Override
    public ChannelHandler frameDecoder() {
        return newFrameDecoder();
    }

    @Override
    public void open(ByteBuf out) {
        Handshake.write(
                out,
                new Handshake.ConnectRequest(
                        0, LoadGenerator.SESSION_TIMEOUT_MILLIS, 0, new byte[16], false, true));
    }

    @Override
    public void get(ByteBuf out, String path, long token) {
        write(out, new Request.GetData(path, false), token);
    }

    @Override
    public void set(ByteBuf out, String path, byte[] data, long token) {
        write(out, new Request.SetData(path, data, -1), token);
    }

    private void write(ByteBuf out, Request request, long token) {
        tokens[(int) (sent++ % tokens.length)] = token;
        ClientCodec.writeRequest(out, (int) sent & Integer.MAX_VALUE, request);
    }

    @Override
    public void read(ByteBuf frame, Listener listener) {
        if (hasSession) {
            listener.answered(
                    tokens[(int) (answered++ % tokens.length)],
                    ClientCodec.readReplyHeader(frame).err() == Code.OK.number());
        } else {
            hasSession = Handshake.readResponse(frame).timeoutMillis() > 0;
            listener.opened(hasSession);
        }
    }
}
