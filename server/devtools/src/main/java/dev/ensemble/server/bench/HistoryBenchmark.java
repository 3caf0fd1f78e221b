package dev.ensemble.server.bench;

import dev.ensemble.server.bench.load.Median;
import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.history.ChangeLog;
import dev.ensemble.server.history.Differences;
import dev.ensemble.server.history.LastDelete;
import dev.ensemble.server.history.PastZnodes;
import dev.ensemble.server.history.Position;
import dev.ensemble.server.history.Scope;
import dev.ensemble.server.history.Undo;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.session.StampedSessions;
import dev.ensemble.server.store.disk.HistoryLimits;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.history.HistoryView;
import dev.ensemble.server.tree.Tree;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;

/// `ensemble bench history`. Counts the CPU time of its own thread, so it works on a busy machine.
@Command(
        name = "history",
        description =
                "Measures what history adds to the CPU time of a write, if every write changes"
                        + " another znode, and the CPU time of questions after all znodes were"
                        + " deleted.",
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class HistoryBenchmark implements Callable<Integer> {
    private static final int MEMBERS = 3;
    private static final int WARM_UP_ROUNDS = 2;
    private static final int STAMPED_WRITES = 500_000;
    private static final int DELETES_PER_MULTI = 1000;
    private static final String PARENT = "/parent";

    @Parameters(
            paramLabel = "DIR",
            description = "A directory for temporary files, which are deleted afterwards.")
    private Path directory = Path.of("");

    @Option(
            names = "--znodes",
            defaultValue = "500000",
            description = "Number of children under one parent (${DEFAULT-VALUE}).")
    private int znodes;

    @Option(
            names = "--size",
            defaultValue = "100",
            description = "Bytes of data in each znode (${DEFAULT-VALUE}).")
    private int size;

    @Option(
            names = "--rounds",
            defaultValue = "5",
            description = "Pairs of measurements with and without history (${DEFAULT-VALUE}).")
    private int rounds;

    @Spec private CommandSpec spec = CommandSpec.create();

    private final TxnCodec codec = new TxnCodec();
    private Tree tree = Tree.initial(BenchmarkStore.KEY);

    private interface Work {
        void run() throws IOException, InterruptedException;
    }

    private interface Trial {
        double nanosPerWrite(boolean withHistory) throws IOException, InterruptedException;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        Bench.check(spec, "--znodes", znodes, 100, 10_000_000);
        Bench.check(spec, "--size", size, 0, 1_000_000);
        Bench.check(spec, "--rounds", rounds, 1, 1000);
        try (var member = new BenchmarkStore(directory, StoreOptions.DEFAULT)) {
            commit(member, new Txn.Create(PARENT, null, Acl.OPEN, 0));
            for (int i = 0; i < znodes; i++) {
                commit(member, new Txn.Create(child(i), new byte[size], Acl.OPEN, 0));
            }
            checkpointNanos(member);
            System.out.println(
                    "| CPU time per write, three members | Without history | With history | Added"
                            + " |\n"
                            + "| --- | --- | --- | --- |");
            compare("checkpoint", on -> MEMBERS * checkpointAfterWrites(member, on));
            for (int sessions : List.of(64, 50_000)) {
                compare(
                        "encoding and decoding, " + sessions + " sessions write in turn",
                        on -> encode(sessions, on));
            }
            askAfterDeleteAll(member);
        }
        return 0;
    }

    private void compare(String name, Trial trial) throws IOException, InterruptedException {
        var without = new ArrayList<Double>();
        var with = new ArrayList<Double>();
        for (int round = -WARM_UP_ROUNDS; round < rounds; round++) {
            double off = trial.nanosPerWrite(false);
            double on = trial.nanosPerWrite(true);
            if (round >= 0) {
                without.add(off);
                with.add(on);
            }
        }
        double off = Median.of(without);
        double on = Median.of(with);
        System.out.printf("| %s | %.0f ns | %.0f ns | %.0f ns |%n", name, off, on, on - off);
    }

    private double checkpointAfterWrites(BenchmarkStore member, boolean withHistory)
            throws IOException, InterruptedException {
        member.store()
                .undoFiles()
                .setLimits(
                        withHistory
                                ? new HistoryLimits(1L << 40, Long.MAX_VALUE)
                                : HistoryLimits.OFF);
        int writes = znodes / 2;
        for (int i = 0; i < writes; i++) {
            commit(member, new Txn.SetData(child(2 * i), new byte[size], 1));
        }
        return (double) checkpointNanos(member) / writes;
    }

    /// Does what the leader and two followers do with the header of each write.
    private double encode(int sessions, boolean withHistory)
            throws IOException, InterruptedException {
        var stamps = new StampedSessions();
        var txn = new Txn.SetData(child(0), new byte[size], 1);
        List<List<Id>> identities =
                IntStream.range(0, sessions)
                        .mapToObj(i ->
                                List.of(
                                        new Id("ip", "10.2.0." + i % 250),
                                        new Id("digest", "deploy:" + "x".repeat(28))))
                        .toList();
        return (double)
                        cpuNanos(() -> {
                            for (int i = 0; i < STAMPED_WRITES; i++) {
                                int session = i % sessions;
                                String stamp =
                                        withHistory
                                                ? stamps.stamp(session, identities.get(session))
                                                : "";
                                Payload payload =
                                        codec.encode(
                                                new TxnHeader(session, 1, 1, i, 1, stamp), txn);
                                if (withHistory) {
                                    stamps.proposed(payload, identities.get(session));
                                }
                                for (int follower = 1; follower < MEMBERS; follower++) {
                                    Objects.checkIndex(
                                            codec.decode(payload.bytes()).header().sequence(),
                                            STAMPED_WRITES);
                                }
                            }
                        })
                / STAMPED_WRITES;
    }

    private void askAfterDeleteAll(BenchmarkStore member) throws IOException, InterruptedException {
        long before = tree.zxid();
        for (int first = 0; first < znodes; first += DELETES_PER_MULTI) {
            commit(
                    member,
                    new Txn.Multi(
                            IntStream.range(first, Math.min(znodes, first + DELETES_PER_MULTI))
                                    .<Txn>mapToObj(i -> new Txn.Delete(child(i)))
                                    .toList()));
        }
        commit(member, new Txn.Delete(PARENT));
        checkpointNanos(member);
        HistoryView view = member.store().openHistory();
        var scope = Scope.of(PARENT, true);
        System.out.printf("%n| After deleting %d children | CPU time |%n| --- | --- |%n", znodes);
        print(
                "first page of `history -r`",
                () ->
                        new ChangeLog(view, scope, _ -> true, 1024)
                                .page(0, Position.END, 50, () -> false));
        print(
                "first page of `diff`",
                () ->
                        Differences.forEach(
                                view, scope, before, tree.zxid(), null, 16 << 20, _ -> false));
        print(
                "plan of `undo`",
                () -> {
                    var undo =
                            new Undo(
                                    PARENT,
                                    LastDelete.zxidBefore(view, PARENT),
                                    tree.zxid(),
                                    false,
                                    false);
                    long[] steps = {0};
                    String next = null;
                    do {
                        next =
                                undo.steps(
                                        view,
                                        PastZnodes.PARENTS_FIRST,
                                        next,
                                        view.workingBytes(),
                                        _ -> steps[0]++);
                    } while (next != null);
                    if (steps[0] != znodes + 1) {
                        throw new IOException(
                                "the plan has " + steps[0] + " steps for " + znodes + " children");
                    }
                });
    }

    private static void print(String name, Work work) throws IOException, InterruptedException {
        System.out.printf("| %s | %.1f s |%n", name, cpuNanos(work) / 1e9);
    }

    private void commit(BenchmarkStore member, Txn txn) throws IOException, InterruptedException {
        tree = member.apply(tree, codec.encode(new TxnHeader(1, 1, 1, 1, 1), txn));
    }

    private long checkpointNanos(BenchmarkStore member) throws IOException, InterruptedException {
        member.awaitDisk();
        member.store().oldVersions().setNewest(tree);
        return cpuNanos(() -> {
            member.flush(tree);
            member.store().trimHistory();
        });
    }

    private static long cpuNanos(Work work) throws IOException, InterruptedException {
        long before = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        work.run();
        return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - before;
    }

    private static String child(int number) {
        return PARENT + "/item-" + (1_000_000_000L + number);
    }
}
