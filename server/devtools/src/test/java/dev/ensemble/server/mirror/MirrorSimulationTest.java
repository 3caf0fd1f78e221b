package dev.ensemble.server.mirror;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.simulation.core.Violation;
import dev.ensemble.server.testkit.TestEffort;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;
import org.slf4j.LoggerFactory;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// Runs [MirrorSimulation] with many seeds.
///
/// `-Densemble.seeds=N` runs another number of them, `-Densemble.seed=N` only one and prints every
/// event.
final class MirrorSimulationTest {
    private static final int SEEDS = Integer.getInteger("ensemble.seeds", TestEffort.times(100));

    /// Number of seeds to try for a mutation that its own seed no longer detects.
    private static final int SEEDS_PER_MUTATION = 1000;

    private static final int WORKERS = Runtime.getRuntime().availableProcessors();

    /// Loggers of the simulated code, which logs a warning for each fault.
    private static final List<Logger> LOGGERS =
            List.of(
                    (Logger) LoggerFactory.getLogger(MirrorFollower.class),
                    (Logger) LoggerFactory.getLogger(MirrorData.class));

    @TempDir static Path directory;

    private static Config config;

    @BeforeAll
    static void start() throws Exception {
        Path file = directory.resolve("zoo.cfg");
        Files.writeString(
                file,
                "dataDir="
                        + directory
                        + "\nclientPort=2181\ntickTime=500\ninitLimit=10\nsyncLimit=4\n"
                        + "ensembleId=moved\nadmin.enableServer=false\n"
                        + "server.1=127.0.0.1:2889:3889\nserver.2=127.0.0.2:2889:3889\n"
                        + "server.3=127.0.0.3:2889:3889\n");
        config = Config.load(file, OptionalInt.of(1));
        LOGGERS.forEach(each -> each.setLevel(Level.OFF));
    }

    @AfterAll
    static void stop() {
        LOGGERS.forEach(each -> each.setLevel(null));
    }

    /// Runs seeds from 1 on until one of them fails.
    ///
    /// @return the violations of the seeds that ran, by seed
    private static Map<Long, Violation> run(
            int seeds, MirrorMutation mutation, Set<MirrorSituation> met)
            throws InterruptedException {
        var next = new AtomicLong();
        var violations = new TreeMap<Long, Violation>();
        var workers = new ArrayList<Thread>();
        for (int i = 0; i < WORKERS; i++) {
            // Each run switches threads constantly, which is fast with virtual threads.
            workers.add(
                    Thread.ofVirtual()
                            .start(() -> {
                                for (long seed = next.incrementAndGet();
                                        seed <= seeds;
                                        seed = next.incrementAndGet()) {
                                    try {
                                        Set<MirrorSituation> found =
                                                simulation(seed, mutation, null).run();
                                        synchronized (met) {
                                            met.addAll(found);
                                        }
                                    } catch (Violation e) {
                                        synchronized (violations) {
                                            violations.put(seed, e);
                                        }
                                        next.set(seeds);
                                    }
                                }
                            }));
        }
        for (Thread each : workers) {
            each.join();
        }
        return violations;
    }

    private static MirrorSimulation simulation(
            long seed, MirrorMutation mutation, @Nullable Consumer<String> live) {
        return simulation(seed, mutation, mutation.shownBy(), live);
    }

    private static MirrorSimulation simulation(
            long seed, MirrorMutation mutation, MirrorPlan plan, @Nullable Consumer<String> live) {
        return new MirrorSimulation(seed, mutation, plan, config, live);
    }

    @Test
    void survivesEverySeed() throws InterruptedException {
        Long only = Long.getLong("ensemble.seed");
        if (only != null) {
            var _ = simulation(only, MirrorMutation.NONE, System.out::println).run();
            return;
        }
        Set<MirrorSituation> met = EnumSet.noneOf(MirrorSituation.class);
        run(SEEDS, MirrorMutation.NONE, met)
                .forEach((seed, violation) ->
                        fail("seed " + seed + ": " + violation.getMessage(), violation));
        assertEquals(
                Set.of(),
                EnumSet.complementOf(EnumSet.copyOf(met)),
                "situations that no seed has met");
    }

    @ParameterizedTest
    @EnumSource(mode = Mode.EXCLUDE, names = "NONE")
    void noticesEveryMutation(MirrorMutation mutation) throws InterruptedException {
        long seed = mutation.seed();
        if (!isNoticed(mutation, seed)) {
            Map<Long, Violation> found =
                    run(SEEDS_PER_MUTATION, mutation, EnumSet.noneOf(MirrorSituation.class));
            assertTrue(!found.isEmpty(), "no seed finds " + mutation);
            seed = found.keySet().iterator().next();
            System.out.printf("%s is noticed by seed %d%n", mutation, seed);
        }
        // The same run passes without the mutation, so the violation came from the mutation.
        var _ = simulation(seed, MirrorMutation.NONE, mutation.shownBy(), null).run();
    }

    private static boolean isNoticed(MirrorMutation mutation, long seed) {
        try {
            var _ = simulation(seed, mutation, null).run();
            return false;
        } catch (Violation _) {
            return true;
        }
    }

    @Test
    void sameSeedGivesSameRun() {
        for (long seed = 1; seed <= 3; seed++) {
            assertEquals(events(seed), events(seed));
        }
    }

    private static List<String> events(long seed) {
        var events = new ArrayList<String>();
        var _ = simulation(seed, MirrorMutation.NONE, events::add).run();
        return events;
    }
}
