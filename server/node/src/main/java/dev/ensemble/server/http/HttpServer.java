package dev.ensemble.server.http;

import dev.ensemble.server.tls.Tls;
import dev.ensemble.server.tls.TlsDetector;
import dev.ensemble.server.transport.Transport;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpChunkedInput;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.stream.ChunkedNioFile;
import io.netty.handler.stream.ChunkedWriteHandler;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.cert.X509Certificate;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

import javax.net.ssl.SSLPeerUnverifiedException;

/// A small HTTP server with its own thread, so that it responds even while the member is busy.
public final class HttpServer implements AutoCloseable {
    /// A request.
    ///
    /// @param path decoded, without the query
    /// @param headers by lowercase name; the first value wins if one is repeated
    /// @param isEncrypted whether the request came over HTTPS
    /// @param certificate the client's certificate over HTTPS; null if it presented none
    /// @param parameters of the query; the first value wins if one is repeated
    /// @param isConnected whether the caller is still waiting for the response; thread-safe
    public record Request(
            String method,
            String path,
            Map<String, String> headers,
            boolean isEncrypted,
            @Nullable X509Certificate certificate,
            InetSocketAddress remote,
            InetSocketAddress local,
            Map<String, String> parameters,
            byte[] body,
            BooleanSupplier isConnected) {
        /// @param name in lower case
        public @Nullable String header(String name) {
            return headers.get(name);
        }

        public @Nullable String authorization() {
            return header("authorization");
        }

        public boolean isGet() {
            return method.equals("GET");
        }

        /// Returns whether the caller is on this host.
        ///
        /// A connection to a host's own address comes from that address. No other host can spoof
        /// it, since the kernel drops such packets.
        public boolean isFromThisHost() {
            InetAddress from = remote.getAddress();
            return from.isLoopbackAddress() || from.equals(local.getAddress());
        }
    }

    /// A body of any length that is written while it is sent.
    public interface BodySource {
        /// Writes the body. Called on a dedicated thread; writing blocks while the client reads
        /// slowly.
        void writeTo(OutputStream out) throws IOException;

        /// Called once the body is written or the connection is closed.
        default void ended() {}
    }

    /// A response.
    ///
    /// @param headers in addition to those of every response
    /// @param file sent in place of the body and then deleted; null for none
    /// @param source writes the body while it is sent; null for none
    public record Response(
            int status,
            String contentType,
            String body,
            Map<String, String> headers,
            @Nullable Path file,
            @Nullable BodySource source,
            Runnable onSent) {
        /// Returns this response with an action that runs once `body` is sent or the connection is
        /// closed.
        public Response whenSent(Runnable action) {
            return new Response(status, contentType, body, headers, file, source, action);
        }

        public Response(int status, String contentType, String body) {
            this(status, contentType, body, Map.of(), null);
        }

        public Response(
                int status,
                String contentType,
                String body,
                Map<String, String> headers,
                @Nullable Path file) {
            this(status, contentType, body, headers, file, null, () -> {});
        }

        /// Returns a response with a streamed body. Truncation must be detectable from the content
        /// itself.
        public static Response stream(BodySource source) {
            return new Response(
                    200, "application/octet-stream", "", Map.of(), null, source, () -> {});
        }

        public static Response text(int status, String body) {
            return new Response(status, "text/plain; charset=utf-8", body + "\n");
        }

        /// @param body a record or a [JsonObject]
        public static Response json(int status, Object body) {
            Object value = body instanceof JsonObject object ? object.fields() : body;
            return new Response(status, "application/json", Json.indented(value) + "\n");
        }

        public static Response json(Record reply) {
            return json(200, reply);
        }

        public static Response json(String body) {
            return new Response(200, "application/json", body + "\n");
        }
    }

    /// Handles requests. Called on the server's thread, so slow work must complete asynchronously
    /// on another thread.
    public interface Handler {
        CompletionStage<Response> answer(Request request);
    }

    private static final Logger LOG = LoggerFactory.getLogger(HttpServer.class);
    private static final int MAX_LINE_BYTES = 4096;
    private static final int MAX_HEADER_BYTES = 8192;
    private static final int MAX_BODY_BYTES = 96 << 10; // 64 KiB of znode data in Base64.
    private static final int MAX_CONNECTIONS = 256;
    private static final int MAX_PER_ADDRESS = 64;

    private final MultiThreadIoEventLoopGroup group;
    private final Channel listener;
    private final @Nullable Tls tls;
    private final boolean acceptsPlaintext;

    /// Connections in the order of their last request, the longest idle one first. Used by the
    /// server's thread only.
    private final LinkedHashMap<Channel, Exchange> connections = new LinkedHashMap<>();

