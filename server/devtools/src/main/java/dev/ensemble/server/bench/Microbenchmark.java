package dev.ensemble.server.bench;

import dev.ensemble.server.bench.cluster.Library;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;

/// A benchmark of one part of the server, run by JMH in a JVM of its own. The class with JMH's
/// annotations is in the package that it measures.
abstract class Microbenchmark extends BenchmarkCommand {
    @Command(
            name = "tree",
            description = "Measures reads and writes in a tree with a million znodes.",
            mixinStandardHelpOptions = true,
            sortOptions = false)
    static final class OfTree extends Microbenchmark {
        OfTree() {
            super("TreeBenchmark");
        }
    }

    @Command(
            name = "watches",
            description = "Measures a change with few and with many watches.",
            mixinStandardHelpOptions = true,
            sortOptions = false)
    static final class OfWatches extends Microbenchmark {
        OfWatches() {
            super("WatchesBenchmark");
        }
    }

    @Command(
            name = "fast-paths",
            description =
                    "Measures each hand-written codec and fast path against the"
                            + " library code that it bypasses.",
            mixinStandardHelpOptions = true,
            sortOptions = false)
    static final class OfFastPaths extends Microbenchmark {
        OfFastPaths() {
            super("(StoredCodec|SharedSocket)Benchmark");
        }
    }

    @Option(
            names = "--include",
            paramLabel = "REGEX",
            description = "Run only the benchmark methods whose name contains a match.")
    private Pattern include = Pattern.compile("");

    @Option(
            names = "--iterations",
            paramLabel = "N",
            defaultValue = "5",
            description =
                    "Measurements of each method, after as many for warm-up (${DEFAULT-VALUE}).")
    private int iterations;

    @Option(
            names = "--millis",
            paramLabel = "N",
            defaultValue = "1000",
            description = "Duration of each iteration (${DEFAULT-VALUE}).")
    private int millis;

    @Option(names = "--allocations", description = "Also measure the allocated bytes.")
    private boolean allocations;

    private final String classes;

    /// @param classes regular expression for the simple names of the benchmark classes
    Microbenchmark(String classes) {
        this.classes = classes;
    }

    @Override
    void validate() {
        check("--iterations", iterations, 1, 1000);
        check("--millis", millis, 1, 3_600_000);
    }

    @Override
    List<Library> libraries() {
        return List.of(Library.JMH);
    }

    @Override
    int run() throws IOException {
        String methods = "\\." + classes + "\\..*(?:" + include + ")";
        if (!JmhRunner.run(methods, iterations, millis, allocations)) {
            throw invalid("invalid --include '" + include + "': no benchmark method matches");
        }
        return 0;
    }
}
