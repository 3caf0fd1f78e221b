package dev.ensemble.server.rebalance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.admin.api.RebalanceReport;
import dev.ensemble.server.admin.api.RebalanceReport.State;
import dev.ensemble.server.client.PartialDrain.Counts;
import dev.ensemble.server.client.PartialDrain.Quota;
import dev.ensemble.server.client.PartialDrain.Released;
import dev.ensemble.server.client.activity.ClientId;
import dev.ensemble.server.rebalance.RebalanceRun.Options;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;

/// Runs against clients that choose their next member the way real ones do, on a manual clock.
final class RebalanceRunTest {
    enum Kind {
        IDLE,
        BUSY,
        LOCAL,
        NEVER_RESUMES,
        CLOSES_SESSION
    }

    private static final class Client {
        final Kind kind;
        final IntUnaryOperator next;
        int member;
        long attachZxid;
        int disconnects;
        boolean isResumed;

        Client(int member, Kind kind, IntUnaryOperator next) {
            this.member = member;
            this.kind = kind;
            this.next = next;
        }
    }

    private static final class FakeMembers implements RebalanceMembers {
        final List<Client> clients = new ArrayList<>();
        final List<RebalanceReport> reports = new ArrayList<>();
        final Random random;
        int size;
        long zxid;
        long nowMillis;
        int largestBatch;
        Consumer<RebalanceRun> onProgress = RebalanceRun::renew;
        @Nullable RebalanceRun running;

        FakeMembers(int size, long seed) {
            this.size = size;
            this.random = new Random(seed);
        }

        /// Adds clients that cycle through a shuffled list of members, as ZooKeeper's own does.
        FakeMembers roundRobin(int count, int member, Kind kind, Integer... known) {
            for (int i = 0; i < count; i++) {
                var list =
                        new ArrayList<>(
                                known.length > 0
                                        ? List.of(known)
                                        : IntStream.rangeClosed(1, size).boxed().toList());
                Collections.shuffle(list, random);
                clients.add(
                        new Client(
                                member,
                                kind,
                                at -> list.get((list.indexOf(at) + 1) % list.size())));
            }
            return this;
        }

        void behindService(int count, int member) {
            for (int i = 0; i < count; i++) {
                clients.add(new Client(member, Kind.IDLE, _ -> 1 + random.nextInt(size)));
            }
        }

        RebalanceReport run(Options options) {
            running =
                    new RebalanceRun(
                            options,
                            this,
                            report -> {
                                reports.add(report);
                                onProgress.accept(running);
                            });
            running.run();
            return reports.getLast();
        }

        RebalanceReport run() {
            return run(new Options("test", null, false, false));
        }

        private List<Client> of(int member) {
            return clients.stream().filter(each -> each.member == member).toList();
        }

        List<Integer> loads() {
            return IntStream.rangeClosed(1, size).mapToObj(each -> of(each).size()).toList();
        }

        private List<Client> movable(int member, long upToZxid) {
            return of(member).stream()
                    .filter(each -> each.kind != Kind.LOCAL && each.attachZxid <= upToZxid)
                    .toList();
        }

        private List<Client> idle(int member, long upToZxid) {
            return movable(member, upToZxid).stream().filter(c -> c.kind != Kind.BUSY).toList();
        }

        @Override
        public long committedZxid() {
            return zxid;
        }

        @Override
        public SortedMap<Integer, Counts> count(long upToZxid) {
            var counts = new TreeMap<Integer, Counts>();
            for (int member = 1; member <= size; member++) {
                int all = of(member).size();
                counts.put(
                        member,
                        new Counts(
                                all,
                                all - movable(member, Long.MAX_VALUE).size(),
                                movable(member, upToZxid).size(),
                                idle(member, upToZxid).size()));
            }
            return counts;
        }

        @Override
        public Disconnected disconnect(SortedMap<Integer, Quota> limits, long upToZxid) {
            var released = new TreeMap<Integer, List<Released>>();
            limits.forEach((member, limit) ->
                    released.put(
                            member,
                            limit.take(idle(member, upToZxid), each -> each.isResumed).stream()
                                    .map(this::release)
                                    .toList()));
            largestBatch =
                    Math.max(largestBatch, released.values().stream().mapToInt(List::size).sum());
            return new Disconnected(released, null);
        }

