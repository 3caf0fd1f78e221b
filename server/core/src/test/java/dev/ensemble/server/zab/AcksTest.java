package dev.ensemble.server.zab;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.QuorumGroups;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

import java.util.HashMap;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/// The commit point that follows from the acks of the members.
class AcksTest {
    private static QuorumConfig voters(int from, int to, long incarnation) {
        return QuorumConfig.declared(
                "e",
                IntStream.rangeClosed(from, to)
                        .mapToObj(id ->
                                new QuorumConfig.Server(
                                        id,
                                        "h" + id,
                                        2888,
                                        3888,
                                        QuorumConfig.Role.PARTICIPANT,
                                        null,
                                        incarnation))
                        .toList());
    }

    @Test
    @DisplayName("a majority of acks commits; missing acks do not count")
    void countsMajority() {
        var acks = new HashMap<Integer, Acks.Ack>();
        var ensemble = List.of(voters(1, 3, 7));
        acks.put(1, new Acks.Fixed(7, 100));
        assertEquals(0, Acks.quorumZxid(ensemble, acks::get));
        acks.put(2, new Acks.Fixed(7, 40));
        assertEquals(40, Acks.quorumZxid(ensemble, acks::get));
        acks.put(3, new Acks.Fixed(7, 70));
        assertEquals(70, Acks.quorumZxid(ensemble, acks::get));
        acks.remove(1);
        assertEquals(40, Acks.quorumZxid(ensemble, acks::get));
    }

    @Test
    @DisplayName("an ack from another disk of a member does not count (safety rule 7)")
    void ignoresOtherIncarnations() {
        var acks = new HashMap<Integer, Acks.Ack>();
        acks.put(1, new Acks.Fixed(7, 100));
        acks.put(2, new Acks.Fixed(8, 100));
        assertEquals(0, Acks.quorumZxid(List.of(voters(1, 3, 7)), acks::get));
        acks.put(3, new Acks.Fixed(7, 50));
        assertEquals(50, Acks.quorumZxid(List.of(voters(1, 3, 7)), acks::get));
    }

    @Test
    @DisplayName("a pending configuration needs its own quorum, too (B16, B18)")
    void needsBothConfigurations() {
        var acks = new HashMap<Integer, Acks.Ack>();
        acks.put(1, new Acks.Fixed(7, 100));
        acks.put(2, new Acks.Fixed(7, 100));
        var both = List.of(voters(1, 3, 7), voters(1, 5, 7));
        assertEquals(0, Acks.quorumZxid(both, acks::get));
        acks.put(5, new Acks.Fixed(7, 60));
        assertEquals(60, Acks.quorumZxid(both, acks::get));
    }

    @Test
    @DisplayName("the commit point equals the one found by counting, for 10,000 seeds")
    void agreesWithCounting() {
        for (long seed = 0; seed < 10_000; seed++) {
            var random = new SplittableRandom(seed);
            int count = random.nextInt(1, 8);
            var ensemble = voters(1, count, 7);
            if (random.nextBoolean()) {
                var groups = new HashMap<Integer, Integer>();
                var weights = new HashMap<Integer, Integer>();
                for (int id = 1; id <= count; id++) {
                    groups.put(id, random.nextInt(3));
                    weights.put(id, random.nextInt(3));
                }
                ensemble = ensemble.with(new QuorumGroups(groups, weights));
            }
            QuorumConfig counted = ensemble;
            var acks = new HashMap<Integer, Acks.Ack>();
            long[] zxids = new long[9];
            for (int id = 1; id < 9; id++) {
                if (random.nextInt(4) > 0) {
                    zxids[id] = random.nextInt(1, 20);
                    acks.put(id, new Acks.Fixed(7, zxids[id]));
                }
            }
            long expected = 0;
            for (long candidate = 1; candidate < 20; candidate++) {
                long at = candidate;
                if (counted.isQuorum(id -> zxids[id] >= at)) {
                    expected = candidate;
                }
            }
            assertEquals(expected, Acks.quorumZxid(List.of(ensemble), acks::get), "seed " + seed);
        }
    }
}
