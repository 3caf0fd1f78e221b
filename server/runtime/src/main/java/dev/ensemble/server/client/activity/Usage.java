package dev.ensemble.server.client.activity;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.TimeUnit;

/// The counters of one client in one interval. Written by its I/O thread until
/// [LoopActivity#takeInterval] passes it on.
public final class Usage {
    final ClientId client;
    long reads;
    long writes;
    long errors;
    long events;
    long bytesIn;
    long bytesOut;
    long heldNanos;
    long slowRequests;
    @Nullable SlowRequest slowest;

    Usage(ClientId client) {
        this.client = client;
    }

    public ClientId client() {
        return client;
    }

    public Traffic traffic() {
        return new Traffic(
                reads,
                writes,
                errors,
                events,
                bytesIn,
                bytesOut,
                TimeUnit.NANOSECONDS.toMillis(heldNanos),
                0,
                0);
    }

    public @Nullable SlowRequest slowest() {
        return slowest == null ? null : slowest.withCount(slowRequests);
    }
}