        private Released release(Client client) {
            int index = clients.indexOf(client);
            client.disconnects++;
            client.attachZxid = ++zxid;
            boolean resumes = client.kind == Kind.IDLE;
            client.isResumed = resumes;
            client.member = resumes ? client.next.applyAsInt(client.member) : 0;
            return new Released(new ClientId(index, "10.0.0." + index, null), 0, 4000);
        }

        @Override
        public Fate fate(Released session) {
            Client client = clients.get((int) session.client().session());
            return switch (client.kind) {
                case NEVER_RESUMES -> new Fate.Expired();
                case CLOSES_SESSION -> new Fate.Closed();
                case IDLE, BUSY, LOCAL -> new Fate.Resumed(client.member);
            };
        }

        @Override
        public boolean isInSync() {
            return true;
        }

        @Override
        public void sleep(long millis) {
            nowMillis += millis;
            assertTrue(nowMillis < 3_600_000, "the run does not end");
        }

        @Override
        public long nowMillis() {
            return nowMillis;
        }
    }

    private static void assertEnds(State state, String message, RebalanceReport report) {
        assertTrue(report.hasState(state) && report.message().contains(message), report.toString());
    }

    @ParameterizedTest
    @CsvSource({"3, 30, false", "3, 30, true", "5, 60, false", "5, 60, true", "2, 40, true"})
    void anEmptyMemberGetsItsShare(int size, int each, boolean service) {
        for (int seed = 0; seed < 10; seed++) {
            var members = new FakeMembers(size, seed);
            for (int member = 1; member < size; member++) {
                if (service) {
                    members.behindService(each, member);
                } else {
                    members.roundRobin(each, member, Kind.IDLE);
                }
            }
            RebalanceReport report = members.run();
            assertTrue(report.hasState(State.BALANCED), "seed " + seed + ": " + report);
            double mean = each * (size - 1.0) / size;
            assertTrue(members.loads().stream().allMatch(n -> Math.abs(n - mean) <= mean / 10));
            assertTrue(members.clients.stream().allMatch(client -> client.disconnects <= 3));
        }
    }

    @Test
    void anEvenEnsembleIsLeftAlone() {
        var members =
                new FakeMembers(2, 1).roundRobin(21, 1, Kind.IDLE).roundRobin(19, 2, Kind.IDLE);
        assertEnds(State.BALANCED, "evenly", members.run());
        assertEquals(List.of(21, 19), members.loads());
        assertEnds(State.BALANCED, "evenly", new FakeMembers(3, 1).run());
    }

    @Test
    void aDryRunMovesNobody() {
        var members = new FakeMembers(3, 1).roundRobin(30, 1, Kind.IDLE);
        assertEnds(
                State.PLANNED, "20 sessions", members.run(new Options("test", null, true, false)));
        assertEquals(List.of(30, 0, 0), members.loads());
    }

