package dev.ensemble.server.member;

import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.Event;

import org.jspecify.annotations.Nullable;

/// Replaces the member's tree with a fetched snapshot.
///
/// If the heap has no room for both trees, the snapshot is downloaded to disk only. The old tree is
/// then released when the installation is submitted, since from there on it can never be needed
/// again. The completion of that disk operation is held back until the new tree has been loaded. So
/// replication only sees a slow installation, during which no role begins (safety rule 3).
///
/// Owned by the peer thread, a part of [Member].
final class SnapshotInstaller {
    private final MemberState state;
    private final ClientRequests clientRequests;
    private @Nullable Tree fetched;

    /// Whether the member has released its tree and has no new one yet.
    private boolean released;

    /// The disk operation whose completion waits for the new tree; 0 for none.
    private long awaitedDiskOpId;

    private Event.@Nullable Persisted heldBack;

    SnapshotInstaller(MemberState state, ClientRequests clientRequests) {
        this.state = state;
        this.clientRequests = clientRequests;
    }

    /// @param tree null if the snapshot is only on disk
    void fetched(long fetchId, QuorumConfig configuration, @Nullable Tree tree) {
        if (state.peer.isFetching(fetchId)) {
            fetched = tree;
            state.peer.setFetchedConfiguration(configuration);
        }
    }

    void cancelled() {
        fetched = null;
    }

    /// The placeholder has zxid 0, so it is never stored.
    void installationSubmitted(long diskOpId) {
        if (fetched == null) {
            released = true;
            awaitedDiskOpId = diskOpId;
            state.tree = Tree.initial();
            clientRequests.treeReleased();
            state.out.accept(new Output.TreeReplaced(state.tree));
        }
    }

    /// Returns whether the tree is a placeholder, to which no transaction can be applied.
    boolean isTreeReleased() {
        return released;
    }

    /// Returns whether the event must wait for [#loaded].
    boolean holdsBack(Event event) {
        if (awaitedDiskOpId != 0
                && event instanceof Event.Persisted persisted
                && persisted.diskOpId() >= awaitedDiskOpId) {
            heldBack = persisted;
            return true;
        }
        return false;
    }

    /// Installs the new tree, and returns the event that was held back, if any.
    @Nullable Event loaded(Tree tree) {
        Event due = heldBack;
        fetched = tree;
        heldBack = null;
        awaitedDiskOpId = 0;
        return due;
    }

    void replaceTree(long zxid) {
        if (fetched == null || fetched.zxid() != zxid) {
            throw new IllegalStateException("installed a snapshot that was not fetched");
        }
        state.tree = fetched;
        fetched = null;
        released = false;
        clientRequests.treeReplaced();
        state.out.accept(new Output.TreeReplaced(state.tree));
    }
}
