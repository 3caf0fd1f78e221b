package dev.ensemble.server.diagnosis;

import dev.ensemble.server.client.activity.ClientId;
import dev.ensemble.server.client.activity.LoopActivity;
import dev.ensemble.server.client.activity.Operation;
import dev.ensemble.server.client.activity.RequestSampler;
import dev.ensemble.server.client.activity.SlowRequest;
import dev.ensemble.server.client.activity.Usage;

import java.util.Comparator;
import java.util.concurrent.TimeUnit;

/// The load on this member in one period of time, in bounded memory.
final class LoadPeriod {
    private record ClientPath(ClientId client, Operation operation) {
        ClientPath group() {
            Operation larger = PathPatterns.group(operation);
            return new ClientPath(
                    larger.equals(PathPatterns.OTHERS) ? ClientId.OTHERS : client, larger);
        }
    }

    final long startNanos;
    long endNanos;
    private final Tally<ClientId> clients;
    private final Tally<Operation> paths;
    private final Tally<ClientPath> clientPaths;
    private final FirstRows<SlowRequest> slow;
    private long slowCount;

    LoadPeriod(long startNanos, int rows) {
        this.startNanos = startNanos;
        this.endNanos = startNanos;
        this.clients = new Tally<>(rows, ClientId::group);
        this.paths = new Tally<>(rows, PathPatterns::group);
        this.clientPaths = new Tally<>(rows, ClientPath::group);
        this.slow =
                new FirstRows<>(
                        Comparator.comparingLong((SlowRequest each) -> -each.totalMillis())
                                .thenComparingLong(SlowRequest::endMillis)
                                .thenComparingLong(each -> each.client().session()),
                        rows / 4);
    }

    void add(LoopActivity.Interval interval) {
        for (Usage usage : interval.usages()) {
            clients.add(usage.client(), usage.traffic());
            SlowRequest slowest = usage.slowest();
            if (slowest != null) {
                slow.offer(slowest);
                slowCount += slowest.count();
            }
        }
        for (RequestSampler.Sample sample : interval.samples()) {
            Operation pattern = PathPatterns.of(sample.operation());
            paths.add(pattern, sample.traffic());
            clientPaths.add(new ClientPath(sample.client(), pattern), sample.traffic());
        }
    }

    /// Extends this period by the one that follows it.
    void add(LoadPeriod later) {
        clients.addAll(later.clients);
        paths.addAll(later.paths);
        clientPaths.addAll(later.clientPaths);
        later.slow.list().forEach(slow::offer);
        slowCount += later.slowCount;
        endNanos = later.endNanos;
    }

    /// Shrinks the tables to their retained size.
    void trim() {
        clients.trim();
        paths.trim();
        clientPaths.trim();
    }

    MemberLoad toLoad() {
        return new MemberLoad(
                TimeUnit.NANOSECONDS.toMillis(endNanos - startNanos),
                clients.rows(MemberLoad.OfClient::new),
                paths.rows(MemberLoad.OfPath::new),
                clientPaths.rows((key, traffic) ->
                        new MemberLoad.OfClientPath(
                                key.client(), key.operation(), traffic.requests())),
                slowCount,
                slow.list());
    }
}