    @Test
    void theFirstLostSessionEndsTheRun() {
        var members =
                new FakeMembers(3, 1)
                        .roundRobin(5, 1, Kind.IDLE)
                        .roundRobin(100, 1, Kind.NEVER_RESUMES);
        RebalanceReport report = members.run();
        assertEnds(State.LOST, "session 0x5 ", report);
        assertEquals(
                List.of(new RebalanceReport.LostSession("0x5", "10.0.0.5", null, 1)),
                report.lost());
        assertEquals(6, report.disconnected());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLargeEnsembleLosesOnlyOneSession(boolean othersHaveResumed) {
        var members =
                new FakeMembers(4, 1).roundRobin(40, 1, Kind.IDLE).roundRobin(40, 2, Kind.IDLE);
        members.clients.forEach(each -> each.isResumed = othersHaveResumed);
        members.roundRobin(300, 1, Kind.NEVER_RESUMES).roundRobin(300, 2, Kind.NEVER_RESUMES);
        RebalanceReport report = members.run();
        assertEquals(1, report.lost().size(), report.toString());
        assertEquals(othersHaveResumed ? 6 : 1, members.largestBatch);
    }

    @Test
    void aLargeEnsembleEvensOutAlthoughNoSessionHasBeenResumed() {
        var members =
                new FakeMembers(3, 1).roundRobin(400, 1, Kind.IDLE).roundRobin(200, 2, Kind.IDLE);
        assertEnds(State.BALANCED, "evenly", members.run());
    }

    @Test
    void batchesGrowOnlyAfterSessionsHaveComeBack() {
        var options = new Options("test", 20, false, false);
        var fragile = new FakeMembers(3, 1).roundRobin(300, 1, Kind.NEVER_RESUMES);
        assertEquals(1, fragile.run(options).disconnected());
        var members = new FakeMembers(3, 1).roundRobin(300, 1, Kind.IDLE);
        assertEnds(State.BALANCED, "evenly", members.run(options));
        assertEquals(20, members.largestBatch);
    }

    @Test
    void aSessionThatItsClientClosesIsNotLost() {
        var members =
                new FakeMembers(2, 1)
                        .roundRobin(1, 1, Kind.CLOSES_SESSION)
                        .roundRobin(10, 1, Kind.IDLE);
        assertEnds(State.BALANCED, "evenly", members.run());
    }

    @Test
    void clientsThatKnowOneMemberAreGivenUp() {
        var members = new FakeMembers(3, 1).roundRobin(100, 1, Kind.IDLE, 1);
        RebalanceReport report = members.run();
        assertEnds(State.UNEVEN, "member 1 reconnect to it", report);
        assertEquals(RebalancePlan.MAX_RETURNS, report.disconnected());
        assertEnds(
                State.UNEVEN,
                "member 1 reconnect to it",
                new FakeMembers(3, 1).roundRobin(4, 1, Kind.IDLE, 1).run());
    }

    @Test
    void clientsOfOneZoneEvenOutThereAndDoNotChurn() {
        var members = new FakeMembers(3, 1).roundRobin(100, 1, Kind.IDLE, 1, 2);
        RebalanceReport report = members.run();
        assertEnds(State.UNEVEN, "too few clients choose member 3", report);
        assertTrue(Math.abs(members.loads().getFirst() - 50) <= 1, report.toString());
        assertTrue(report.disconnected() <= 50 + 24, report.toString());
    }

    @ParameterizedTest
    @CsvSource({"LOCAL, 100 local sessions", "BUSY, do not pause"})
    void theOthersEvenOutAroundAMemberWhoseClientsCannotMove(Kind kind, String reason) {
        var members =
                new FakeMembers(3, 1).roundRobin(100, 1, kind).roundRobin(40, 2, Kind.IDLE, 2, 3);
        assertEnds(State.UNEVEN, reason, members.run());
        assertEquals(List.of(100, 22, 18), members.loads());
    }

    @Test
    void idleClientsMoveOnFromAMemberWhoseOwnAreBusy() {
        var members = new FakeMembers(3, 1).roundRobin(4, 1, Kind.BUSY).roundRobin(4, 2, Kind.BUSY);
        for (int i = 0; i < 4; i++) {
            members.clients.add(new Client(1, Kind.IDLE, at -> at % 3 + 1));
        }
        assertEnds(State.BALANCED, "evenly", members.run());
    }

    @Test
    void aStopStartsNoFurtherRound() {
        var members = new FakeMembers(3, 1).roundRobin(100, 1, Kind.IDLE);
        members.onProgress = RebalanceRun::stop;
        RebalanceReport report = members.run();
        assertEnds(State.STOPPED, "on request", report);
        assertEquals(1, report.disconnected());
    }

    @Test
    void onlyADetachedRunOutlivesItsCaller() {
        var members = new FakeMembers(3, 1).roundRobin(100, 1, Kind.IDLE);
        members.onProgress = _ -> members.nowMillis += RebalanceRun.LEASE_MILLIS;
        assertEnds(State.STOPPED, "the caller", members.run());
        assertEnds(State.BALANCED, "evenly", members.run(new Options("test", null, false, true)));
    }

    @Test
    void aChangeOfTheMembershipEndsTheRun() {
        var members = new FakeMembers(3, 1).roundRobin(100, 1, Kind.IDLE);
        members.onProgress = _ -> members.size = 4;
        assertEnds(State.STOPPED, "membership", members.run());
    }
}
