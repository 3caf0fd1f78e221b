package dev.ensemble.server.bench;

import dev.ensemble.server.bench.cluster.Library;
import dev.ensemble.server.bench.cluster.Testbed;

import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/// A benchmark that starts servers on this machine. The servers are killed when it finishes, and
/// their data is deleted unless it fails.
abstract class ClusterBenchmark extends BenchmarkCommand {
    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description =
                    "Directory for temporary data, on the disk that is to be measured (the system's"
                            + " temporary directory).")
    private Path directory = Path.of(System.getProperty("java.io.tmpdir"));

    /// Measures and prints the results.
    ///
    /// @throws IOException if a server does not start, or a request fails unexpectedly
    abstract void measure(Testbed testbed) throws Exception;

    @Override
    final int run() throws Exception {
        if (!Files.isDirectory(directory)) {
            throw invalid("invalid --dir '" + directory + "': no such directory");
        }
        String launcher = System.getenv("ENSEMBLE_LAUNCHER");
        try (var testbed =
                new Testbed(
                        directory,
                        launcher == null ? null : Path.of(launcher),
                        () -> fetch(Library.ZOOKEEPER))) {
            try {
                measure(testbed);
            } catch (IOException e) {
                if (testbed.keepLogs()) {
                    System.err.println("the servers' logs are in " + testbed.directory());
                }
                throw e;
            }
        }
        return 0;
    }

    /// Returns the launcher that an argument names: the script itself, or a checkout or an unpacked
    /// release that contains it.
    final Path launcher(String option, Path build) {
        return Stream.of(build, build.resolve("ensemble"), build.resolve("bin/ensemble"))
                .filter(path -> Files.isRegularFile(path) && Files.isExecutable(path))
                .findFirst()
                .orElseThrow(() ->
                        invalid(
                                "invalid "
                                        + option
                                        + " '"
                                        + build
                                        + "': expected a checkout, an unpacked release, or its"
                                        + " script `ensemble`"))
                .toAbsolutePath();
    }
}
