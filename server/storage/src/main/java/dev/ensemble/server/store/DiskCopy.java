package dev.ensemble.server.store;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.FileSystemDisk;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;

/// A copy of a member's data directory, or a snapshot of its volumes. It is only read.
///
/// @param logDirectory the same as `stateDirectory` unless the member had a `dataLogDir`
public record DiskCopy(Path stateDirectory, Path logDirectory) {
    /// @param tree includes every entry of the log, since a member acks an entry before it learns
    ///   that it is committed
    /// @param epoch the highest that the member had accepted
    /// @param defect why the tree may lack transactions that the member had; null if it does not
    /// @param isTrusted false if the tree may also hold data that the ensemble did not
    /// @param hasUnreadableEnd whether the log ends with an interrupted write or a corrupt block
    record Content(
            String ensembleId,
            Tree tree,
            long epoch,
            @Nullable String defect,
            boolean isTrusted,
            boolean hasUnreadableEnd) {
        Content withEpoch(long other) {
            return new Content(ensembleId, tree, other, defect, isTrusted, hasUnreadableEnd);
        }
    }

    boolean hasTwoVolumes() {
        return !stateDirectory.equals(logDirectory);
    }

    /// @throws CorruptDataException if no data can be read
    Content read() throws IOException {
        try (var state = FileSystemDisk.openReadOnly(stateDirectory);
                var log = FileSystemDisk.openReadOnly(logDirectory)) {
            if (!log.exists(IdentityFile.FILE.name())) {
                throw new CorruptDataException(
                        state.exists(TwoVolumes.COPY)
                                ? "it holds only a member's dataDir; its dataLogDir is needed too"
                                : "it holds no member's data: the file identity is missing");
            }
            if (hasTwoVolumes()) {
                TwoVolumes.requireSameMember(log, state);
            }
            String ensembleId = IdentityFile.read(log).ensembleId();
            var random = new SecureRandom();
            var key = new HashKey(random.nextLong(), random.nextLong());
            Salvage found = Salvage.readInUse(stateDirectory, logDirectory, key);
            if (found.tree().zxid() == Zxid.NONE) {
                throw new CorruptDataException("it holds no intact transaction: " + found.loss());
            }
            String defect = found.loss();
            boolean isTrusted = !log.exists(StartupRecovery.DISTRUSTED);
            if (!isTrusted) {
                defect = "its member had stopped trusting it";
            }
            return new Content(
                    ensembleId,
                    found.tree(),
                    acceptedEpoch(log),
                    defect,
                    isTrusted,
                    found.hasUnreadableEnd());
        }
    }

    private static long acceptedEpoch(Disk log) throws IOException {
        try {
            return log.exists(EpochsFile.NAME) ? EpochsFile.read(log).accepted() : 0;
        } catch (CorruptDataException _) {
            return 0; // The tree's epoch and the clock still bound the new epoch.
        }
    }

    @Override
    public String toString() {
        return hasTwoVolumes()
                ? stateDirectory + " and " + logDirectory
                : stateDirectory.toString();
    }
}
