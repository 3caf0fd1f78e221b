package dev.ensemble.server.it;

import dev.ensemble.server.testkit.Processes;
import dev.ensemble.server.testkit.Repository;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// AOT caches for the processes that tests start. Each kind of process has a directory below
/// `server/it/target`, filled by the first test that needs it.
final class AotCache {
    private static final String NAME = "server.aot";
    private static final String UNFINISHED = "unfinished.aot";
    private static final int TRAINING_SECONDS = 300;

    private AotCache() {}

    /// A step in building a cache.
    interface Step {
        void run(Path directory) throws IOException, InterruptedException;
    }

    /// The workload for a training run.
    interface Use {
        void of(Process training) throws IOException, InterruptedException;
    }

    /// Returns the directory with the files of this kind and identity.
    ///
    /// @param identity identifies everything that the cache depends on; directories with another
    ///   identity are deleted
    /// @param files writes the files that the cache refers to
    /// @param training builds the cache in the directory's final location, since the cache contains
    ///   paths
    static Path directory(String kind, String identity, Step files, Step training)
            throws IOException, InterruptedException {
        Path all = Files.createDirectories(Repository.file("server/it/target/" + kind));
        Path directory = all.resolve(identity);
        // Tests run in several processes concurrently.
        try (var file =
                        FileChannel.open(
                                all.resolve("lock"),
                                StandardOpenOption.CREATE,
                                StandardOpenOption.WRITE);
                var _ = file.lock()) {
            if (!Files.exists(directory)) {
                deleteEarlier(all);
                Path unfinished = Files.createDirectory(all.resolve("unfinished"));
                files.run(unfinished);
                Files.move(unfinished, directory, StandardCopyOption.ATOMIC_MOVE);
                training.run(directory);
            }
        }
        return directory;
    }

    private static void deleteEarlier(Path all) throws IOException {
        try (Stream<Path> earlier = Files.walk(all)) {
            for (Path file : earlier.sorted(Comparator.reverseOrder()).toList()) {
                if (!file.equals(all) && !file.endsWith("lock")) {
                    Files.delete(file);
                }
            }
        }
    }

    /// Returns the option that makes a training run write its cache.
    static String output(Path directory) {
        return "-XX:AOTCacheOutput=" + directory.resolve(UNFINISHED);
    }

    /// Runs a program that was given [#output]. Without the cache the tests only take longer.
    ///
    /// @param use stops the program, unless it exits by itself
    static void train(Path directory, List<String> command, Use use)
            throws IOException, InterruptedException {
        Path log = directory.resolve("training.log");
        Process training = Processes.start(new ProcessBuilder(command), log);
        try {
            use.of(training);
            // A training run that fails halfway also leaves a cache.
            if (training.waitFor(TRAINING_SECONDS, TimeUnit.SECONDS)
                    && Files.exists(directory.resolve(UNFINISHED))) {
                Files.move(directory.resolve(UNFINISHED), directory.resolve(NAME));
            } else {
                System.err.println("servers start without an AOT cache; see " + log);
            }
        } finally {
            training.destroyForcibly();
        }
    }

    /// Returns the options with which a JVM uses the cache, if there is one.
    static List<String> options(Path directory) {
        Path cache = directory.resolve(NAME);
        return Files.exists(cache)
                ? List.of("-XX:AOTCache=" + cache, "-Xlog:aot=off", "-Xlog:cds=off")
                : List.of();
    }
}
