package dev.ensemble.server.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.client.fair.Delay;
import dev.ensemble.server.client.fair.ShareLimits;
import dev.ensemble.server.client.stats.ClientCounter;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.testkit.TestEffort;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Seeded random pipelines of several clients, checked by [ModelClient]. Reads split frames
/// anywhere, sockets accept few bytes at a time, and the member replies after random delays.
final class RandomPipelinesTest {
    private static final int SEEDS = TestEffort.times(60);
    private static final int STEPS = 400;
    private static final List<String> PATHS = List.of("/a", "/b", "/c", "/d");

    @Test
    void slowClientsGetEverythingInOrder() {
        for (int seed = 0; seed < SEEDS; seed++) {
            Outcome outcome = run(seed, 64 << 20, 4 << 20);
            assertEquals(0, outcome.disconnects, "seed " + seed);
        }
    }

    @Test
    void orderHoldsWhileClientsArePausedAndDisconnected() {
        List<Outcome> outcomes =
                IntStream.range(0, SEEDS)
                        .mapToObj(seed -> run(seed, 300 << 10, 200 << 10))
                        .toList();
        assertTrue(outcomes.stream().anyMatch(each -> each.pauses > 0 && each.disconnects == 0));
        assertTrue(outcomes.stream().anyMatch(each -> each.disconnects > 0));
    }

    @Test
    void orderHoldsWhileClientsAreHeldBack() {
        Set<Delay> delays = EnumSet.noneOf(Delay.class);
        for (int seed = 0; seed < SEEDS; seed++) {
            var limits =
                    switch (seed % 5) {
                        case 0 -> new ShareLimits(15, -1, -1, -1);
                        case 1 -> new ShareLimits(-1, 100_000, -1, -1);
                        case 2 -> new ShareLimits(-1, -1, 0, -1);
                        case 3 -> new ShareLimits(40, 300_000, 1, -1);
                        default -> ShareLimits.NONE;
                    };
            Outcome outcome = run(seed, 64 << 20, 4 << 20, limits, true);
            assertEquals(0, outcome.disconnects, "seed " + seed);
            delays.addAll(outcome.delays);
        }
        var expected = Set.of(Delay.WRITE_WINDOW, Delay.REQUEST_LIMIT, Delay.BYTE_LIMIT);
        assertTrue(delays.containsAll(expected), delays::toString);
    }

    private record Outcome(long pauses, long disconnects, List<Delay> delays) {}

    private static Outcome run(int seed, long heapBytes, long directBytes) {
        return run(seed, heapBytes, directBytes, ShareLimits.NONE, false);
    }

    /// @param floods whether a client without limits sometimes sends more than a turn and a window
    private static Outcome run(
            int seed, long heapBytes, long directBytes, ShareLimits limits, boolean floods) {
        try (var served = new EmbeddedClientServer(heapBytes, directBytes)) {
            served.setLimits(true, limits);
            return new Run(served, new SplittableRandom(seed))
                    .outcome(floods && limits.equals(ShareLimits.NONE));
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
        }
    }

    private static final class Run {
        private final EmbeddedClientServer served;
        private final SplittableRandom random;
        private final List<ModelClient> clients = new ArrayList<>();
        private int children;

        Run(EmbeddedClientServer served, SplittableRandom random) {
            this.served = served;
            this.random = random;
            PATHS.forEach(path -> served.create(path, size()));
            served.create("/dir", 0);
            served.apply(
                    new Txn.Multi(
                            IntStream.range(0, 260)
                                    .<Txn>mapToObj(_ -> new Txn.Create(child(), null, Acl.OPEN, 0))
                                    .toList()));
            for (int left = 1 + random.nextInt(4); left > 0; left--) {
                clients.add(new ModelClient(served));
            }
        }

