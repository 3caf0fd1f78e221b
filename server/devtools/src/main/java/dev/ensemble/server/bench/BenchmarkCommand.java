package dev.ensemble.server.bench;

import ch.qos.logback.classic.Level;

import dev.ensemble.server.bench.cluster.Jvm;
import dev.ensemble.server.bench.cluster.Library;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.process.LogSettings;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;

/// A subcommand of `ensemble bench` that may need libraries which are not shipped.
abstract class BenchmarkCommand implements Callable<Integer> {
    @Option(
            names = "--repository",
            paramLabel = "URL",
            defaultValue = Library.MAVEN_CENTRAL,
            description =
                    "Maven repository for libraries that are not shipped: ZooKeeper, Curator, JMH"
                            + " (${DEFAULT-VALUE}).")
    private URI repository = URI.create(Library.MAVEN_CENTRAL);

    @Spec private CommandSpec spec = CommandSpec.create();

    /// Checks the options before anything is downloaded or started.
    abstract void validate();

    /// Returns the libraries that the benchmark's own classes call.
    List<Library> libraries() {
        return List.of();
    }

    /// Runs the benchmark and returns the exit code.
    abstract int run() throws Exception;

    @Override
    public final Integer call() throws Exception {
        validate();
        if (!libraries().isEmpty()) {
            // The client libraries log every connection, which would clutter the results.
            new LogSettings(Level.ERROR, false).apply();
        }
        try {
            return libraries().stream().allMatch(Library::isOnClassPath)
                    ? run()
                    : runWithLibraries();
        } catch (IOException e) {
            System.err.println(FileProblem.describe(e));
            return 1;
        }
    }

    /// Runs the same command in a JVM that has the libraries on its class path.
    private int runWithLibraries() throws IOException, InterruptedException {
        List<Path> jars = new ArrayList<>();
        for (Library library : libraries()) {
            jars.addAll(fetch(library));
        }
        List<String> command = Jvm.ensemble(List.of(), jars);
        command.addAll(spec.root().commandLine().getParseResult().originalArgs());
        Process process = new ProcessBuilder(command).inheritIO().start();
        Runtime.getRuntime()
                .addShutdownHook(
                        new Thread(() -> {
                            process.destroy();
                            process.onExit().join();
                        }));
        return process.waitFor();
    }

    final List<Path> fetch(Library library) throws IOException {
        String cache = System.getenv("XDG_CACHE_HOME");
        Path caches =
                cache == null || cache.isEmpty()
                        ? Path.of(System.getProperty("user.home"), ".cache")
                        : Path.of(cache);
        return library.fetch(
                repository,
                caches.resolve("ensemble").resolve(library.name().toLowerCase(Locale.ROOT)));
    }

    final void check(String option, int value, int least, int most) {
        Bench.check(spec, option, value, least, most);
    }

    final ParameterException invalid(String message) {
        return new ParameterException(spec.commandLine(), message);
    }
}
