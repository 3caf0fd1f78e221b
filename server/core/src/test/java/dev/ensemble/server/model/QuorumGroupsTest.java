package dev.ensemble.server.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.Arrays;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Computes quorums with groups and weights, and reads their configuration lines.
final class QuorumGroupsTest {
    /// Returns an ensemble with these voters.
    ///
    /// @param lines lines for groups and weights, separated by `;`
    private static QuorumConfig of(int voters, String lines) {
        var members =
                IntStream.rangeClosed(1, voters)
                        .mapToObj(id -> MemberLine.parse("server." + id + "=h" + id + ":1:2"))
                        .toList();
        var groups = new GroupLines();
        for (String line : lines.split(";", -1)) {
            int equals = line.indexOf('=');
            groups.add(line.substring(0, equals), line.substring(equals + 1));
        }
        return QuorumConfig.declared("e", members).with(groups.toGroups(members));
    }

    private static Set<Integer> ids(String list) {
        return Arrays.stream(list.split(" ", -1))
                .filter(id -> !id.isEmpty())
                .map(Integer::valueOf)
                .collect(Collectors.toSet());
    }

    @ParameterizedTest
    @DisplayName("b295: a quorum has more than half of the weight in more than half of the groups")
    @CsvSource({
        "9, group.1=1:2:3;group.2=4:5:6;group.3=7:8:9,                   1 2 4 5,     true",
        "9, group.1=1:2:3;group.2=4:5:6;group.3=7:8:9,                   1 4 7 2,     false",
        "9, group.1=1:2:3;group.2=4:5:6;group.3=7:8:9,                   1 2 3 4 7,   false",
        "9, group.1=1:2:3;group.2=4:5:6;group.3=7:8:9,                   8 9 5 6,     true",
        "9, group.1=1:2:3;group.2=4:5:6;group.3=7:8:9;weight.7=0;weight.8=0;weight.9=0, 1 2 7 8 9,"
                + " false",
        "9, group.1=1:2:3;group.2=4:5:6;group.3=7:8:9;weight.7=0;weight.8=0;weight.9=0, 1 2 4 5,"
                + " true",
        "3, group.1=1:2:3;weight.1=3,                                    1,           true",
        "3, group.1=1:2:3;weight.1=3,                                    2 3,         false",
        "2, group.1=1:2;weight.1=2147483647;weight.2=2147483647,         1,           false",
        "2, group.1=1:2;weight.1=2147483647;weight.2=2147483647,         1 2,         true",
        "3, group.1=1:2:3,                                               '',          false"
    })
    void quorums(int voters, String lines, String some, boolean expected) {
        assertEquals(expected, of(voters, lines).isQuorum(ids(some)::contains));
    }

    @Test
    @DisplayName(
            "any two quorums share a voter with weight, and the smallest quorum has the computed"
                    + " size")
    void everyTwoQuorumsShareAVoter() {
        for (long seed = 0; seed < 300; seed++) {
            var random = new SplittableRandom(seed);
            int voters = random.nextInt(1, 7);
            var lines = new StringBuilder("weight.1=1");
            for (int id = 2; id <= voters; id++) {
                lines.append(";weight.").append(id).append('=').append(random.nextInt(4));
            }
            int groups = random.nextInt(1, 4);
            var lists = new StringBuilder[groups];
            for (int id = 1; id <= voters; id++) {
                int group = random.nextInt(groups);
                lists[group] =
                        lists[group] == null
                                ? new StringBuilder("" + id)
                                : lists[group].append(':').append(id);
            }
            for (int group = 0; group < groups; group++) {
                if (lists[group] != null) {
                    lines.append(";group.").append(group).append('=').append(lists[group]);
                }
            }
            check(of(voters, lines.toString()), voters, "seed " + seed);
        }
    }

