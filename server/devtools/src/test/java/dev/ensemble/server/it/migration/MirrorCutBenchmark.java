package dev.ensemble.server.it.migration;

import dev.ensemble.server.it.SteadyWriters;
import dev.ensemble.server.it.ZooKeeperProcesses;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// Cuts a mirror over again and again under load, with real ZooKeeper servers, and checks that no
/// session and no acknowledged write is lost.
///
/// `dev.ensemble.server.it.migration.MirrorCutBenchmark [running [stopped [kills]]]`: rounds in
/// which the ZooKeeper servers run through the cut; in which they have clients and are stopped; and
/// in which the mirror is killed at any moment of the cut and started again. See
/// `docs/dev/testing.md`.
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class MirrorCutBenchmark implements AutoCloseable {
    private static final int WRITERS = 4;

    /// Writes that each client must make before the cut and after it.
    private static final int WRITES = 50;

    /// About as long as a cut takes.
    private static final int LATEST_KILL_MILLIS = 200;

    private final Path folder;
    private final ZooKeeperProcesses servers;
    private final Random random = new Random(1);
    private final List<Long> pausesMillis = new ArrayList<>();
    private final List<String> losses = new ArrayList<>();
    private int round;
    private int refusedCuts;
    private int sealedBeforeKill;

    private MirrorCutBenchmark(Path folder) throws Exception {
        this.folder = folder;
        this.servers =
                new ZooKeeperProcesses(Files.createDirectory(folder.resolve("old")), 3)
                        .asInstalled();
        for (int id : servers.ids()) {
            servers.start(id);
        }
        servers.awaitAllSynced();
    }

    /// One cut.
    private interface Cut {
        void on(MirrorProcess mirror) throws Exception;
    }

    /// @param servesDirectly whether the clients also know the ZooKeeper servers
    private void cut(boolean servesDirectly, Cut cut) throws Exception {
        round++;
        String name = "new" + round;
        try (var mirror = new MirrorProcess(folder.resolve(name), servers)) {
            mirror.start();
            mirror.awaitReady();
            List<String> connectStrings =
                    IntStream.range(0, WRITERS)
                            .mapToObj(i -> 1 + i % servers.ids().size())
                            .map(id -> servesDirectly ? mirror.withServer(id) : mirror.address())
                            .toList();
            try (var writers = new SteadyWriters(name, connectStrings, 0)) {
                writers.await(WRITES);
                writers.resetPauses();
                cut.on(mirror);
                writers.await(WRITES);
                pausesMillis.add(writers.longestPauseMillis());
                System.out.printf("round %d: %d ms%n", round, pausesMillis.getLast());
                losses.addAll(writers.check());
            }
        }
    }

    private void cutWhileServersRun(MirrorProcess mirror) throws Exception {
        while (mirror.cut("") != MirrorProcess.DONE) {
            refusedCuts++;
        }
    }

    /// If the leader has ended too early, the servers are started again, as the manual says.
    private void cutWhenServersStop(MirrorProcess mirror) throws Exception {
        while (true) {
            int leader = servers.awaitLeader();
            Integer[] followers =
                    servers.ids().stream().filter(id -> id != leader).toArray(Integer[]::new);
            servers.kill(followers[0]);
            int _ = mirror.cut("?whenStopped=20"); // Answers when the other one may end.
            CompletableFuture<Integer> cut =
                    CompletableFuture.supplyAsync(() -> {
                        try {
                            return mirror.cut("?whenStopped=20");
                        } catch (InterruptedException e) {
                            throw new AssertionError(e);
                        }
                    });
            TimeUnit.MILLISECONDS.sleep(500 + random.nextInt(1000));
            servers.kill(followers[1]);
            if (cut.get() == MirrorProcess.DONE) {
                return;
            }
            refusedCuts++;
            for (int id : followers) {
                servers.start(id);
            }
            servers.awaitAllSynced();
            mirror.awaitReady();
        }
    }

    private void killDuringCut(MirrorProcess mirror) throws Exception {
        CompletableFuture<?> cut =
                CompletableFuture.runAsync(() -> {
                    try {
                        int _ = mirror.cut("");
                    } catch (InterruptedException e) {
                        throw new AssertionError(e);
                    }
                });
        TimeUnit.MILLISECONDS.sleep(random.nextInt(LATEST_KILL_MILLIS));
        mirror.kill();
        cut.get();
        mirror.start();
        mirror.awaitReady();
        if (mirror.isMember()) {
            sealedBeforeKill++;
        }
    }

    private void report(String what) {
        if (pausesMillis.isEmpty()) {
            return;
        }
        Collections.sort(pausesMillis);
        System.out.printf(
                "%s: %d cuts, longest time without a write: median %d ms, worst %d ms; %d refused"
                        + " and repeated; %d sessions or writes lost%n",
                what,
                pausesMillis.size(),
                pausesMillis.get(pausesMillis.size() / 2),
                pausesMillis.getLast(),
                refusedCuts,
                losses.size());
        losses.forEach(System.out::println);
        pausesMillis.clear();
        refusedCuts = 0;
    }

    @Override
    public void close() {
        servers.close();
    }

    private static int argument(String[] args, int index) {
        return index < args.length ? Integer.parseInt(args[index]) : 10;
    }

    public static void main(String[] args) throws Exception {
        Path folder = Files.createTempDirectory("mirror-cut");
        boolean isGood;
        try (var benchmark = new MirrorCutBenchmark(folder)) {
            for (int i = 0; i < argument(args, 0); i++) {
                benchmark.cut(false, benchmark::cutWhileServersRun);
            }
            benchmark.report("servers run");
            for (int i = 0; i < argument(args, 2); i++) {
                benchmark.cut(false, benchmark::killDuringCut);
            }
            benchmark.report(
                    "mirror killed, " + benchmark.sealedBeforeKill + " times behind the seal");
            for (int i = 0; i < argument(args, 1); i++) {
                benchmark.cut(true, benchmark::cutWhenServersStop);
                for (int id : benchmark.servers.ids()) {
                    benchmark.servers.kill(id);
                }
                IntStream.rangeClosed(1, 3).forEach(benchmark::restart);
                benchmark.servers.awaitAllSynced();
            }
            benchmark.report("servers stopped");
            isGood = benchmark.losses.isEmpty();
        }
        System.exit(isGood ? 0 : 1);
    }

    private void restart(int id) {
        try {
            servers.start(id);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
