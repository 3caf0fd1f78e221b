package dev.ensemble.server.zookeeper.files;

import dev.ensemble.server.files.AtomicFile;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Keeps a stopped server of a ZooKeeper ensemble from starting again, by a notice in its file
/// `currentEpoch`. Every version exits if that file is not a number, and prints its first line.
public final class StartBlocker {
    private static final String NOTICE =
            " migrated to Ensemble; undo with: ensemble migrate --back";

    private StartBlocker() {}

    private static Path file(Path dataDir) {
        return dataDir.resolve("version-2").resolve("currentEpoch");
    }

    public static boolean isBlocked(Path dataDir) throws IOException {
        return Files.exists(file(dataDir)) && Files.readString(file(dataDir)).endsWith(NOTICE);
    }

    public static void block(Path dataDir) throws IOException {
        AtomicFile.write(file(dataDir), epoch(dataDir) + NOTICE, "rw-r--r--");
    }

    public static void unblock(Path dataDir) throws IOException {
        if (isBlocked(dataDir)) {
            AtomicFile.write(file(dataDir), epoch(dataDir), "rw-r--r--");
        }
    }

    private static String epoch(Path dataDir) throws IOException {
        return withoutNotice(Files.readString(file(dataDir)).strip());
    }

    static String withoutNotice(String text) {
        int end = text.indexOf(" migrated ");
        return end < 0 ? text : text.substring(0, end);
    }
}
