package dev.ensemble.server.zookeeper.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.ensemble.server.memory.HeapCheck;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.tree.HashKey;

import org.jspecify.annotations.Nullable;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The data directories of one ZooKeeper server, which must be stopped. Read-only.
public final class ZooKeeperDataDir {
    private static final String VERSION_DIRECTORY = "version-2";
    private static final Pattern SNAPSHOT =
            Pattern.compile("snapshot\\.([0-9a-f]{1,16})(?:\\.gz|\\.snappy)?");
    private static final Pattern LOG = Pattern.compile("log\\.([0-9a-f]{1,16})");
    private static final long MAX_EPOCH = Integer.MAX_VALUE - 1;
    private static final int MAX_EPOCH_BYTES = 64;
    private static final int MAX_LISTED = 10;

    /// An export begins at least this many epochs after the data.
    private static final long EXPORTED_EPOCH = Zxid.epochAfterDataLoss(0);

    /// Session, cxid, zxid and time, which begin every transaction.
    private static final int HEADER_BYTES = 28;

    /// A snapshot or a log.
    ///
    /// @param zxid the zxid in the file's name. A snapshot contains everything up to it; a log
    ///   begins with it
    private record NumberedFile(long zxid, DataFile file) {}

    private final DataDirectory directory;
    private final List<NumberedFile> snapshots;
    private final List<NumberedFile> logs;
    private final long acceptedEpoch;
    private final long currentEpoch;
    private final long lastZxid;

    private ZooKeeperDataDir(
            DataDirectory directory,
            List<NumberedFile> snapshots,
            List<NumberedFile> logs,
            long acceptedEpoch,
            long currentEpoch,
            long lastZxid) {
        this.directory = directory;
        this.snapshots = snapshots;
        this.logs = logs;
        this.acceptedEpoch = acceptedEpoch;
        this.currentEpoch = currentEpoch;
        this.lastZxid = lastZxid;
    }

    /// Lists the files on this host, and reads the newest log to find the last zxid.
    ///
    /// @param dataDir as in the server's `zoo.cfg`, or the directory `version-2` itself
    /// @param dataLogDir the same as `dataDir` if the server has no separate one
    /// @throws CorruptFileException if that log is corrupt
    /// @throws FileNotFoundException if there is no ZooKeeper data, or a separate log directory has
    ///   no log
    public static ZooKeeperDataDir open(Path dataDir, Path dataLogDir) throws IOException {
        return open(new DiskDirectory(dataDir), new DiskDirectory(dataLogDir));
    }

    /// Returns whether one of these directories on this host has a snapshot or a log in
    /// `version-2`.
    public static boolean existsIn(Path dataDir, Path dataLogDir) throws IOException {
        return !listFiles(
                                new DiskDirectory(dataDir.resolve(VERSION_DIRECTORY)),
                                "snapshot.",
                                SNAPSHOT)
                        .isEmpty()
                || !listFiles(new DiskDirectory(dataLogDir.resolve(VERSION_DIRECTORY)), "log.", LOG)
                        .isEmpty();
    }

    /// Opens directories on this host or in a bucket.
    public static ZooKeeperDataDir open(DataDirectory dataDir, DataDirectory dataLogDir)
            throws IOException {
        DataDirectory data = versionDirectory(dataDir);
        List<NumberedFile> snapshots = listFiles(data, "snapshot.", SNAPSHOT);
        DataDirectory log = versionDirectory(dataLogDir);
        List<NumberedFile> logs = listFiles(log, "log.", LOG);
        if (snapshots.isEmpty() && logs.isEmpty()) {
            throw new FileNotFoundException(
                    "%s contains no ZooKeeper data: no snapshot.* and no log.* in %s; %s"
                            .formatted(dataDir, data, content(data)));
        }
        long last = snapshots.isEmpty() ? 0 : snapshots.getLast().zxid();
        if (logs.isEmpty() && last > 0 && !dataLogDir.equals(dataDir)) {
            throw new FileNotFoundException(
                    "%s contains no log of ZooKeeper: no log.* in %s; %s"
                            .formatted(dataLogDir, log, content(log)));
        }
        for (NumberedFile each : logs.reversed()) {
            long end = TxnLogReader.read(each.file(), (_, _, _) -> {}).zxid();
            if (end >= 0) {
                last = Math.max(last, end);
                break;
            }
        }
        long current = Math.max(readEpoch(data, "currentEpoch"), Zxid.epoch(last));
        long accepted = Math.max(readEpoch(data, "acceptedEpoch"), current);
        return new ZooKeeperDataDir(dataDir, snapshots, logs, accepted, current, last);
    }

    /// Returns the names in a directory, which may show that its data is in a subdirectory. If it
    /// is empty or missing, returns the names in the nearest ancestor that has any.
    private static String content(DataDirectory directory) throws IOException {
        List<String> names = directory.names(MAX_LISTED);
        if (!names.isEmpty()) {
            return "the directory contains " + String.join(", ", names);
        }
        for (DataDirectory above = directory.parent(); above != null; above = above.parent()) {
            try {
                names = above.names(MAX_LISTED);
            } catch (IOException _) {
                break; // No permission to list this directory.
            }
            if (!names.isEmpty()) {
                return "there is nothing, and %s contains %s"
                        .formatted(above, String.join(", ", names));
            }
        }
        return "the directory is empty";
    }

