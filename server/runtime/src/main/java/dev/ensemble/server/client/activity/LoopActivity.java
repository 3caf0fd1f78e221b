package dev.ensemble.server.client.activity;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/// The activity of one I/O thread's clients in the current interval. Only connections that send
/// requests are tracked, so idle ones cost nothing.
///
/// Owned by the I/O thread.
public final class LoopActivity {
    /// The records of an interval that has ended. The receiver owns them.
    public record Interval(List<Usage> usages, List<RequestSampler.Sample> samples) {}

    final RequestSampler sampler;
    final ConnectionEnds ends;
    private final int maxConnections;

    /// Number of the current interval, by which a connection detects that its index is stale.
    int interval = 1;

    List<Usage> usages = new ArrayList<>();

    /// Indexes of the usages that connections share once there are too many.
    private final Map<ClientId, Integer> groups = new HashMap<>();

    public LoopActivity(ActivityLimits limits, int threadCount, ConnectionEnds ends) {
        this.maxConnections = Math.max(16, limits.connections() / threadCount);
        this.sampler =
                new RequestSampler(
                        Math.max(16, limits.samples() / threadCount), new SplittableRandom());
        this.ends = ends;
    }

    /// Returns the index of the usage record to which a connection is charged during this interval.
    int register(ClientId client) {
        if (usages.size() < maxConnections) {
            return add(client);
        }
        ClientId group = client.group();
        boolean hasRoom = groups.size() < maxConnections / 4 || groups.containsKey(group);
        return groups.computeIfAbsent(hasRoom ? group : ClientId.OTHERS, this::add);
    }

    private int add(ClientId client) {
        usages.add(new Usage(client));
        return usages.size() - 1;
    }

    /// Ends the interval and begins the next.
    public Interval takeInterval() {
        var ended = new Interval(usages, sampler.take());
        usages = new ArrayList<>();
        groups.clear();
        interval++;
        return ended;
    }
}
