package dev.ensemble.server.store.state;

import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.FileSystemDisk;
import dev.ensemble.server.store.disk.NoSpaceException;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.store.disk.UnreadableException;

import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.CompressionType;
import org.rocksdb.EnvOptions;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.SstFileWriter;
import org.rocksdb.Status;
import org.rocksdb.util.Environment;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Stores a checkpoint in RocksDB. All changes of a flush go into one sorted file, which RocksDB
/// ingests as a whole. This is atomic and durable without a write-ahead log.
///
/// Buffers and caches are small: clients read from the tree in memory, and RocksDB is read only at
/// startup and by scrubbing.
public final class RocksEngine implements CheckpointEngine {
    /// The file that RocksDB locks.
    static final String LOCK = "LOCK";

    private static final String INGEST = "ingest.sst";
    private static final long CACHE_BYTES = 1 << 20;
    private static final long WRITE_BUFFER_BYTES = 64 << 10;
    private static final int OPEN_FILES = 64;

    /// RocksDB writes files to disk in chunks of this size. If it wrote them all at once at the
    /// end, a sync of the log would have to wait for that.
    private static final long WRITE_BYTES = 1 << 20;

    /// RocksDB cannot work with less free space than this.
    private static final long FULL_BYTES = 256 << 10;

    private final Path directory;
    private final LRUCache cache;
    private final Options options;
    private final RocksDB db;

    /// Whether `directory` is a temporary [ManifestPointer#repairedView].
    private boolean isView;

    private RocksEngine(Path directory, boolean readOnly) throws IOException {
        loadLibrary();
        this.directory = directory;
        this.cache = new LRUCache(CACHE_BYTES);
        this.options = options(cache);
        try {
            db =
                    readOnly
                            ? RocksDB.openReadOnly(options, directory.toString())
                            : RocksDB.open(options, directory.toString());
        } catch (RocksDBException e) {
            options.close();
            cache.close();
            throw failure("open", e);
        }
    }

    /// Loads RocksDB's library, once per process. RocksDB does not report why the library in
    /// `java.library.path` cannot be loaded, but the system loader does (for example, a missing
    /// libstdc++).
    @SuppressWarnings("restricted")
    private static void loadLibrary() throws StoreException {
        try {
            RocksDB.loadLibrary();
        } catch (RuntimeException e) {
            String reason = e.toString();
            try {
                System.loadLibrary(Environment.getJniLibraryName("rocksdb"));
            } catch (UnsatisfiedLinkError cause) {
                reason = String.valueOf(cause.getMessage());
            }
            throw new StoreException("RocksDB's library cannot be loaded: " + reason);
        }
    }

    static RocksEngine open(Path directory) throws IOException {
        Files.createDirectories(directory);
        Files.deleteIfExists(directory.resolve(INGEST)); // Left by a killed process.
        ManifestPointer.repair(directory);
        return new RocksEngine(directory, false);
    }

    /// Returns an opener for the checkpoint directories of a data directory.
    public static CheckpointEngine.Opener opener(FileSystemDisk disk) {
        return new CheckpointEngine.Opener() {
            @Override
            public CheckpointEngine open(String directory) throws IOException {
                return RocksEngine.open(disk.path(directory));
            }

            @Override
            public CheckpointEngine openReadOnly(String directory) throws IOException {
                return RocksEngine.openReadOnly(disk.path(directory));
            }
        };
    }

    /// Returns an opener that changes nothing, and also reads a checkpoint that has lost its
    /// [ManifestPointer].
    public static CheckpointEngine.Opener salvageOpener(FileSystemDisk disk) {
        return directory -> {
            Path view = ManifestPointer.repairedView(disk.path(directory));
            if (view == null) {
                return openReadOnly(disk.path(directory));
            }
            try {
                var engine = openReadOnly(view);
                engine.isView = true;
                return engine;
            } catch (IOException e) {
                ManifestPointer.deleteView(view);
                throw e;
            }
        };
    }

    /// Opens a checkpoint directory read-only, even while a member is using it.
    public static RocksEngine openReadOnly(Path directory) throws IOException {
        return new RocksEngine(directory, true);
    }