    private static void check(QuorumConfig ensemble, int voters, String what) {
        int fewest = voters + 1;
        for (int a = 0; a < 1 << voters; a++) {
            int one = a;
            assertEquals(
                    tolerableFailures(ensemble, one),
                    ensemble.tolerableFailures(id -> (one >> (id - 1) & 1) == 1),
                    () -> what + ", voters " + Integer.toBinaryString(one));
            if (!ensemble.isQuorum(id -> (one >> (id - 1) & 1) == 1)) {
                continue;
            }
            fewest = Math.min(fewest, Integer.bitCount(a));
            for (int b = 0; b < 1 << voters; b++) {
                int other = b;
                if (ensemble.isQuorum(id -> (other >> (id - 1) & 1) == 1)) {
                    assertTrue(
                            IntStream.rangeClosed(1, voters)
                                    .anyMatch(id ->
                                            ((one & other) >> (id - 1) & 1) == 1
                                                    && ensemble.mayLead(id)),
                            what);
                }
            }
        }
        assertEquals(fewest, ensemble.minQuorumSize(), what);
    }

    /// Returns one failure less than the fewest that leave no quorum, found by trying all.
    ///
    /// @param held the voters in sync, a bit for each
    private static int tolerableFailures(QuorumConfig ensemble, int held) {
        int fewest = Integer.bitCount(held);
        for (int left = held; left >= 0; left = left == 0 ? -1 : (left - 1) & held) {
            int rest = left;
            if (!ensemble.isQuorum(id -> (rest >> (id - 1) & 1) == 1)) {
                fewest = Math.min(fewest, Integer.bitCount(held ^ left));
            }
        }
        return Math.max(0, fewest - 1);
    }

    @Test
    void theLossOfAHeavyVoterCounts() {
        assertEquals(0, of(3, "group.1=1:2:3;weight.1=5").tolerableFailures(_ -> true));
        assertEquals(1, of(3, "group.1=1:2:3").tolerableFailures(_ -> true));
        assertEquals(
                3, of(9, "group.1=1:2:3;group.2=4:5:6;group.3=7:8:9").tolerableFailures(_ -> true));
    }

    @Test
    @DisplayName("b278: a voter without weight cannot become leader")
    void votersWithoutWeightCannotLead() {
        var ensemble = of(3, "group.1=1:2:3;weight.2=0");
        assertTrue(ensemble.mayLead(1));
        assertFalse(ensemble.mayLead(2));
    }

    @Test
    @DisplayName(
            "/zookeeper/config lists groups, the weight of each voter and the version, as in"
                    + " ZooKeeper")
    void text() {
        assertEquals(
                """
                server.1=h1:1:2:participant
                server.2=h2:1:2:participant
                server.3=h3:1:2:participant
                group.1=1:3
                group.7=2
                weight.1=1
                weight.2=4
                weight.3=1
                version=10\
                """,
                of(3, "group.7=2;group.1=1:3;weight.2=4").withVersion(16).text());
        assertEquals(of(2, "group.1=1:2"), of(2, "group.1=1:2;weight.1=1"), "said or not, it is 1");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    group.1=1:2            | server.3 is in no group: with groups every participant must be in one
                    group.1=1:2:3;group.2=3 | group.2=3 is invalid: member 3 is listed twice; each member can be in one group
                    group.1=1:2:3;group.1=1 | group.1=1 is invalid: group.1 is given twice
                    group.1=1:2:3:4        | group.1=1:2:3:4 is invalid: there is no server.4
                    group.1=1:2:3;weight.5=2 | weight.5=2 is invalid: there is no server.5
                    group.x=1:2:3          | group.x=1:2:3 is invalid: it must be an integer of at least 0
                    group.1=1:two          | group.1=1:two is invalid: it must be an integer from 1 to 254
                    group.1=               | group.1= is invalid: it must be an integer from 1 to 254
                    weight.1=-1            | weight.1=-1 is invalid: it must be an integer of at least 0
                    weight.1=1;weight.1=1  | weight.1=1 is invalid: weight.1 is given twice
                    weight.1=3             | weight.1 is invalid without groups: group.N=myid:myid:... must name every participant
                    group.1=1:2:3;weight.1=0;weight.2=0;weight.3=0 | weight.* leaves no quorum: at least one participant must have a weight above 0
                    """)
    void invalidLinesAreRejectedWithTheReason(String lines, String expected) {
        var e = assertThrows(IllegalArgumentException.class, () -> of(3, lines));
        assertEquals(expected, e.getMessage());
    }
}
