package dev.ensemble.server.bench;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;

/// `ensemble bench store`: measures a disk with the storage code of a member, without servers and
/// clients.
@Command(
        name = "store",
        description =
                "Measures a disk as a member uses it: syncs of the log for several batch sizes,"
                        + " with preallocated and with growing files, and the time to store changed"
                        + " znodes and to load all of them.",
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class BenchStore implements Callable<Integer> {
    @Parameters(
            paramLabel = "DIR",
            description =
                    "A directory on that disk. Temporary files in it are deleted" + " afterwards.")
    private Path directory = Path.of("");

    @Option(
            names = "--znodes",
            defaultValue = "100000",
            description = "Number of znodes in the stored tree (${DEFAULT-VALUE}).")
    private int znodes;

    @Option(
            names = "--size",
            defaultValue = "100",
            description = "Bytes of data in each znode (${DEFAULT-VALUE}).")
    private int size;

    @Option(
            names = "--millis",
            defaultValue = "2000",
            description =
                    "Duration of each of the eight measurements of the log (${DEFAULT-VALUE}).")
    private int millis;

    @Mixin private ResultPrinter figures = new ResultPrinter();

    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException, InterruptedException {
        Bench.check(spec, "--znodes", znodes, 100, 10_000_000);
        Bench.check(spec, "--size", size, 0, 1_000_000);
        Bench.check(spec, "--millis", millis, 1, 3_600_000);
        if (!Files.isDirectory(directory)) {
            throw new ParameterException(
                    spec.commandLine(), directory + ": the directory does not exist");
        }
        figures.print(new StoreBenchmark(directory, znodes, size, millis).run());
        return 0;
    }
}
