package dev.ensemble.server.model;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.stream.IntStream;

final class QuorumConfigTest {
    /// The order of `Set.copyOf` differs between processes, and a simulation must be repeatable
    /// from its seed.
    @Test
    void votersAreSorted() {
        List<Integer> myids = IntStream.rangeClosed(1, 9).boxed().toList();
        QuorumConfig ensemble =
                QuorumConfig.declared("", myids.stream().map(QuorumConfigTest::voter).toList());
        assertEquals(myids, List.copyOf(ensemble.voters()));
        assertEquals(myids, List.copyOf(ensemble.possibleLeaders()));
    }

    private static QuorumConfig.Server voter(int myid) {
        return new QuorumConfig.Server(
                myid, "host" + myid, 2888, 3888, QuorumConfig.Role.PARTICIPANT, null, 0);
    }
}