    private static DataDirectory versionDirectory(DataDirectory directory) throws IOException {
        DataDirectory below = directory.directory(VERSION_DIRECTORY);
        return below == null ? directory : below;
    }

    /// Sorted by zxid.
    private static List<NumberedFile> listFiles(
            DataDirectory directory, String beginning, Pattern pattern) throws IOException {
        var found = new ArrayList<NumberedFile>();
        for (DataFile each : directory.files(beginning)) {
            Matcher name = pattern.matcher(each.name());
            if (name.matches()) {
                found.add(new NumberedFile(Long.parseUnsignedLong(name.group(1), 16), each));
            }
        }
        found.sort(Comparator.comparingLong(NumberedFile::zxid));
        return found;
    }

    /// Returns the epoch in a file; 0 if the file does not exist, as for a standalone server.
    private static long readEpoch(DataDirectory directory, String name) throws IOException {
        for (DataFile file : directory.files(name)) {
            if (file.name().equals(name)) {
                String text;
                try (InputStream in = file.open(0)) {
                    text =
                            StartBlocker.withoutNotice(
                                    new String(in.readNBytes(MAX_EPOCH_BYTES), UTF_8).strip());
                }
                if (!text.matches("[0-9]{1,10}") || Long.parseLong(text) > MAX_EPOCH) {
                    throw new CorruptFileException(
                            file.toString(), 0, "'" + text + "' is not an epoch");
                }
                return Long.parseLong(text);
            }
        }
        return 0;
    }

    /// Orders servers as ZooKeeper's leader election does: by epoch, then by last zxid. The last
    /// one would become leader.
    public static Comparator<ZooKeeperDataDir> byHistory() {
        return Comparator.comparingLong(ZooKeeperDataDir::currentEpoch)
                .thenComparingLong(ZooKeeperDataDir::lastZxid);
    }

    /// Returns the data directory as passed to [#open].
    public DataDirectory directory() {
        return directory;
    }

    /// Returns the highest epoch that this server has accepted from a candidate.
    public long acceptedEpoch() {
        return acceptedEpoch;
    }

    public long currentEpoch() {
        return currentEpoch;
    }

    public long lastZxid() {
        return lastZxid;
    }

    /// Returns why transactions may be missing for lack of a log, or null if there is a log. An
    /// export that no server has started from needs none.
    public @Nullable String missingLog() {
        boolean isExport =
                snapshots.size() == 1
                        && lastZxid == Zxid.of(currentEpoch, 0)
                        && currentEpoch >= EXPORTED_EPOCH;
        return !logs.isEmpty() || isExport
                ? null
                : directory
                        + " has snapshots but no log.*, so every write after "
                        + Zxid.text(lastZxid)
                        + " would be lost";
    }

    /// Passes all logged transactions after a zxid to the sink, in order.
    public void readAfter(long zxid, TxnLogReader.Sink sink) throws IOException {
        for (NumberedFile log : logsAfter(zxid)) {
            TxnLogReader.End _ =
                    TxnLogReader.read(
                            log.file(),
                            (file, txn, offset) -> {
                                if (zxid(txn) > zxid) {
                                    sink.accept(file, txn, offset);
                                }
                            });
        }
    }

    private static long zxid(byte[] txn) {
        return ByteBuffer.wrap(txn).getLong(ZooKeeperTxn.ZXID_AT);
    }

    private List<NumberedFile> logsAfter(long zxid) {
        int from = 0;
        while (from + 1 < logs.size() && logs.get(from + 1).zxid() <= zxid + 1) {
            from++;
        }
        return logs.subList(from, logs.size());
    }

    /// Rejects directories that are not those of different servers of one ensemble. Within an
    /// ensemble a zxid always denotes the same transaction.
    public static void checkSameEnsemble(List<ZooKeeperDataDir> servers) throws IOException {
        ZooKeeperDataDir newest = Collections.max(servers, byHistory());
        var byMyid = new HashMap<String, ZooKeeperDataDir>();
        for (ZooKeeperDataDir each : servers) {
            ZooKeeperDataDir same = byMyid.put(each.identity(), each);
            if (same != null) {
                throw new IOException(
                        "%s and %s are the same server (%s): give each server once"
                                .formatted(same.directory, each.directory, each.identity()));
            }
            if (!each.equals(newest) && !each.logs.isEmpty()) {
                each.compareWith(newest);
            }
        }
    }

    private String identity() throws IOException {
        for (DataFile file : directory.files("myid")) {
            if (file.name().equals("myid")) {
                try (InputStream in = file.open(0)) {
                    return "myid " + new String(in.readNBytes(MAX_EPOCH_BYTES), UTF_8).strip();
                }
            }
        }
        DataDirectory data = versionDirectory(directory);
        return data instanceof DiskDirectory(Path path) && Files.exists(path)
                ? path.toRealPath().toString()
                : data.toString();
    }

