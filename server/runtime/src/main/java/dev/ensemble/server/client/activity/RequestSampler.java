package dev.ensemble.server.client.activity;

import dev.ensemble.server.model.Request;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/// Samples the requests of one I/O thread in bounded memory. At first every request is kept; each
/// time that the list is full, half of it is dropped and the rate is halved. So the counts are
/// exact at low load, and a request costs one decrement at high load.
///
/// Owned by the I/O thread.
public final class RequestSampler {
    /// A sampled request that represents `count` similar ones.
    ///
    /// @param replyBytes total for all of them
    public record Sample(
            ClientId client, Operation operation, boolean isWrite, long count, long replyBytes) {
        private Sample standingFor(long all) {
            return new Sample(
                    client, operation, isWrite, all, Math.round((double) replyBytes / count * all));
        }

        public Traffic traffic() {
            return new Traffic(
                    isWrite ? 0 : count, isWrite ? count : 0, 0, 0, 0, replyBytes, 0, 0, 0);
        }
    }

    /// Larger replies are always sampled: a few of them can be most of the load.
    static final int LARGE_REPLY_BYTES = 64 << 10;

    private static final int MAX_STRIDE = 1 << 16;

    private final int capacity;
    private final SplittableRandom random;
    private List<Sample> samples = new ArrayList<>();

    /// The average number of requests for each sample.
    private int stride = 1;

    private int untilNext = 1;

    RequestSampler(int capacity, SplittableRandom random) {
        this.capacity = capacity;
        this.random = random;
    }

    void offer(ClientId client, Request request, long replyBytes) {
        if (replyBytes > LARGE_REPLY_BYTES) {
            add(client, request, 1, replyBytes);
        } else if (--untilNext <= 0) {
            add(client, request, stride, replyBytes);
            // A fixed stride would always hit the same step of a client's loop.
            untilNext = random.nextInt(1, 2 * stride);
        }
    }

    private void add(ClientId client, Request request, int count, long replyBytes) {
        samples.add(
                new Sample(
                        client,
                        Operation.of(request),
                        request instanceof Request.Write,
                        count,
                        count * replyBytes));
        if (samples.size() >= capacity) {
            thin();
        }
    }

    /// Keeps one of each pair, chosen by weight, so that the expected totals do not change.
    private void thin() {
        var kept = new ArrayList<Sample>(capacity);
        for (int i = 0; i < samples.size(); i += 2) {
            Sample first = samples.get(i);
            if (i + 1 == samples.size()) {
                kept.add(first);
            } else {
                Sample second = samples.get(i + 1);
                long both = first.count() + second.count();
                kept.add(
                        (random.nextLong(both) < first.count() ? first : second).standingFor(both));
            }
        }
        samples = kept;
        stride = Math.min(2 * stride, MAX_STRIDE);
    }

    /// Returns the samples and starts over, at a rate that suits a similar load.
    List<Sample> take() {
        List<Sample> taken = samples;
        long requests = taken.stream().mapToLong(Sample::count).sum();
        samples = new ArrayList<>();
        stride = Math.clamp(requests / (4L * capacity), 1, stride);
        untilNext = random.nextInt(1, 2 * stride);
        return taken;
    }
}
