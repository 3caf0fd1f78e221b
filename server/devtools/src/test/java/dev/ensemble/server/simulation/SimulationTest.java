package dev.ensemble.server.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import static java.util.Map.entry;

import dev.ensemble.server.simulation.core.Violation;
import dev.ensemble.server.testkit.TestEffort;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// Runs simulated ensembles under faults. More seeds: `./ensemble simulate --seeds N --from S`.
final class SimulationTest {
    /// Seeds that always run. More follow until every situation of [Coverage] has occurred.
    private static final int SEEDS = TestEffort.times(100);

    /// Number of seeds within which every situation must occur.
    private static final int MOST_SEEDS = Math.max(4000, SEEDS);

    private static final int BATCH = 50;

    /// The only faults of some runs. They produce a leader without a vote in one of thirty seeds,
    /// while the usual faults do so in none of 250.
    private static final Set<Fault> CHANGES =
            Set.of(Fault.SPLIT, Fault.HAND_OVER, Fault.CHANGE_MEMBERS);

    /// Seeds that reach rare situations with these faults. If a change of the simulation
    /// invalidates them, the test runs more seeds and prints those that belong here.
    private static final List<Long> CHANGES_SEEDS = List.of(116L, 180L, 224L, 290L, 344L);

    /// Seeds that reach, with the usual faults, the situations that the first 100 do not.
    private static final List<Long> RARE_SEEDS = List.of(139L, 211L, 379L, 415L, 479L, 670L, 793L);

    /// Number of seeds to try for each mutation. It is enough to expose each of them.
    private static final int SEEDS_PER_MUTATION = 1000;

    /// The first seed that detects each mutation, unless it is 1. If a change of the simulation
    /// invalidates one, the test searches and prints what belongs here.
    private static final Map<Mutation, Long> NOTICING_SEEDS =
            Map.ofEntries(
                    entry(Mutation.PROMISE_FORGOTTEN, 40L),
                    entry(Mutation.INCARNATION_KEPT, 8L),
                    entry(Mutation.STARTS_IN_MEMORY, 16L),
                    entry(Mutation.ACKS_OF_ANY_EPOCH, 28L),
                    entry(Mutation.SYNC_AT_COMMIT_POINT, 89L),
                    entry(Mutation.SYNC_WITHOUT_A_QUORUM, 18L),
                    entry(Mutation.HISTORY_UNDERSTATED, 26L),
                    entry(Mutation.STAYS_IDLE, 3L),
                    entry(Mutation.LEVEL_OVERSTATED, 17L),
                    entry(Mutation.ROUND_TRIPS_IGNORED, 3L),
                    entry(Mutation.TRUNCATES_TOO_MUCH, 14L),
                    entry(Mutation.PROMISE_MISCOUNTED, 43L),
                    entry(Mutation.PROGRESS_IGNORED, 4L),
                    entry(Mutation.LETS_ANYBODY_IN, 66L),
                    entry(Mutation.RECOVERY_CUTS_TOO_MUCH, 2L),
                    entry(Mutation.COMMIT_POINT_TOO_HIGH, 5L),
                    entry(Mutation.MESSAGES_LOST, 4L),
                    entry(Mutation.SUSPECT_FILES_DELETED, 8L),
                    entry(Mutation.STARTS_FORGOTTEN, 2L),
                    entry(Mutation.EPOCH_COPIED_WITHOUT_LOG, 31L),
                    entry(Mutation.HEARTBEATS_WAIT_FOR_WORK, 54L),
                    entry(Mutation.REACH_UNREPORTED, 10L),
                    entry(Mutation.LEASES_IGNORED, 14L));

    @Test
    void survivesEverySeed() {
        var coverage = new Coverage();
        CHANGES_SEEDS.forEach(seed -> runInto(coverage, seed, CHANGES));
        RARE_SEEDS.forEach(seed -> runInto(coverage, seed, Set.of()));
        int done = 0;
        while (done < SEEDS || (done < MOST_SEEDS && !missing(coverage).isEmpty())) {
            boolean further = done >= SEEDS;
            LongStream.rangeClosed(done + 1, done + BATCH)
                    .parallel()
                    .forEach(seed -> {
                        Set<Fault> only = further && seed % 2 == 0 ? CHANGES : Set.of();
                        List<Coverage.Situation> found = runInto(coverage, seed, only);
                        if (further && !found.isEmpty()) {
                            System.out.printf("rare seed %d, faults %s: %s%n", seed, only, found);
                        }
                    });
            done += BATCH;
        }
        System.out.printf("%s%d seeds%n", coverage, done);
        assertEquals(List.of(), missing(coverage), "situations that no seed met");
        long taken = coverage.countOf(Coverage.Situation.LOCKS_OF_ENDED_SESSIONS_TAKEN);
        assertTrue(taken >= done / 2, "only " + taken + " locks were taken from another session");
    }

