package dev.ensemble.server.backup;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.BackupFile;
import dev.ensemble.server.store.BackupRestore;
import dev.ensemble.server.store.Store;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Verifies backups by restoring them, and deletes old ones.
public final class BackupVerification {
    private BackupVerification() {}

    public static HashKey randomKey() {
        var random = new SecureRandom();
        return new HashKey(random.nextLong(), random.nextLong());
    }

    /// {@return the content of a backup, after all its checksums were verified}
    public static BackupFile.Content read(InputStream from) throws IOException {
        return BackupFile.read(new BufferedInputStream(from, 1 << 20), randomKey());
    }

    /// Verifies a backup: restores it into a temporary folder, opens that as a member would, and
    /// compares the result.
    ///
    /// @param scratch where the temporary folder is created
    /// @throws IOException if the restored data differ from what the backup claims
    public static BackupFile.Header verify(Path file, Path scratch) throws IOException {
        BackupFile.Content content;
        try (InputStream in = Files.newInputStream(file)) {
            content = read(in);
        }
        Files.createDirectories(scratch);
        Path folder = Files.createTempDirectory(scratch, "trial.");
        try {
            var self =
                    new QuorumConfig.Server(
                            1, "trial", 0, 0, QuorumConfig.Role.PARTICIPANT, null, 0);
            Path data = folder.resolve("data");
            BackupRestore.Outcome restored =
                    BackupRestore.restore(
                            data,
                            data,
                            content.tree(),
                            new BackupRestore.Target("trial", self, 0, null),
                            StoreOptions.DEFAULT,
                            content.header().timeMillis());
            try (Store store = Store.open(data, 1, randomKey(), StoreOptions.DEFAULT)) {
                check(content, restored, store.recovered().tree());
            }
        } finally {
            delete(folder);
        }
        return content.header();
    }

    private static void check(
            BackupFile.Content content, BackupRestore.Outcome restored, Tree found)
            throws IOException {
        int ephemerals = content.tree().ephemeralCount();
        if (found.zxid() != restored.zxid()
                || found.znodeCount() != content.header().znodes() - ephemerals
                || found.sessionCount() != 0) {
            throw new IOException(
                    "the backup is not complete: after a trial restore it has "
                            + found.znodeCount()
                            + " znodes at "
                            + Zxid.text(found.zxid())
                            + " instead of "
                            + (content.header().znodes() - ephemerals)
                            + " at "
                            + Zxid.text(restored.zxid()));
        }
    }

    private static void delete(Path folder) throws IOException {
        List<Path> all;
        try (Stream<Path> found = Files.walk(folder)) {
            all = found.sorted(Comparator.reverseOrder()).toList();
        }
        for (Path each : all) {
            Files.delete(each);
        }
    }

    private record Kept(String name, long timeMillis) {}

    /// Deletes older backups of the same ensemble, never the newest one.
    ///
    /// @param prefix only backups whose names begin with it are considered
    /// @param keep number of backups to keep; 0: no limit
    /// @param keepHours maximum age of a backup; 0: no limit
    /// @return the names of the deleted backups
    public static List<String> prune(
            BackupLocation place, BackupFile.Header newest, String prefix, int keep, int keepHours)
            throws IOException {
        if (keep <= 0 && keepHours <= 0) {
            return List.of();
        }
        var found = new ArrayList<Kept>();
        for (String name : place.names()) {
            BackupFile.Header header = name.startsWith(prefix) ? header(place, name) : null;
            if (header != null && header.ensembleId().equals(newest.ensembleId())) {
                found.add(new Kept(name, header.timeMillis()));
            }
        }
        found.sort(Comparator.comparingLong(Kept::timeMillis).reversed().thenComparing(Kept::name));
        long oldest = newest.timeMillis() - Duration.ofHours(keepHours).toMillis();
        var deleted = new ArrayList<String>();
        for (int i = 1; i < found.size(); i++) {
            Kept each = found.get(i);
            if ((keep > 0 && i >= keep) || (keepHours > 0 && each.timeMillis() < oldest)) {
                place.delete(each.name());
                deleted.add(each.name());
            }
        }
        return deleted;
    }

    /// {@return the header; null if the file is no backup, which is never deleted}
    private static BackupFile.@Nullable Header header(BackupLocation place, String name) {
        try (InputStream in = place.openHeader(name)) {
            return BackupFile.header(in);
        } catch (IOException _) {
            return null;
        }
    }

    /// {@return the report on a backup that the operator reads}
    ///
    /// @param deleted names of older backups that were deleted
    /// @param stayed why older backups could not be deleted; null if there was no problem
    public static String json(
            BackupFile.Header header, long bytes, List<String> deleted, @Nullable String stayed)
            throws IOException {
        Map<String, Object> values = new LinkedHashMap<>();
        values.put("ensembleId", header.ensembleId());
        values.put("zxid", Zxid.text(header.zxid()));
        values.put("epoch", Zxid.epoch(header.zxid()));
        values.put("time", Instant.ofEpochMilli(header.timeMillis()).toString());
        values.put("digest", Long.toHexString(header.digest()));
        values.put("znodes", header.znodes());
        values.put("bytes", bytes);
        values.put("member", header.member());
        values.put("deleted", deleted);
        if (stayed != null) {
            values.put("stayed", stayed);
        }
        return JSON.std.asString(values);
    }
}
