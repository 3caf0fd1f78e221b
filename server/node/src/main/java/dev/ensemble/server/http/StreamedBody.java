package dev.ensemble.server.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpChunkedInput;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.stream.ChunkedInput;
import io.netty.handler.stream.ChunkedWriteHandler;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.TimeUnit;

/// An HTTP body that one thread writes while the server's thread sends it. Up to [#MAX_CHUNKS]
/// chunks are buffered; when the buffer is full, the writer blocks.
///
/// Closing the connection marks the end of the body, so truncation must be detectable from the
/// content itself.
final class StreamedBody implements ChunkedInput<ByteBuf> {
    private static final Logger LOG = LoggerFactory.getLogger(StreamedBody.class);
    private static final int CHUNK_BYTES = 64 << 10;
    private static final int MAX_CHUNKS = 16;
    private static final int CLOSED_CHECK_MILLIS = 100;

    private final ArrayBlockingQueue<byte[]> chunks = new ArrayBlockingQueue<>(MAX_CHUNKS);
    private volatile boolean written;
    private volatile boolean closed;
    private volatile @Nullable IOException failure;
    private long sent;

    private StreamedBody() {}

    static void send(
            ChannelHandlerContext context,
            HttpServer.Response response,
            HttpServer.BodySource source) {
        var http =
                new DefaultHttpResponse(
                        HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(response.status()));
        http.headers()
                .set(HttpHeaderNames.CONTENT_TYPE, response.contentType())
                .set(HttpHeaderNames.CACHE_CONTROL, "no-store");
        HttpUtil.setKeepAlive(http, false);
        var body = new StreamedBody();
        var writer = new ChunkedWriteHandler();
        if (!context.channel().isActive()) {
            // The pipeline is gone, but the source must still run to release what it holds.
            body.closed = true;
            body.start(source, () -> {});
            return;
        }
        context.pipeline().addBefore(context.name(), null, writer);
        context.channel().closeFuture().addListener(_ -> body.closed = true);
        var _ = context.write(http);
        var sent = context.writeAndFlush(new HttpChunkedInput(body));
        var _ = sent.addListener(ChannelFutureListener.CLOSE);
        body.start(source, writer::resumeTransfer);
    }

    private void start(HttpServer.BodySource source, Runnable more) {
        Thread.ofPlatform().name("admin-stream").daemon().start(() -> run(source, more));
    }

    private void run(HttpServer.BodySource source, Runnable more) {
        try (var out = new BufferedOutputStream(new ChunkOutput(more), CHUNK_BYTES)) {
            source.writeTo(out);
            out.flush();
            written = true;
        } catch (IOException e) {
            if (!closed) {
                LOG.atError()
                        .setCause(e)
                        .log(
                                "an HTTP response could not be produced in full; its connection is"
                                        + " closed");
            }
            failure = e;
        } catch (RuntimeException | Error e) {
            failure = new IOException(e);
            throw e;
        } finally {
            more.run();
            source.ended(); // May close the server, so the rest of the body is sent first.
        }
    }

    private final class ChunkOutput extends OutputStream {
        private final Runnable onChunk;

        ChunkOutput(Runnable more) {
            this.onChunk = more;
        }

        @Override
        public void write(int b) throws IOException {
            write(new byte[] {(byte) b}, 0, 1);
        }

        @Override
        public void write(byte[] from, int offset, int length) throws IOException {
            for (int at = 0; at < length; at += CHUNK_BYTES) {
                int size = Math.min(CHUNK_BYTES, length - at);
                byte[] chunk = new byte[size];
                System.arraycopy(from, offset + at, chunk, 0, size);
                put(chunk);
            }
        }

        private void put(byte[] chunk) throws IOException {
            try {
                while (!closed) {
                    if (chunks.offer(chunk, CLOSED_CHECK_MILLIS, TimeUnit.MILLISECONDS)) {
                        onChunk.run();
                        return;
                    }
                }
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            }
            throw new IOException("the client has closed the connection");
        }
    }

    @Override
    public @Nullable ByteBuf readChunk(ByteBufAllocator allocator) throws IOException {
        byte[] chunk = chunks.poll();
        if (chunk != null) {
            sent += chunk.length;
            return Unpooled.wrappedBuffer(chunk);
        }
        IOException failed = failure;
        if (failed != null) {
            throw failed;
        }
        return null;
    }

    @Override
    @Deprecated
    @SuppressWarnings("InlineMeSuggester") // Netty still declares this method.
    public @Nullable ByteBuf readChunk(ChannelHandlerContext context) throws IOException {
        return readChunk(context.alloc());
    }

    @Override
    public boolean isEndOfInput() {
        return written && chunks.isEmpty();
    }

    @Override
    public void close() {
        closed = true;
    }

    @Override
    public long length() {
        return -1;
    }

    @Override
    public long progress() {
        return sent;
    }
}
