package dev.ensemble.server.client.activity;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.SplittableRandom;

final class LoopActivityTest {
    private static final ClientId CLIENT = new ClientId(1, "10.0.0.1", null);
    private static final Request HOT = new Request.GetData("/hot", false);

    private static long countOf(String path, List<RequestSampler.Sample> samples) {
        return samples.stream()
                .filter(each -> path.equals(each.operation().path()))
                .mapToLong(RequestSampler.Sample::count)
                .sum();
    }

    @Test
    void samplesEstimateEachStepOfALoopInBoundedMemory() {
        var sampler = new RequestSampler(1024, new SplittableRandom(1));
        for (int i = 0; i < 1_000_000; i++) {
            sampler.offer(CLIENT, i % 4 == 0 ? new Request.Exists("/cold", false) : HOT, 100);
        }
        List<RequestSampler.Sample> samples = sampler.take();
        assertTrue(samples.size() < 1024);
        assertEquals(750_000, (double) countOf("/hot", samples), 75_000);
        assertEquals(250_000, (double) countOf("/cold", samples), 75_000);

        sampler.offer(CLIENT, new Request.GetData("/large", false), 1 << 20);
        assertEquals(1, countOf("/large", sampler.take()));
        sampler.offer(CLIENT, HOT, 100);
        assertEquals(
                1, countOf("/hot", sampler.take()), "counts are exact again once the load is low");
    }

    @Test
    void manyShortConnectionsAreCountedByAddress() {
        var limits = new ActivityLimits(0);
        var loop = new LoopActivity(limits, 1, new ConnectionEnds(limits));
        for (int session = 1; session <= 10_000; session++) {
            var client =
                    new ClientId(
                            session, session % 2 == 0 ? "10.0.0.1" : "10.1.0." + session, null);
            new ConnectionActivity(loop, () -> client).replied(HOT, new Reply.Empty(), 20);
        }
        List<Usage> usages = loop.takeInterval().usages();
        assertTrue(usages.size() < 100);
        assertEquals(10_000, usages.stream().mapToLong(each -> each.reads).sum());
        assertEquals(
                5000,
                usages.stream()
                        .filter(each -> "10.0.0.1".equals(each.client.address()))
                        .mapToLong(each -> each.reads)
                        .sum());
        assertEquals(List.of(), loop.takeInterval().usages());
    }
}
