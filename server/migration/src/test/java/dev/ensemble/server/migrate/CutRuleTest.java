package dev.ensemble.server.migrate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.migrate.HostReport.State;
import dev.ensemble.server.model.MemberLine;
import dev.ensemble.server.model.QuorumConfig;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/// The rules by which hosts agree without a leader, checked over all quorums.
final class CutRuleTest {
    private static CutRule rule(int voters) {
        var members =
                new ArrayList<>(List.of(MemberLine.parse("server.99=observer:2888:3888:observer")));
        IntStream.rangeClosed(1, voters)
                .forEach(id -> members.add(MemberLine.parse("" + id, "zk" + id + ":2888:3888")));
        return new CutRule(QuorumConfig.declared("", members));
    }

    private static HostReport report(int myid, State state, long epoch, long zxid) {
        return new HostReport(myid, state, epoch, zxid);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 7})
    void theWinnerHasWhatAnyQuorumHasLogged(int voters) {
        CutRule rule = rule(voters);
        for (int set = 0; set < 1 << voters; set++) {
            int logged = set;
            IntPredicate hasWrite = id -> id <= voters && (logged >> (id - 1) & 1) == 1;
            if (rule.ensemble().isQuorum(hasWrite)) {
                var reports = new HashMap<Integer, HostReport>();
                rule.deciders()
                        .forEach(id ->
                                reports.put(
                                        id,
                                        report(id, State.STOPPED, 1, hasWrite.test(id) ? 2 : 1)));

                assertTrue(
                        hasWrite.test(rule.winner(reports)),
                        "logged by " + Integer.toBinaryString(set));
            }
        }
    }

    @Test
    void nobodyWinsUntilAllDecidersAreStopped() {
        assertEquals(
                0,
                rule(3).winner(
                                Map.of(
                                        1,
                                        report(1, State.STOPPED, 1, 9),
                                        2,
                                        HostReport.of(2, State.UNKNOWN),
                                        3,
                                        report(3, State.STOPPED, 1, 9))));
    }

    @Test
    void aLaterEpochBeatsALongerLog() {
        assertEquals(
                1,
                rule(3).winner(
                                Map.of(
                                        1,
                                        report(1, State.STOPPED, 2, 5),
                                        2,
                                        report(2, State.STOPPED, 1, 9))));
    }

    @Test
    void theLeaderStopsLastOfTheDeciders() {
        assertEquals(List.of(2, 3), rule(5).predecessors(1, 1));
        assertEquals(List.of(), rule(5).predecessors(2, 1));
        assertEquals(List.of(1, 2, 3), rule(5).predecessors(99, 4));
    }

    @ParameterizedTest
    @CsvSource({
        "ZOOKEEPER,STOPPED,true",
        "ABORTING,ABORTING,true",
        "ABORTING,STOPPED,false",
        "ABORTING,UNKNOWN,false",
        "ZOOKEEPER,CUT,false"
    })
    void abortsOnlyIfNobodyCanCutOver(State one, State other, boolean expected) {
        assertEquals(
                expected,
                CutRule.mayAbort(List.of(HostReport.of(2, one), HostReport.of(3, other))));
    }

    @Test
    void exportsAreOrderedLikeTheLogs() {
        List<HostReport> all =
                List.of(
                        report(1, State.RETURNING, 7, 3),
                        report(2, State.EXPORTED, 7, 4),
                        report(3, State.RETURNING, 7, 4));
        List<Long> epochs = all.stream().map(each -> CutRule.exportEpoch(each, all)).toList();

        assertTrue(
                7 < epochs.get(0)
                        && epochs.get(0) < epochs.get(1)
                        && epochs.get(1) < CutRule.acceptedEpoch(all),
                "" + epochs);
        assertEquals(epochs.get(1), epochs.get(2));
    }
}
