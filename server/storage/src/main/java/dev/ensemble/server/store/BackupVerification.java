package dev.ensemble.server.store;

import dev.ensemble.server.memory.HeapCheck;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/// Verifies backups by restoring them.
public final class BackupVerification {
    private BackupVerification() {}

    public static HashKey randomKey() {
        var random = new SecureRandom();
        return new HashKey(random.nextLong(), random.nextLong());
    }

    /// Returns the content of a backup, after all its checksums were verified.
    public static BackupFile.Content read(InputStream from) throws IOException {
        return BackupFile.read(
                new BufferedInputStream(from, 1 << 20), randomKey(), HeapCheck.ofThisProcess());
    }

    /// Verifies a backup: restores it into a temporary directory, opens that as a member would, and
    /// compares the result.
    ///
    /// @param scratch where the temporary directory is created
    /// @throws IOException if the restored data does not match the backup
    public static BackupFile.Header verify(Path file, Path scratch) throws IOException {
        Files.createDirectories(scratch);
        Path directory = Files.createTempDirectory(scratch, "trial.");
        try {
            Path data = directory.resolve("data");
            Trial trial = restore(file, data);
            try (Store store = Store.open(data, 1, randomKey(), StoreOptions.DEFAULT)) {
                trial.check(store.recovered().tree());
            }
            return trial.header();
        } finally {
            delete(directory);
        }
    }

    /// Does not return the tree: a tree may fill most of the heap, and it is loaded again.
    private static Trial restore(Path file, Path data) throws IOException {
        BackupFile.Content content;
        try (InputStream in = Files.newInputStream(file)) {
            content = read(in);
        }
        var self =
                new QuorumConfig.Server(1, "trial", 0, 0, QuorumConfig.Role.PARTICIPANT, null, 0);
        BackupRestore.Outcome restored =
                BackupRestore.restore(
                        data,
                        data,
                        content.tree(),
                        new BackupRestore.Target("trial", self, 0, null),
                        StoreOptions.DEFAULT,
                        content.header().timeMillis());
        return new Trial(
                content.header(),
                restored.zxid(),
                content.header().znodes() - content.tree().ephemeralCount());
    }

    /// What a member must find after a trial restore.
    private record Trial(BackupFile.Header header, long zxid, long znodes) {
        void check(Tree found) throws IOException {
            if (found.zxid() != zxid || found.znodeCount() != znodes || found.sessionCount() != 0) {
                throw new IOException(
                        "the backup is not complete: after a trial restore it has %d znodes at %s instead of %d at %s"
                                .formatted(
                                        found.znodeCount(),
                                        Zxid.text(found.zxid()),
                                        znodes,
                                        Zxid.text(zxid)));
            }
        }
    }

    private static void delete(Path directory) throws IOException {
        List<Path> all;
        try (Stream<Path> found = Files.walk(directory)) {
            all = found.sorted(Comparator.reverseOrder()).toList();
        }
        for (Path each : all) {
            Files.delete(each);
        }
    }
}