    /// Returns the situations that no earlier seed has reached.
    private static List<Coverage.Situation> runInto(Coverage coverage, long seed, Set<Fault> only) {
        var seeds = new SeedRunner(0, Mutation.NONE, only);
        seeds.run(seed, null).ifPresent(violation -> fail(violation.getMessage(), violation));
        Coverage own = seeds.coverage();
        synchronized (coverage) {
            List<Coverage.Situation> found =
                    missing(coverage).stream().filter(what -> own.countOf(what) > 0).toList();
            coverage.add(own);
            return found;
        }
    }

    private static List<Coverage.Situation> missing(Coverage coverage) {
        return Stream.of(Coverage.Situation.values())
                .filter(what -> coverage.countOf(what) == 0)
                .toList();
    }

    /// Regression seeds, each with the behavior that it needs. After a change of the simulation
    /// itself, a different seed may be the one that fails without it.
    @ParameterizedTest(name = "seed {0} with {1} members: {2}")
    @CsvSource({
        "1055, 5, a member that learned votes before it knows the founding configuration committed",
        "10620, 5, a misleading vote for a member that cannot lead does not outlive the faults",
        "2754, 5, a member leaves a chosen leader that does not hear it",
        "808, 3, a member whose configuration lags joins the elected leader",
        "402, 5, a member that promised a later epoch to somebody else joins again",
        "75, 3, a learner that is not heard from is dropped",
        "2666, 5, what a learner asked during a hand-over and asks again is done once",
        "2734, 3, a close in several steps is done once for a learner that asks again",
        "3055172, 5, a connect whose refusal waits for a quorum check is done once if repeated",
        "3030168, 3, a member that is cut off may take a new global session for a local one",
        "4019766, 3, a local session cannot write after a close that follows a failed upgrade",
        "530000543, 5, a local session that is closed before its upgrade is not revived by it",
        "550001323, 3, a quorum-loss recovery does not lower the feature level",
        "530022356, 5, a quorum-loss recovery may choose a member that does not know it is a voter",
        "530028431, 5, a leader without a quorum may truncate what a later epoch commits"
    })
    void fixedSeedsPass(long seed, int members, String what) {
        new SeedRunner(members, Mutation.NONE)
                .run(seed, null)
                .ifPresent(violation -> fail(what + ": " + violation.getMessage()));
    }

    @ParameterizedTest
    @EnumSource(mode = Mode.EXCLUDE, names = "NONE")
    void noticesEveryMutation(Mutation mutation) {
        long first = NOTICING_SEEDS.getOrDefault(mutation, 1L);
        OptionalLong noticed =
                LongStream.concat(
                                LongStream.of(first), LongStream.rangeClosed(1, SEEDS_PER_MUTATION))
                        .filter(seed -> new SeedRunner(0, mutation).run(seed, null).isPresent())
                        .findFirst();
        assertTrue(noticed.isPresent(), "no seed finds " + mutation);
        long seed = noticed.getAsLong();
        if (seed != first) {
            System.out.printf("%s is noticed by seed %d%n", mutation, seed);
        }
        // The same run passes without the mutation, so the violation came from the mutation. Runs
        // with all faults are among those of `survivesEverySeed`.
        if (!mutation.shownBy().isEmpty() || seed > SEEDS) {
            new SeedRunner(0, Mutation.NONE, mutation.shownBy())
                    .run(seed, null)
                    .ifPresent(violation -> fail(violation.getMessage(), violation));
        }
    }

    /// Members that treat any delay as a failure cause unnecessary elections.
    @Test
    void noticesUnneededElections() {
        assertTrue(
                LongStream.rangeClosed(1, SEEDS_PER_MUTATION)
                        .mapToObj(seed -> new SeedRunner(0, Mutation.IMPATIENT).run(seed, null))
                        .flatMap(Optional::stream)
                        .anyMatch(violation ->
                                String.valueOf(violation.getMessage())
                                        .contains("unneeded election")));
    }

    @ParameterizedTest
    @ValueSource(longs = {2, 3, 5})
    void sameSeedGivesSameRun(long seed) {
        assertEquals(hash(seed), hash(seed));
    }

    /// Returns a hash over all events of a run.
    private static long hash(long seed) {
        long[] hash = new long[1];
        Optional<Violation> violation =
                new SeedRunner(0, Mutation.NONE)
                        .run(seed, line -> hash[0] = 31 * hash[0] + line.hashCode());
        assertTrue(violation.isEmpty());
        return hash[0];
    }
}
