package dev.ensemble.server.store.state;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.DamagedException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.history.UndoFiles;

import java.io.IOException;

/// Opens a checkpoint directory a second time, as startup would: from the device, without the
/// caches and open files of the engine that is in use.
final class StateCheck {
    private StateCheck() {}

    /// Removes the engine's files from the page cache.
    static void evict(Disk disk, String folder) throws IOException {
        for (String name : disk.list(folder)) {
            if (!name.equals(RocksEngine.LOCK) && !name.endsWith(UndoFiles.SUFFIX)) {
                disk.evictFromCache(folder + "/" + name);
            }
        }
    }

    /// Opens a directory read-only. Reading all its keys then verifies the checksums of its tables.
    ///
    /// @param zxid the minimum that it must contain. A truncated manifest is otherwise valid
    static StateEngine open(Disk disk, StateEngine.Opener opener, String folder, long zxid)
            throws IOException {
        if (!disk.exists(folder)) {
            throw new DamagedException("the directory is missing");
        }
        StateEngine engine = opener.openReadOnly(folder);
        try {
            long found = StateStore.storedZxid(engine);
            if (found < zxid) {
                throw new DamagedException(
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