    private static Options options(LRUCache cache) {
        return new Options()
                .setCreateIfMissing(true)
                .setParanoidChecks(true)
                .setWriteBufferSize(WRITE_BUFFER_BYTES)
                .setMaxWriteBufferNumber(2)
                .setMaxOpenFiles(OPEN_FILES)
                .setMaxBackgroundJobs(2)
                .setBytesPerSync(WRITE_BYTES)
                .setManifestPreallocationSize(WRITE_BUFFER_BYTES)
                .setMaxFileOpeningThreads(1)
                .setCompressionType(CompressionType.LZ4_COMPRESSION)
                .setKeepLogFileNum(2)
                .setMaxLogFileSize(1 << 20)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                .setStatsDumpPeriodSec(0)
                .setStatsPersistPeriodSec(0)
                .setSkipStatsUpdateOnDbOpen(true)
                .setTableFormatConfig(new BlockBasedTableConfig().setBlockCache(cache));
    }

    @Override
    public void ingest(List<Change> sorted) throws IOException {
        Path file = directory.resolve(INGEST);
        Files.deleteIfExists(file);
        try {
            write(file, sorted);
            try (var how = new IngestExternalFileOptions().setMoveFiles(true)) {
                db.ingestExternalFile(List.of(file.toString()), how);
            }
        } catch (RocksDBException e) {
            throw failure("store", e);
        } finally {
            Files.deleteIfExists(file); // Even if incomplete, to free its space.
        }
    }

    private void write(Path file, List<Change> sorted) throws RocksDBException {
        try (var environment = new EnvOptions().setBytesPerSync(WRITE_BYTES);
                var writer = new SstFileWriter(environment, options)) {
            writer.open(file.toString());
            for (Change change : sorted) {
                byte[] value = change.value();
                if (value == null) {
                    writer.delete(change.key());
                } else {
                    writer.put(change.key(), value);
                }
            }
            writer.finish(); // Also syncs the file.
        }
    }

    @Override
    public byte @Nullable [] get(byte[] key) throws IOException {
        try {
            return db.get(key);
        } catch (RocksDBException e) {
            throw failure("read", e);
        }
    }

    @Override
    public void forEach(Visitor visitor) throws IOException {
        try (var reading = new ReadOptions().setFillCache(false).setReadaheadSize(1 << 20);
                RocksIterator at = db.newIterator(reading)) {
            for (at.seekToFirst(); at.isValid(); at.next()) {
                visitor.accept(at.key(), at.value());
            }
            at.status();
        } catch (RocksDBException e) {
            throw failure("read", e);
        }
    }

    @Override
    public void keepFiles(boolean keep) throws IOException {
        try {
            if (keep) {
                db.disableFileDeletions();
            } else {
                db.enableFileDeletions();
            }
        } catch (RocksDBException e) {
            throw failure("read", e);
        }
    }

    /// Returns whether the disk is full. RocksDB does not report every lack of space as such, and
    /// its messages may be in any language.
    private boolean isFull() {
        File volume = directory.toFile();
        return volume.getTotalSpace() > 0 && volume.getUsableSpace() < FULL_BYTES;
    }

    private IOException failure(String what, RocksDBException e) {
        String text = "cannot " + what + " the state in " + directory + ": " + e.getMessage();
        Status status = e.getStatus();
        Status.Code code = status == null ? null : status.getCode();
        if ((status != null && status.getSubCode() == Status.SubCode.NoSpace)
                || text.contains("No space left on device")
                || isFull()) {
            return new NoSpaceException(text, e);
        }
        if (text.contains("Input/output error")) {
            return new UnreadableException(text, e);
        }
        return code == Status.Code.Corruption || code == Status.Code.NotFound
                ? new CorruptDataException(text, e)
                : new IOException(text, e);
    }

    @Override
    public void close() throws IOException {
        db.close();
        options.close();
        cache.close();
        if (isView) {
            ManifestPointer.deleteView(directory);
        }
    }
}
