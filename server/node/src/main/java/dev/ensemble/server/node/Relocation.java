package dev.ensemble.server.node;

import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.process.FileWatcher;
import dev.ensemble.server.store.DeclaredAddresses;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.Collections;
import java.util.Set;
import java.util.function.BooleanSupplier;

/// The committed addresses that a member neither dials nor listens on, because it was started with
/// a file that names none of them (safety rule 14).
///
/// Either all members were moved, and none is left at those addresses, or this is a copy of the
/// disk, and the originals are there. The two cases cannot be distinguished, and need not be.
/// Thread-safe.
final class Relocation implements FileWatcher.WatchedFile {
    private static final Logger LOG = LoggerFactory.getLogger(ServerNode.class);

    /// Stores the declared addresses for the next start.
    interface Memory {
        void keep(Set<String> addresses) throws IOException;
    }

    private final Set<String> declared;
    private final Set<String> before;
    private final Memory memory;
    private boolean isKept;

    /// Null until the first committed configuration is known.
    private volatile @Nullable Set<String> formerAddresses;

    /// @param before the addresses in the file at an earlier start. If it still has one of them and
    ///   none of them is committed, the members were moved by `reconfig`, and the file is merely
    ///   outdated
    Relocation(QuorumConfig declared, Set<String> before, Memory memory) {
        this.declared = DeclaredAddresses.of(declared);
        this.before = before;
        this.memory = memory;
    }

    /// Decides based on the configuration on disk.
    ///
    /// Earlier releases did not record the file's addresses. Their disk counts as not moved if the
    /// member can still listen on its committed address: a copy is on another host, or finds the
    /// port taken by the original.
    synchronized void start(QuorumConfig committed, BooleanSupplier canListenAsCommitted) {
        if (before.isEmpty() && looksMoved(committed) && canListenAsCommitted.getAsBoolean()) {
            formerAddresses = Set.of();
        }
        update(committed);
    }

    private boolean looksMoved(QuorumConfig committed) {
        Set<String> inEffect = DeclaredAddresses.of(committed);
        boolean isOutdated =
                !Collections.disjoint(declared, before) && Collections.disjoint(before, inEffect);
        return committed.version() != 0
                && !committed.isOfStandaloneServer()
                && !isOutdated
                && Collections.disjoint(declared, inEffect);
    }

    /// Decides based on the first committed configuration: the one on disk or, for an empty member,
    /// the one that it receives.
    synchronized void update(QuorumConfig committed) {
        if (formerAddresses != null || committed.version() == 0) {
            return;
        }
        if (!looksMoved(committed)) {
            formerAddresses = Set.of();
            return;
        }
        Set<String> inEffect = DeclaredAddresses.of(committed);
        formerAddresses = inEffect;
        LOG.warn(
                "the file names none of the committed addresses {}, so this member uses only those"
                    + " of the file. If the ensemble was moved, finish with: ensemble admin"
                    + " apply-members. If this is a copy of a disk, it still has the original's id"
                    + " and sessions: stop it, set a new ensembleId, and run: ensemble clone",
                inEffect);
    }

    /// Returns whether a line of a committed configuration still has a former address.
    boolean isFormer(QuorumConfig.Server line) {
        Set<String> former = formerAddresses;
        return former != null && !Collections.disjoint(former, DeclaredAddresses.of(line));
    }

    /// Stores the file's addresses if the file matches the committed configuration. Called once a
    /// second, by a thread that may wait for the disk.
    @Override
    public void check() {
        if (!isKept && !declared.equals(before) && Set.of().equals(formerAddresses)) {
            isKept = true;
            try {
                memory.keep(declared);
            } catch (IOException e) {
                LOG.warn("cannot record the declared addresses: {}", FileProblem.describe(e));
            }
        }
    }
}
