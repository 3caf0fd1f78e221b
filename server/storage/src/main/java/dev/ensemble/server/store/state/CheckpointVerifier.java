package dev.ensemble.server.store.state;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.history.UndoFiles;

import java.io.IOException;

/// Opens a checkpoint directory a second time, as startup would: from the device, without the
/// caches and open files of the engine that is in use.
final class CheckpointVerifier {
    private CheckpointVerifier() {}

    /// Removes the engine's files from the page cache.
    static void evict(Disk disk, String directory) throws IOException {
        for (String name : disk.list(directory)) {
            if (!name.equals(RocksEngine.LOCK) && !name.endsWith(UndoFiles.SUFFIX)) {
                disk.evictFromCache(directory + "/" + name);
            }
        }
    }

    /// Opens a directory read-only. Reading all its keys then verifies the checksums of its tables.
    ///
    /// @param zxid the minimum that it must contain. A truncated manifest is otherwise valid
    static CheckpointEngine open(
            Disk disk, CheckpointEngine.Opener opener, String directory, long zxid)
            throws IOException {
        if (!disk.exists(directory)) {
            throw new CorruptDataException("the directory is missing");
        }
        CheckpointEngine engine = opener.openReadOnly(directory);
        try {
            long found = CheckpointStore.storedZxid(engine);
            if (found < zxid) {
                throw new CorruptDataException(
                        "the checkpoint was stored at "
                                + Zxid.text(zxid)
                                + ", but reading it gives "
                                + Zxid.text(found));
            }
            return engine;
        } catch (IOException | RuntimeException e) {
            engine.close();
            throw e;
        }
    }
}
