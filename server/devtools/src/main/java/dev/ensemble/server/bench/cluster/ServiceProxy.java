package dev.ensemble.server.bench.cluster;

import dev.ensemble.server.testkit.Relay;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;

/// One address for all members, like a Kubernetes Service: each new connection goes to a ready
/// member and stays there.
public final class ServiceProxy implements Closeable {
    private static final long PROBE_NANOS = 100_000_000;

    private final EnsembleCluster members;
    private final Relay relay;
    private volatile boolean isClosed;
    private volatile List<Integer> ready = List.of();

    public ServiceProxy(EnsembleCluster members) throws IOException {
        this.members = members;
        relay = new Relay(_ -> route());
        Thread.ofVirtual().start(this::probe);
    }

    public String address() {
        return "127.0.0.1:" + relay.port();
    }

    /// Returns the members that get new connections.
    public List<Integer> ready() {
        return ready;
    }

    private void probe() {
        while (!isClosed) {
            ready = members.ids().stream().filter(members::isReady).toList();
            LockSupport.parkNanos(PROBE_NANOS);
        }
    }

    private Relay.Route route() throws IOException {
        List<Integer> choice = ready;
        if (choice.isEmpty()) {
            throw new IOException("no member is ready");
        }
        int id = choice.get(ThreadLocalRandom.current().nextInt(choice.size()));
        return Relay.to(members.clientPort(id), Relay.Line.DIRECT, Relay.Line.DIRECT);
    }

    @Override
    public void close() {
        isClosed = true;
        relay.close();
    }
}
