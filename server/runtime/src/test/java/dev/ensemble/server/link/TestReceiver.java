package dev.ensemble.server.link;

import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.liveness.StartCounters;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.Consumer;

/// Passes the events of links to a test, and fails on any failure of theirs.
public final class TestReceiver implements Links.Receiver {
    private final Consumer<Event> events;

    public TestReceiver(Consumer<Event> events) {
        this.events = events;
    }

    /// Returns options for links on a free loopback port.
    public static Links.Options options(int maxFrameBytes) {
        return new Links.Options(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                maxFrameBytes,
                64 << 20,
                Links.Timing.DEFAULT,
                null,
                StartCounters.NONE);
    }

    @Override
    public long turns() {
        return 1;
    }

    @Override
    public boolean take(List<Event> batch) {
        batch.forEach(events);
        return true;
    }

    @Override
    public void requestFailed(String kind, Throwable cause) {
        throw new AssertionError(kind, cause);
    }

    @Override
    public void failed(Throwable cause) {
        throw new AssertionError(cause);
    }
}
