package dev.ensemble.server.zookeeper.files;

import dev.ensemble.server.files.AtomicFile;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// Keeps a stopped ZooKeeper server from starting again, on its old data or empty, without changing
/// its snapshots and logs (safety rule 22).
///
/// Text files named like the newest transaction log do that: every version from 3.4 on, standalone
/// or not, exits when its recovery reaches one, and autopurge never deletes the newest log. They
/// are in `dataDir` too, so that a server whose log volume is missing does not start from a
/// snapshot.
public record StartBlocker(Path dataDir, Path dataLogDir) {
    /// ZooKeeper 3.6 and later open the first one and print its name. Earlier versions ignore a
    /// name with a suffix. [ZooKeeperDataDir] treats neither as a log, in any release: the second
    /// one has 17 digits.
    private static final List<String> NAMES =
            List.of("log.7ffffffffffffffe.migrated-to-ensemble", "log.07fffffffffffffff");

    private static final String EXPLANATION =
            """
            This server was migrated to Ensemble. This file keeps ZooKeeper from starting.
            Do not delete it: ZooKeeper would serve data that lacks every write since the migration.
            Disable ZooKeeper's service. To go back with all data, run: ensemble migrate --back
            """;

    private static final String NOTICE =
            " migrated to Ensemble; undo with: ensemble migrate --back";

    /// Returns whether a file in `version-2` is one of those that block the server.
    public static boolean isOwn(Path file) {
        return NAMES.contains(String.valueOf(file.getFileName()));
    }

    private List<Path> directories() {
        return Stream.of(dataLogDir, dataDir)
                .distinct()
                .map(each -> each.resolve("version-2"))
                .toList();
    }

    private List<Path> files() {
        return directories().stream().flatMap(each -> NAMES.stream().map(each::resolve)).toList();
    }

    /// Returns whether the server was blocked, even if some of the files have since been deleted.
    public boolean isBlocked() throws IOException {
        return files().stream().anyMatch(Files::exists) || hasNotice();
    }

    /// Blocks the server, or completes a partial block. Durable when this returns.
    public void block() throws IOException {
        for (Path directory : directories()) {
            if (Files.notExists(directory)) {
                Path parent = directory.resolveSibling(".");
                AtomicFile.copyOwner(parent, Files.createDirectories(directory));
                AtomicFile.sync(parent);
            }
        }
        for (Path file : files()) {
            if (Files.notExists(file)) {
                AtomicFile.write(file, EXPLANATION, "rw-r--r--");
            }
        }
    }

    /// Also puts a notice into `currentEpoch`, which a server of an ensemble then cannot parse.
    /// Earlier releases recognize a live migration by it.
    public void addNotice() throws IOException {
        AtomicFile.write(epochFile(), epoch() + NOTICE, "rw-r--r--");
    }

    public boolean hasNotice() throws IOException {
        return Files.exists(epochFile()) && Files.readString(epochFile()).endsWith(NOTICE);
    }

    public void unblock() throws IOException {
        if (hasNotice()) {
            AtomicFile.write(epochFile(), epoch(), "rw-r--r--");
        }
        for (Path file : files()) {
            if (Files.deleteIfExists(file)) {
                AtomicFile.sync(file.resolveSibling("."));
            }
        }
    }

    private Path epochFile() {
        return dataDir.resolve("version-2").resolve("currentEpoch");
    }

    private String epoch() throws IOException {
        return withoutNotice(Files.readString(epochFile()).strip());
    }

    static String withoutNotice(String text) {
        int end = text.indexOf(" migrated ");
        return end < 0 ? text : text.substring(0, end);
    }
}
