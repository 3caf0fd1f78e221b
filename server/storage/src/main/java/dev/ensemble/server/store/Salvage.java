package dev.ensemble.server.store;

import dev.ensemble.server.memory.HeapCheck;
import dev.ensemble.server.model.LogDamage;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.FileSystemDisk;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.store.log.LogEntry;
import dev.ensemble.server.store.log.LogScan;
import dev.ensemble.server.store.log.LogSearch;
import dev.ensemble.server.store.state.CheckpointEngine;
import dev.ensemble.server.store.state.CheckpointStore;
import dev.ensemble.server.store.state.CurrentDirectories;
import dev.ensemble.server.store.state.RocksEngine;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;

/// What is intact in a data directory: a checkpoint, and the transactions that follow it without a
/// gap in any of its logs, including those that are suspect or aside. Reading it changes nothing.
///
/// Every entry of a log counts, committed or not, which is right for a server without peers.
///
/// @param source where the tree begins
/// @param others the other sources, newest first
/// @param loss why transactions are missing from the tree; null if none is known to be
/// @param hasUnreadableEnd whether the log ends with what may be an interrupted write
public record Salvage(
        Tree tree,
        Source source,
        List<Source> others,
        @Nullable String loss,
        boolean hasUnreadableEnd) {
    /// The name of the source that begins with an empty tree.
    public static final String NO_CHECKPOINT = "none";

    private static final int RUN_BYTES = 4 << 20;

    /// A checkpoint, and how far the logs continue it.
    ///
    /// @param checkpoint its directory, or [#NO_CHECKPOINT]
    public record Source(String checkpoint, long checkpointZxid, long lastZxid) {}

    /// Reads a data directory, whose log may be on another volume.
    ///
    /// @param checkpoint the checkpoint to start from; null for the one that reaches the highest
    ///   zxid
    public static Salvage read(
            Path stateDirectory, Path logDirectory, HashKey key, @Nullable String checkpoint)
            throws IOException {
        try (var state = FileSystemDisk.openReadOnly(stateDirectory);
                var log = FileSystemDisk.openReadOnly(logDirectory)) {
            return read(state, RocksEngine.salvageOpener(state), log, key, checkpoint, true);
        }
    }

    /// Reads only the data that the member uses. Data that was set aside may belong to another
    /// history.
    public static Salvage readInUse(Path stateDirectory, Path logDirectory, HashKey key)
            throws IOException {
        try (var state = FileSystemDisk.openReadOnly(stateDirectory);
                var log = FileSystemDisk.openReadOnly(logDirectory)) {
            return read(state, RocksEngine.salvageOpener(state), log, key, null, false);
        }
    }

    static Salvage read(
            Disk stateDisk,
            CheckpointEngine.Opener opener,
            Disk logDisk,
            HashKey key,
            @Nullable String checkpoint,
            boolean readsAside)
            throws IOException {
        CurrentDirectories current = DataDirectories.find(stateDisk, opener, logDisk).current();
        var logs = new Logs(logDisk, current.logDirectory(), readsAside);
        List<Source> sources = sources(stateDisk, opener, current, logs);
        var problems = new ArrayList<String>();
        for (Source source : sources) {
            if (checkpoint != null && !checkpoint.equals(source.checkpoint())) {
                continue;
            }
            try {
                var loader =
                        new Tree.Loader(
                                source.checkpointZxid() == Zxid.NONE
                                        ? Tree.initial(key)
                                        : CheckpointStore.read(
                                                stateDisk,
                                                opener,
                                                source.checkpoint(),
                                                key,
                                                HeapCheck.ofThisProcess()));
                logs.follow(
                        source.checkpoint(),
                        source.checkpointZxid(),
                        entry ->
                                loader.apply(
                                        entry.zxid(),
                                        entry.payload().header(),
                                        entry.payload().txn()));
                LogDamage damage = logs.damageAfter(source, problems);
                long last = source.lastZxid();
                boolean isLost =
                        last == Zxid.NONE || (damage != null && damage.provenZxid() > last);
                return new Salvage(
                        loader.finish(),
                        source,
                        sources.stream().filter(each -> !each.equals(source)).toList(),
                        !isLost
                                ? null
                                : problems.isEmpty()
                                        ? "the log is empty"
                                        : String.join("; ", problems),
                        damage != null && damage.isOpenEnded());
            } catch (CorruptDataException e) {
                problems.add(String.valueOf(e.getMessage()));
            }
        }
        throw new StoreException(
                problems.isEmpty()
                        ? "there is no readable checkpoint '%s'; expected one of %s"
                                .formatted(
                                        checkpoint,
                                        sources.stream().map(Source::checkpoint).toList())
                        : String.join("; ", problems));
    }

    /// Returns the sources, sorted by last zxid and then by checkpoint zxid, highest first.
    private static List<Source> sources(
            Disk disk, CheckpointEngine.Opener opener, CurrentDirectories current, Logs logs)
            throws IOException {
        var names =
                new ArrayList<>(logs.readsAside() ? AsideFiles.unused(disk, "state") : List.of());
        if (disk.exists(current.stateDirectory())) {
            names.addFirst(current.stateDirectory());
        }
        var sources = new ArrayList<Source>();
        for (String name : names) {
            long zxid = DataDirectories.checkpointZxid(opener, name);
            if (zxid != Zxid.NONE) {
                sources.add(new Source(name, zxid, logs.follow(name, zxid, _ -> {})));
            }
        }
        sources.add(
                new Source(
                        NO_CHECKPOINT, Zxid.NONE, logs.follow(NO_CHECKPOINT, Zxid.NONE, _ -> {})));
        sources.sort(
                Comparator.comparingLong(Source::lastZxid)
                        .thenComparingLong(Source::checkpointZxid)
                        .reversed());
        return sources;
    }

    private record Logs(Disk disk, String current, boolean readsAside) {
        /// Returns the logs, those most likely to belong to that checkpoint first.
        List<String> directories(String checkpoint) throws IOException {
            var directories =
                    new ArrayList<>(
                            readsAside ? AsideFiles.unused(disk, "log") : SuspectFiles.logs(disk));
            if (checkpoint.startsWith(AsideFiles.PREFIX)) {
                directories.addLast(current);
            } else {
                directories.addFirst(current);
            }
            return directories;
        }

        /// Passes on the entries that follow a checkpoint, and returns the last zxid.
        long follow(String checkpoint, long from, Consumer<LogEntry> each) throws IOException {
            List<String> directories = directories(checkpoint);
            long last = from;
            for (int i = 0; i < directories.size(); ) {
                LogSearch.Run run = LogSearch.after(disk, directories.get(i), last, RUN_BYTES);
                if (run != null && run.previousZxid() == last) {
                    run.entries().forEach(each);
                    last = run.entries().getLast().zxid();
                    i = 0;
                } else {
                    i++;
                }
            }
            return last;
        }

        /// Returns what the logs may have held after the source; null if nothing.
        ///
        /// @param reasons receives the evidence
        @Nullable LogDamage damageAfter(Source source, List<String> reasons) throws IOException {
            long last = source.lastZxid();
            boolean isAside = source.checkpoint().startsWith(AsideFiles.PREFIX);
            LogDamage all = isAside ? null : SuspectFiles.read(disk, Zxid.epoch(last));
            if (all != null) {
                reasons.add("the log once reached " + all.reach());
            }
            // Any log may prove that more entries existed, unless the checkpoint in use has
            // replaced it.
            boolean isInUse = CurrentDirectories.isData(source.checkpoint());
            var scans = new ArrayList<LogScan>();
            for (String directory : isInUse ? List.of(current) : directories(source.checkpoint())) {
                scans.add(LogScan.read(disk, directory, last, (_, _) -> {}));
            }
            boolean isReached =
                    last > source.checkpointZxid()
                            || scans.stream().anyMatch(scan -> scan.readableZxid() >= last);
            for (LogScan scan : scans) {
                LogDamage damage = scan.damage(Zxid.epoch(last), Zxid.NONE);
                // A log that ends earlier has been continued by another one.
                boolean isContinued = scan.readableZxid() < last && isReached;
                if (damage != null && !isContinued) {
                    reasons.addAll(
                            scan.directory().equals(current)
                                    ? scan.defects()
                                    : scan.defectsOfUnusedLog());
                    all = all == null ? damage : all.and(damage);
                }
            }
            return all;
        }
    }
}
