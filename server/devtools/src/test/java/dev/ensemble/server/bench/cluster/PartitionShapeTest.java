package dev.ensemble.server.bench.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.bench.cluster.DelayedNetwork.Link;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;

final class PartitionShapeTest {
    @ParameterizedTest
    @CsvSource({
        "QUORUM_LOSS, 1-2 2-3 2-4 2-5",
        "CONSTRAINED_ELECTION, 1-2 2-4 2-5",
        "CHAINED, 1-2 1-3"
    })
    void remainingLinksWithLeader3AndFollower2(PartitionShape shape, String expected) {
        List<Link> cut = new ArrayList<>(shape.earlyCuts(3, 2));
        cut.addAll(shape.cuts(3, 2));
        var remaining = new StringJoiner(" ");
        for (int one = 1; one <= shape.voters(); one++) {
            for (int other = one + 1; other <= shape.voters(); other++) {
                if (!cut.contains(new Link(one, other)) && !cut.contains(new Link(other, one))) {
                    remaining.add(one + "-" + other);
                }
            }
        }
        assertEquals(expected, remaining.toString());
    }
}