        Outcome outcome(boolean floods) {
            for (int i = 0; i < STEPS; i++) {
                if (floods && i % 100 == 50) {
                    flood(clients.getFirst());
                }
                step(clients.get(random.nextInt(clients.size())));
            }
            finish();
            return new Outcome(
                    served.count(ClientCounter.CLIENT_MEMORY_PAUSES),
                    served.count(ClientCounter.CLIENT_MEMORY_DISCONNECTS),
                    Stream.of(Delay.values())
                            .filter(each -> served.count(each.counter()) > 0)
                            .toList());
        }

        /// Sends many small requests to a member that slows down.
        private void flood(ModelClient client) {
            for (int i = 0; i < 400; i++) {
                client.send(
                        random.nextInt(4) == 0
                                ? new Request.GetData(path(), random.nextBoolean())
                                : new Request.SetData(path(), new byte[] {(byte) i}, -1));
            }
            client.socket.accept(Long.MAX_VALUE);
            for (int i = 0; i < 200; i++) {
                client.socket.deliver(1 << random.nextInt(8, 15));
                served.step(false);
                served.publish();
                served.advanceClock(i / 10);
            }
        }

        private void step(ModelClient client) {
            switch (random.nextInt(16)) {
                case 0 -> {
                    for (int left = 1 + random.nextInt(8); left > 0; left--) {
                        client.send(request());
                    }
                }
                case 1, 2, 3, 4, 5 ->
                        client.socket.deliver(1 + random.nextInt(1 << random.nextInt(4, 16)));
                case 6, 7 -> client.socket.accept(random.nextInt(1 << random.nextInt(2, 19)));
                case 8, 9, 10 -> served.step(random.nextInt(6) == 0);
                case 11, 12 -> served.publish();
                case 13 -> served.advanceClock(random.nextInt(20) == 0 ? 1500 : 5);
                default -> served.runThread();
            }
            client.receive();
        }

        /// Once the network works, every client gets all replies and events, or was disconnected
        /// for lack of memory.
        private void finish() {
            clients.forEach(client -> client.socket.accept(Long.MAX_VALUE));
            for (int millis = 0;
                    millis == 0 || clients.stream().anyMatch(Run::waits);
                    millis += 20) {
                assertTrue(millis < 60_000, "a client is stuck");
                served.passTime(20);
                clients.forEach(ModelClient::receive);
            }
            long lost = 0;
            for (ModelClient client : clients) {
                if (!client.socket.isClosedByServer()) {
                    client.assertNoEventMissing(served.history.size());
                } else if (!client.hasSentClose() || !client.hasAllReplies()) {
                    lost++;
                }
            }
            assertTrue(
                    lost <= served.count(ClientCounter.CLIENT_MEMORY_DISCONNECTS),
                    "a connection was lost");
        }

        private static boolean waits(ModelClient client) {
            return !client.hasAllReplies() && !client.socket.isClosedByServer();
        }

        private Request request() {
            if (random.nextInt(80) == 0) {
                return new Request.CloseSession();
            }
            return switch (random.nextInt(12)) {
                case 0, 1, 2 -> new Request.SetData(path(), data(), -1);
                case 3 ->
                        new Request.Create(Request.CreateOp.CREATE, child(), null, Acl.OPEN, 0, 0);
                case 4, 5 -> new Request.Sync("/");
                case 6 ->
                        new Request.GetChildren("/dir", random.nextBoolean(), random.nextBoolean());
                case 7 ->
                        new Request.MultiRead(
                                List.of(
                                        new Request.GetData(path(), false),
                                        new Request.GetChildren("/dir", false, false)));
                default -> new Request.GetData(path(), random.nextBoolean());
            };
        }

        private String path() {
            return PATHS.get(random.nextInt(PATHS.size()));
        }

        private String child() {
            return "/dir/" + "ü".repeat(32) + children++;
        }

        private int size() {
            return random.nextInt(3) == 0 ? random.nextInt(60_000) : random.nextInt(3000);
        }

        private byte[] data() {
            byte[] data = new byte[size()];
            random.nextBytes(data);
            return data;
        }
    }
}
