package dev.ensemble.server.store;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.DamagedException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.FolderDisk;
import dev.ensemble.server.store.log.LogFormat;
import dev.ensemble.server.store.log.LogScan;
import dev.ensemble.server.store.log.TxnLog;
import dev.ensemble.server.store.state.CurrentFolders;
import dev.ensemble.server.store.state.RocksEngine;
import dev.ensemble.server.store.state.StateEngine;
import dev.ensemble.server.store.state.StateStore;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;

/// What is intact in a corrupt data directory: the checkpoint if it can be read, and the log up to
/// its first defect. Reading it changes nothing.
///
/// Every entry of the log counts, committed or not, which is right for a server without peers.
///
/// @param folders the directories that were read
/// @param hasCheckpoint whether the checkpoint could be read
/// @param loss why transactions may be missing from the tree; null if none is
public record Salvage(
        Tree tree, CurrentFolders folders, boolean hasCheckpoint, @Nullable String loss) {
    /// Reads a data directory, whose log may be on another volume.
    public static Salvage read(Path stateDirectory, Path logDirectory, HashKey key)
            throws IOException {
        try (var state = FolderDisk.openReadOnly(stateDirectory);
                var log = FolderDisk.openReadOnly(logDirectory)) {
            return read(state, RocksEngine.opener(state), log, key);
        }
    }

    static Salvage read(Disk stateDisk, StateEngine.Opener opener, Disk logDisk, HashKey key)
            throws IOException {
        CurrentFolders folders;
        try {
            folders =
                    logDisk.exists(CurrentFolders.FILE.name())
                            ? CurrentFolders.read(logDisk)
                            : CurrentFolders.oldest(stateDisk, logDisk);
        } catch (DamagedException _) {
            folders = CurrentFolders.oldest(stateDisk, logDisk);
        }
        Tree checkpoint;
        try {
            checkpoint = StateStore.read(stateDisk, opener, folders.stateFolder(), key);
        } catch (DamagedException _) {
            checkpoint = null;
        }
        var replay = new Replay(checkpoint == null ? Tree.initial(key) : checkpoint);
        String loss = replay.run(logDisk, folders.logFolder());
        return new Salvage(replay.loader.finish(), folders, checkpoint != null, loss);
    }

    private static final class Replay implements LogScan.Visitor {
        private final TxnCodec codec = new TxnCodec();
        private final Tree.Loader loader;
        private long applied;

        Replay(Tree start) {
            loader = new Tree.Loader(start);
            applied = start.zxid();
        }

        /// Applies the log, and returns why it is incomplete, or null.
        @Nullable String run(Disk disk, String folder) throws IOException {
            try {
                LogScan scan = LogScan.read(disk, folder, applied, this);
                long base = TxnLog.base(disk, folder);
                long end = scan.segments.isEmpty() ? base : scan.segments.getLast().last;
                return end != applied || applied == Zxid.NONE
                        ? "the log is missing or truncated"
                        : scan.cutOff;
            } catch (DamagedException e) {
                return String.valueOf(e.getMessage());
            }
        }

        @Override
        public void batch(String segment, LogFormat.BatchHeader header) throws DamagedException {
            if (header.previous() > applied) {
                throw new DamagedException(
                        "the transactions between "
                                + Zxid.text(applied)
                                + " and "
                                + Zxid.text(header.previous())
                                + " are in neither checkpoint nor log");
            }
        }

        @Override
        public void entry(long zxid, byte[] bytes) {
            if (zxid > applied) {
                Payload payload = codec.decode(bytes);
                loader.apply(zxid, payload.header(), payload.txn());
                applied = zxid;
            }
        }
    }
}
