package dev.ensemble.server.link;

import dev.ensemble.server.transport.Transport;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;

import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/// Compares [SharedSocket] with Netty's own way to write from another thread, which wakes the
/// channel's event loop. One operation sends 200 bytes over loopback and reads them at the other
/// end. Needs Linux. Run by `ensemble bench fast-paths`.
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class SharedSocketBenchmark {
    private static final int BYTES = 200;

    /// Runs until the JVM of the benchmark exits: the CPU time of a finished thread cannot be read.
    private final EventLoopGroup loop =
            new MultiThreadIoEventLoopGroup(
                    1, Thread.ofPlatform().daemon().factory(), Transport.USED.ioHandler());

    private final ByteBuf message = Unpooled.directBuffer(BYTES).writeZero(BYTES);
    private final byte[] received = new byte[BYTES];
    private final Channel channel;
    private final Socket peer;
    private final SharedSocket shared;

    public SharedSocketBenchmark() {
        try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            channel =
                    new Bootstrap()
                            .group(loop)
                            .channel(Transport.USED.socket())
                            .option(ChannelOption.TCP_NODELAY, true)
                            .handler(new ChannelInboundHandlerAdapter())
                            .connect(listener.getLocalSocketAddress())
                            .syncUninterruptibly()
                            .channel();
            peer = listener.accept();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        shared = Objects.requireNonNull(SharedSocket.of(channel), "this system has no epoll");
    }

    @Benchmark
    public int sendFastPath() throws IOException {
        shared.write(message.readerIndex(0));
        return peer.getInputStream().readNBytes(received, 0, BYTES);
    }

    @Benchmark
    public int sendNetty() throws IOException {
        var _ = channel.writeAndFlush(message.retainedSlice(0, BYTES), channel.voidPromise());
        return peer.getInputStream().readNBytes(received, 0, BYTES);
    }
}