    /// Compares the first and the last transaction of the newest log with those of another server,
    /// if it still has them.
    private void compareWith(ZooKeeperDataDir other) throws IOException {
        var samples = new TreeMap<Long, byte[]>();
        TxnLogReader.End _ =
                TxnLogReader.read(
                        logs.getLast().file(),
                        (_, txn, _) -> {
                            if (samples.size() == 2) {
                                samples.pollLastEntry();
                            }
                            samples.put(zxid(txn), Arrays.copyOf(txn, HEADER_BYTES));
                        });
        if (samples.isEmpty()) {
            return;
        }
        other.readAfter(
                samples.firstKey() - 1,
                (_, txn, _) -> {
                    byte[] header = samples.get(zxid(txn));
                    if (header != null
                            && !Arrays.equals(header, Arrays.copyOf(txn, HEADER_BYTES))) {
                        throw new IOException(
                                "%s and %s belong to different ensembles: their transactions %s differ"
                                        .formatted(
                                                directory, other.directory, Zxid.text(zxid(txn))));
                    }
                });
    }

    /// Reads the newest intact snapshot and the log after it.
    ///
    /// @param acceptsMissing whether to continue if files are missing
    /// @param upTo later transactions are ignored
    /// @throws CorruptFileException if a required file is corrupt
    /// @throws MissingDataException if files are missing, unless `acceptsMissing`
    ImportedHistory read(
            HashKey key,
            HeapCheck heap,
            boolean acceptsMissing,
            long upTo,
            ProgressListener progress)
            throws IOException {
        var passedOver = new ArrayList<String>();
        CorruptFileException damage = null;
        for (NumberedFile snapshot : snapshots.reversed()) {
            var replay = new FuzzySnapshotReplay(key, heap);
            long highest;
            try {
                highest = SnapshotReader.read(snapshot.file(), replay, progress);
            } catch (CorruptFileException e) {
                passedOver.add("ignored " + e.getMessage());
                damage = e;
                continue;
            }
            var history = new ImportedHistory(replay, snapshot.zxid(), acceptsMissing);
            history.notes().addAll(passedOver);
            replay(history, upTo, progress);
            replay.requireLoaded(heap);
            history.finish(snapshot.file().toString(), highest);
            if (history.last() < Math.min(lastZxid, upTo)) {
                history.reportMissing(
                        "without the ignored files, "
                                + directory
                                + " ends with "
                                + Zxid.text(history.last())
                                + " instead of "
                                + Zxid.text(lastZxid)
                                + ": "
                                + String.join("; ", passedOver));
            }
            return history;
        }
        return fromLogs(damage, acceptsMissing, upTo, progress, key, heap, passedOver);
    }

    /// Reads the logs without a snapshot, which needs a log that begins with the very first
    /// transaction.
    private ImportedHistory fromLogs(
            @Nullable CorruptFileException damage,
            boolean acceptsMissing,
            long upTo,
            ProgressListener progress,
            HashKey key,
            HeapCheck heap,
            List<String> passedOver)
            throws IOException {
        if (logs.isEmpty() || (damage != null && !acceptsMissing)) {
            throw damage == null
                    ? new MissingDataException(directory + " contains no log")
                    : damage;
        }
        long first = logs.getFirst().zxid();
        var replay = new FuzzySnapshotReplay(key, heap);
        var history = new ImportedHistory(replay, first - 1, acceptsMissing);
        history.notes().addAll(passedOver);
        if (Zxid.counter(first) != 1 || Zxid.epoch(first) > 1) {
            history.reportMissing(
                    directory
                            + " contains no snapshot, and its log begins with "
                            + Zxid.text(first)
                            + ": earlier transactions are missing. Are the snapshots in"
                            + " another directory (dataDir as well as dataLogDir)?");
        }
        replay(history, upTo, progress);
        replay.requireLoaded(heap);
        history.finish(directory.toString(), 0);
        return history;
    }

    private void replay(ImportedHistory history, long upTo, ProgressListener progress)
            throws IOException {
        long[] count = {0};
        for (NumberedFile log : logsAfter(history.last())) {
            TxnLogReader.End end =
                    TxnLogReader.read(
                            log.file(),
                            (file, txn, offset) -> {
                                if (zxid(txn) <= upTo) {
                                    history.apply(file, txn, offset);
                                }
                                if (++count[0] % ProgressListener.INTERVAL == 0) {
                                    progress.onProgress("transactions applied", count[0]);
                                }
                            });
            if (end.grows()) {
                history.notes().add(log.file() + " grows: ZooKeeper is running");
                return;
            }
            if (end.cutOffBytes() > 0) {
                history.notes()
                        .add(
                                "%s ends with an incomplete write of %d bytes, which was never acknowledged to a client"
                                        .formatted(log.file(), end.cutOffBytes()));
            }
        }
    }
}
