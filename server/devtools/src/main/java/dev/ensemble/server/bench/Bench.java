package dev.ensemble.server.bench;

import dev.ensemble.server.bench.load.LoadGenerator;
import dev.ensemble.server.bench.load.LoadMix;
import dev.ensemble.server.bench.load.LoadPlan;
import dev.ensemble.server.bench.load.LoadResult;
import dev.ensemble.server.shell.Shell;
import dev.ensemble.server.shell.client.ConnectString;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;

/// `ensemble bench`: puts load on servers and prints the measured results.
@Command(
        name = "bench",
        description =
                "Puts load on servers with ZooKeeper's protocol, and prints"
                        + " throughput, latency and CPU time.",
        subcommands = {
            CompareBenchmark.class,
            BuildBenchmark.class,
            FailoverBenchmark.class,
            PartitionsBenchmark.class,
            SizingBenchmark.class,
            BusyMachineBenchmark.class,
            FairSharesBenchmark.class,
            RollingRestartBenchmark.class,
            ManySessionsBenchmark.class,
            MirrorCutBenchmark.class,
            StartupBenchmark.class,
            StoringBenchmark.class,
            WriteCostBenchmark.class,
            IdleBenchmark.class,
            BenchStore.class,
            DiagnosisBenchmark.class,
            HistoryBenchmark.class,
            ImportBenchmark.class,
            Microbenchmark.OfTree.class,
            Microbenchmark.OfWatches.class,
            Microbenchmark.OfFastPaths.class
        },
        mixinStandardHelpOptions = true,
        sortOptions = false,
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:every request succeeded",
            "1:some requests failed, or connections were lost",
            "2:the command or its arguments are invalid",
            "3:the servers cannot be reached"
        })
public final class Bench implements Callable<Integer> {
    @Option(
            names = {"-server", "--server"},
            paramLabel = "HOST:PORT",
            defaultValue = "localhost:2181",
            description =
                    "Servers, separated by commas. Connections are spread over them"
                            + " (${DEFAULT-VALUE}).")
    private String server = "";

    @Option(
            names = "--connections",
            defaultValue = "16",
            description = "Number of sessions (${DEFAULT-VALUE}).")
    private int connections;

    @Option(
            names = "--outstanding",
            defaultValue = "16",
            description =
                    "Maximum number of pending requests on each connection"
                            + " (${DEFAULT-VALUE}).")
    private int outstanding;

    @Option(
            names = "--rate",
            paramLabel = "PER-SECOND",
            defaultValue = "0",
            description = {
                "Requests per second of all connections together, evenly spread."
                        + " Latency then counts from the time at which a request was due. 0:"
                        + " each answer triggers the next request (${DEFAULT-VALUE})."
            })
    private int rate;

    @Option(
            names = "--reads",
            paramLabel = "PERCENT",
            defaultValue = "0",
            description =
                    "Percentage of getData requests; all others are setData (${DEFAULT-VALUE}).")
    private int reads;

    @Option(
            names = "--size",
            defaultValue = "100",
            description = "Bytes of data in each znode (${DEFAULT-VALUE}).")
    private int size;

    @Option(
            names = "--znodes",
            defaultValue = "1000",
            description = "Number of znodes, chosen at random for each request (${DEFAULT-VALUE}).")
    private int znodes;

    @Option(
            names = "--seconds",
            defaultValue = "10",
            description = "Duration of the measurement (${DEFAULT-VALUE}).")
    private int seconds;

    @Option(
            names = "--warm-up",
            defaultValue = "5",
            description = "Seconds of load before the measurement (${DEFAULT-VALUE}).")
    private int warmUp;

    @Option(
            names = "--threads",
            defaultValue = "1",
            description = "Number of threads of the load generator (${DEFAULT-VALUE}).")
    private int threads;

    @Option(
            names = "--pids",
            split = ",",
            description =
                    "Process ids of local servers, to print CPU time for each operation (from"
                            + " /proc).")
    private List<Long> pids = List.of();

    @Option(
            names = "--seed",
            defaultValue = "1",
            description = "Seed of all random choices (${DEFAULT-VALUE}).")
    private long seed;

    @Mixin private ResultPrinter figures = new ResultPrinter();

    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException, InterruptedException {
        LoadPlan plan = plan();
        LoadResult result;
        try {
            result = LoadGenerator.run(plan);
        } catch (IOException e) {
            System.err.println(e.getMessage());
            return Shell.NOT_CONNECTED;
        }
        figures.print(result.figures());
        return result.isClean() ? Shell.OK : Shell.REJECTED;
    }

    private LoadPlan plan() {
        check(spec, "--connections", connections, 1, 100_000);
        check(spec, "--outstanding", outstanding, 1, 100_000);
        check(spec, "--rate", rate, 0, 10_000_000);
        check(spec, "--reads", reads, 0, 100);
        check(spec, "--size", size, 0, 1_000_000);
        check(spec, "--znodes", znodes, 1, 10_000_000);
        check(spec, "--seconds", seconds, 1, 86_400);
        check(spec, "--warm-up", warmUp, 0, 86_400);
        check(spec, "--threads", threads, 1, 1024);
        try {
            return new LoadPlan(
                    ConnectString.parse(server),
                    new LoadMix("load", connections, outstanding, rate, reads, size),
                    znodes,
                    Duration.ofSeconds(warmUp),
                    Duration.ofSeconds(seconds),
                    threads,
                    pids,
                    seed);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), "-server: " + e.getMessage(), e);
        }
    }

    static void check(CommandSpec spec, String option, int value, int least, int most) {
        if (value < least || value > most) {
            throw new ParameterException(
                    spec.commandLine(),
                    "invalid " + option + " '" + value + "': expected " + least + " to " + most);
        }
    }
}