    /// Starts a server without HTTPS.
    ///
    /// @param name of the server's thread
    public HttpServer(String name, InetSocketAddress address, int idleMillis, Handler handler)
            throws IOException {
        this(name, address, idleMillis, handler, null, true);
    }

    /// @param name of the server's thread
    /// @param tls null if the port does not serve HTTPS
    /// @param plain whether the port serves HTTP
    public HttpServer(
            String name,
            InetSocketAddress address,
            int idleMillis,
            Handler handler,
            @Nullable Tls tls,
            boolean plain)
            throws IOException {
        this.tls = tls;
        this.acceptsPlaintext = plain;
        group =
                Transport.sleepingWhileIdle(
                        new MultiThreadIoEventLoopGroup(
                                1,
                                Thread.ofPlatform().name(name).daemon().factory(),
                                NioIoHandler.newFactory()));
        var bound =
                new ServerBootstrap()
                        .group(group)
                        .channel(NioServerSocketChannel.class)
                        .childHandler(
                                new ChannelInitializer<Channel>() {
                                    @Override
                                    protected void initChannel(Channel channel) {
                                        accept(channel, idleMillis, handler);
                                    }
                                })
                        .bind(address)
                        .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            var _ = group.shutdownGracefully(0, 0, TimeUnit.SECONDS);
            throw new IOException(
                    "cannot listen on " + address + ": " + bound.cause().getMessage(),
                    bound.cause());
        }
        listener = bound.channel();
        // Netty may shut down a group without closing its connections, which would then never get a
        // response.
        listener.closeFuture()
                .addListener(_ -> {
                    for (Channel each : List.copyOf(connections.keySet())) {
                        var _ = each.close();
                    }
                });
    }

    public int port() {
        return ((InetSocketAddress) listener.localAddress()).getPort();
    }

    @Override
    public void close() {
        listener.close().awaitUninterruptibly();
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }

    private void accept(Channel channel, int idleMillis, Handler handler) {
        if (!makeRoom(channel)) {
            var _ = channel.close();
            return;
        }
        var exchange = new Exchange(handler, each -> connections.putLast(channel, each));
        connections.put(channel, exchange);
        channel.closeFuture().addListener(_ -> connections.remove(channel));
        if (tls != null) {
            ChannelHandler security =
                    acceptsPlaintext ? new TlsDetector(tls) : tls.accepting(channel);
            if (security == null) {
                var _ = channel.close();
                return;
            }
            channel.pipeline().addLast(security);
        }
        channel.pipeline()
                .addLast(new IdleStateHandler(0, 0, idleMillis, TimeUnit.MILLISECONDS))
                .addLast(new HttpServerCodec(MAX_LINE_BYTES, MAX_HEADER_BYTES, 8192))
                .addLast(new HttpObjectAggregator(MAX_BODY_BYTES))
                .addLast(exchange);
    }

    /// Makes room for a new connection by closing the one that has been idle longest, so that idle
    /// connections cannot keep health checks out. An address with too many connections loses one of
    /// its own.
    ///
    /// @return false if every connection is waiting for a response
    private boolean makeRoom(Channel fresh) {
        InetAddress from = address(fresh);
        long alike =
                connections.keySet().stream().filter(each -> from.equals(address(each))).count();
        boolean greedy = alike >= MAX_PER_ADDRESS && !from.isLoopbackAddress();
        if (!greedy && connections.size() < MAX_CONNECTIONS) {
            return true;
        }
        for (Map.Entry<Channel, Exchange> each : connections.entrySet()) {
            if (!each.getValue().busy && (!greedy || from.equals(address(each.getKey())))) {
                Channel idle = each.getKey();
                connections.remove(idle);
                var _ = idle.close();
                return true;
            }
        }
        return false;
    }

    private static InetAddress address(Channel channel) {
        return channel.remoteAddress() instanceof InetSocketAddress remote
                ? remote.getAddress()
                : InetAddress.getLoopbackAddress(); // The connection is closed already.
    }

    private static final class Exchange extends SimpleChannelInboundHandler<FullHttpRequest> {
        private final Handler handler;
        private final Consumer<Exchange> onRequest;
        private boolean busy;

        /// @param asked called for each request
        Exchange(Handler handler, Consumer<Exchange> asked) {
            super(FullHttpRequest.class);
            this.handler = handler;
            this.onRequest = asked;
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, FullHttpRequest request) {
            if (!request.decoderResult().isSuccess()) {
                write(context, false, Response.text(400, "bad request"), false);
                return;
            }
            boolean keepAlive = HttpUtil.isKeepAlive(request) && !busy;
            boolean head = request.method().equals(HttpMethod.HEAD);
            busy = true;
            onRequest.accept(this);
            handler.answer(toRequest(context, request))
                    .whenCompleteAsync(
                            (response, failure) -> {
                                busy = false;
                                if (failure == null) {
                                    write(context, keepAlive, response, head);
                                } else {
                                    LOG.atError()
                                            .setCause(failure)
                                            .log("internal error: an HTTP request failed");
                                    Response sorry = Response.text(500, "internal error");
                                    write(context, false, sorry, head);
                                }
                            },
                            context.executor());
        }

        private static Request toRequest(ChannelHandlerContext context, FullHttpRequest request) {
            var query = new QueryStringDecoder(request.uri());
            var parameters = new HashMap<String, String>();
            query.parameters().forEach((key, values) -> parameters.put(key, values.getFirst()));
            var headers = new HashMap<String, String>();
            for (Map.Entry<String, String> header : request.headers()) {
                headers.putIfAbsent(header.getKey().toLowerCase(Locale.ROOT), header.getValue());
            }
            SslHandler tls = context.pipeline().get(SslHandler.class);
            String path = query.path();
            String method =
                    request.method().equals(HttpMethod.HEAD) ? "GET" : request.method().name();
            return new Request(
                    method,
                    path,
                    Map.copyOf(headers),
                    tls != null,
                    certificate(tls),
                    (InetSocketAddress) context.channel().remoteAddress(),
                    (InetSocketAddress) context.channel().localAddress(),
                    Map.copyOf(parameters),
                    ByteBufUtil.getBytes(request.content()),
                    context.channel()::isActive);
        }

        private static @Nullable X509Certificate certificate(@Nullable SslHandler tls) {
            try {
                return tls != null
                                && tls.engine().getSession().getPeerCertificates()[0]
                                        instanceof X509Certificate own
                        ? own
                        : null;
            } catch (SSLPeerUnverifiedException _) {
                return null; // The client has presented no certificate.
            }
        }

        private static void write(
                ChannelHandlerContext context, boolean keepAlive, Response response, boolean head) {
            BodySource source = response.source();
            if (source != null) {
                StreamedBody.send(context, response, source);
                return;
            }
            Path file = response.file();
            if (file != null) {
                send(context, response, file, head);
                return;
            }
            byte[] body = response.body().getBytes(StandardCharsets.UTF_8);
            var http =
                    new DefaultFullHttpResponse(
                            HttpVersion.HTTP_1_1,
                            HttpResponseStatus.valueOf(response.status()),
                            head ? Unpooled.EMPTY_BUFFER : Unpooled.wrappedBuffer(body));
            http.headers()
                    .set(HttpHeaderNames.CONTENT_TYPE, response.contentType())
                    .set(HttpHeaderNames.CONTENT_LENGTH, body.length)
                    .set("x-content-type-options", "nosniff")
                    .set(HttpHeaderNames.CACHE_CONTROL, "no-store");
            response.headers().forEach((name, value) -> http.headers().set(name, value));
            HttpUtil.setKeepAlive(http, keepAlive);
            var written = context.writeAndFlush(http).addListener(_ -> response.onSent().run());
            if (!keepAlive) {
                var _ = written.addListener(ChannelFutureListener.CLOSE);
            }
        }

        /// Sends a file in chunks, as fast as the client reads, and closes the connection after it.
        private static void send(
                ChannelHandlerContext context, Response response, Path file, boolean head) {
            try {
                if (!context.channel().isActive()) {
                    Files.deleteIfExists(file); // The client has already disconnected.
                    return;
                }
                var http =
                        new DefaultHttpResponse(
                                HttpVersion.HTTP_1_1,
                                HttpResponseStatus.valueOf(response.status()));
                http.headers()
                        .set(HttpHeaderNames.CONTENT_TYPE, response.contentType())
                        .set(HttpHeaderNames.CONTENT_LENGTH, Files.size(file))
                        .set(HttpHeaderNames.CACHE_CONTROL, "no-store");
                response.headers().forEach((name, value) -> http.headers().set(name, value));
                HttpUtil.setKeepAlive(http, false);
                var pieces = new ChunkedNioFile(FileChannel.open(file, StandardOpenOption.READ));
                // An open file stays readable after its deletion.
                Files.delete(file);
                context.pipeline().addBefore(context.name(), null, new ChunkedWriteHandler());
                var _ = context.write(http);
                if (head) {
                    pieces.close();
                }
                var written =
                        context.writeAndFlush(
                                head
                                        ? LastHttpContent.EMPTY_LAST_CONTENT
                                        : new HttpChunkedInput(pieces));
                var _ = written.addListener(ChannelFutureListener.CLOSE);
            } catch (Exception e) {
                LOG.atError().setCause(e).log("a file could not be sent over HTTP");
                var _ = context.close();
            }
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) {
            if (event instanceof IdleStateEvent && !busy) {
                var _ = context.close();
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            LOG.atDebug().setCause(cause).log("an HTTP connection was closed");
            var _ = context.close();
        }
    }
}
