package dev.ensemble.server.link;

import dev.ensemble.server.transport.Transport;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// Dials one member while there is no link to it: immediately after a link is closed, unless the
/// other process has exited, and then with increasing backoff.
///
/// Host names are resolved for every dial, since pods change their addresses, and in the
/// background, since a resolver may take seconds. Owned by the link thread.
final class PeerDialer {
    private static final Logger LOG = LoggerFactory.getLogger(PeerDialer.class);

    /// A link that is closed sooner than this counts as a failed dial.
    private static final long MIN_LINK_NANOS = TimeUnit.SECONDS.toNanos(1);

    /// Delay before dialing a member whose process has exited. No process starts faster, and an
    /// election may need the link thread meanwhile.
    private static final int PROCESS_START_MILLIS = 250;

    private final int myid;
    private final EventLoop loop;
    private final Bootstrap bootstrap;
    private final Links.Timing timing;
    private final BooleanSupplier isLinked;
    private final Consumer<String> onFailure;

    private Links.@Nullable Address address;
    private @Nullable Channel connecting;
    private @Nullable Future<?> nextDial;
    private int attempts;

    /// Index of the address to dial next. It advances after each failure.
    private int addressIndex;

    private long linkedNanos;

    /// Number of the current dial. Results of earlier ones are ignored.
    private int dialNumber;

    private boolean isDialing;
    private boolean stopped;

    /// @param onFailure receives the reason for each failure
    PeerDialer(
            int myid,
            EventLoop loop,
            Bootstrap bootstrap,
            Links.Timing timing,
            BooleanSupplier isLinked,
            Consumer<String> onFailure) {
        this.onFailure = onFailure;
        this.myid = myid;
        this.loop = loop;
        this.bootstrap = bootstrap;
        this.timing = timing;
        this.isLinked = isLinked;
    }

    /// Sets the current address of the member, and dials it if it has changed.
    void setAddress(Links.Address changed) {
        if (!changed.equals(address)) {
            address = changed;
            attempts = 0;
            dialIn(0);
        }
    }

    void stop() {
        stopped = true;
        cancelDial();
    }

    /// A link is up, on the dialed connection or on another one.
    void linkUp(Channel link) {
        linkedNanos = System.nanoTime();
        if (link.equals(connecting)) {
            connecting = null;
        }
        cancelDial();
    }

    /// Called when the link is closed. After a short-lived link the next dial backs off as after a
    /// failure: otherwise a fault that closes every link immediately would keep both members busy
    /// dialing.
    ///
    /// @param hasProcessEnded whether the other process has exited
    void linkDown(boolean hasProcessEnded) {
        if (System.nanoTime() - linkedNanos < MIN_LINK_NANOS) {
            dialLater();
            return;
        }
        attempts = 0;
        dialIn(hasProcessEnded ? PROCESS_START_MILLIS : 0);
    }

    /// A dialed connection was closed before it became the link.
    void connectionFailed(Channel channel) {
        if (channel.equals(connecting)) {
            dialLater();
        }
    }

    private void cancelDial() {
        dialNumber++;
        isDialing = false;
        if (nextDial != null) {
            nextDial.cancel(false);
        }
        Channel open = connecting;
        connecting = null;
        if (open != null) {
            var _ = open.close();
        }
    }

    private void dialLater() {
        connecting = null;
        isDialing = false;
        attempts++;
        addressIndex++;
        long ceiling =
                Math.min(
                        timing.maxRedialMillis(),
                        (long) timing.redialMillis() << Math.min(attempts - 1, 16));
        dialIn(ceiling / 2 + ThreadLocalRandom.current().nextLong(ceiling / 2 + 1));
    }

    private void dialIn(long millis) {
        if (nextDial != null) {
            nextDial.cancel(false);
        }
        nextDial = loop.schedule(this::dial, millis, TimeUnit.MILLISECONDS);
    }

    private void dial() {
        Links.Address target = address;
        if (stopped || isDialing || target == null || isLinked.getAsBoolean()) {
            return;
        }
        isDialing = true;
        int number = ++dialNumber;
        List<Links.Address> all = target.all();
        Links.Address next = all.get(Math.floorMod(addressIndex, all.size()));
        resolveInBackground(next, attempts / all.size(), number);
    }

    /// @param round number of times that all addresses have been tried
    private void resolveInBackground(Links.Address target, int round, int number) {
        Thread.ofVirtual()
                .name("resolve-" + target.host())
                .start(() -> resolve(target, round, number));
    }

    private void resolve(Links.Address target, int round, int number) {
        InetAddress[] all;
        try {
            all = InetAddress.getAllByName(target.host());
        } catch (UnknownHostException _) {
            all = new InetAddress[0];
        }
        InetAddress[] found = all;
        try {
            loop.execute(() -> connect(target, found, round, number));
        } catch (RejectedExecutionException _) {
            // The links have been closed meanwhile.
        }
    }

    private void connect(Links.Address target, InetAddress[] all, int round, int number) {
        if (number != dialNumber || stopped || isLinked.getAsBoolean()) {
            return;
        }
        if (all.length == 0) {
            LOG.atDebug().addKeyValue("peer", myid).log("no address for {}", target.host());
            onFailure.accept("there is no address for " + target.host());
            dialLater();
            return;
        }
        InetAddress one = all[round % all.length];
        ChannelFuture connected = bootstrap.connect(new InetSocketAddress(one, target.port()));
        connecting = connected.channel();
        if (connected.isDone()) {
            connectEnded(target, connected); // A channel without a socket has no event loop.
        } else {
            var _ = connected.addListener(_ -> connectEnded(target, connected));
        }
    }

    private void connectEnded(Links.Address target, ChannelFuture connected) {
        if (!connected.isSuccess() && !connected.isCancelled() && !isLinked.getAsBoolean()) {
            onFailure.accept(reason(target, connected.cause()));
            connectionFailed(connected.channel());
        }
    }

    private static String reason(Links.Address target, Throwable cause) {
        String text =
                cause instanceof ConnectTimeoutException
                        ? "no response"
                        : Transport.isRefused(cause)
                                ? "connection refused"
                                : Transport.reason(cause);
        return target.host() + ":" + target.port() + ": " + text;
    }
}
