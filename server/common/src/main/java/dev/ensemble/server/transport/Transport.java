package dev.ensemble.server.transport;

import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.ServerSocketChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.channel.unix.Errors;
import io.netty.util.concurrent.EventExecutor;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.util.concurrent.TimeUnit;

/// Netty's transport for connections to clients and members: epoll on Linux, which needs less CPU
/// time, and the JDK's NIO elsewhere.
///
/// All channels of one event loop must come from the same transport.
///
/// @param name used in the log
/// @param ioHandler creates the I/O handler of an event loop
public record Transport(
        String name,
        IoHandlerFactory ioHandler,
        Class<? extends ServerSocketChannel> serverSocket,
        Class<? extends SocketChannel> socket) {
    private static final Logger LOG = LoggerFactory.getLogger(Transport.class);

    /// The transport of this process.
    public static final Transport USED = choose();

    private static Transport choose() {
        if (Epoll.isAvailable()) {
            return new Transport(
                    "epoll",
                    EpollIoHandler.newFactory(),
                    EpollServerSocketChannel.class,
                    EpollSocketChannel.class);
        }
        LOG.atInfo()
                .addKeyValue("reason", rootCause(Epoll.unavailabilityCause()))
                .log("connections use NIO, since epoll is not available");
        return new Transport(
                "NIO",
                NioIoHandler.newFactory(),
                NioServerSocketChannel.class,
                NioSocketChannel.class);
    }

    private static String rootCause(Throwable failure) {
        Throwable cause = failure;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        return String.valueOf(cause.getMessage());
    }

    /// Lets the threads of a group sleep until they have work. By default, Netty wakes a thread
    /// that has no scheduled task once a second.
    public static <G extends EventLoopGroup> G sleepingWhileIdle(G group) {
        for (EventExecutor thread : group) {
            var _ = thread.scheduleWithFixedDelay(() -> {}, 1, 1, TimeUnit.HOURS);
        }
        return group;
    }

    /// Returns whether a connection attempt failed because nobody listens on the port.
    ///
    /// Epoll throws a [ConnectException] for other errors too, such as a lack of local ports.
    public static boolean isRefused(Throwable failure) {
        if (!(failure instanceof ConnectException) || failure instanceof ConnectTimeoutException) {
            return false;
        }
        return !Epoll.isAvailable()
                || String.valueOf(failure.getMessage())
                        .contains("(" + Errors.ERROR_ECONNREFUSED_NEGATIVE + ")");
    }

    /// Returns the system's reason for a failed call, without the function name and error number
    /// that epoll's messages begin with, as in `bind(..) failed with error(-98): Address already in
    /// use`.
    public static String reason(Throwable failure) {
        if (failure instanceof NoRouteToHostException) {
            return "no route to the host"; // Epoll gives no message.
        }
        String text = String.valueOf(failure.getMessage());
        int prefix = failure instanceof Errors.NativeIoException ? text.indexOf("): ") : -1;
        return prefix < 0 ? text : text.substring(prefix + "): ".length());
    }
}
