package dev.ensemble.server.tree;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;

/// Builds a tree from a checkpoint, like [Tree.Loader], but faster where the children of a znode
/// arrive consecutively in name order: these become [Siblings]. Any other order gives the same
/// tree.
public final class SortedStateLoader {
    private final Tree.Loader loader;
    private final TreeEditor editor;
    private final int maxBatch;

    /// The znodes that are not in the tree yet; null if there are none.
    private @Nullable Siblings siblings;

    /// Path of the last of them, and the index at which its name begins.
    private byte[] lastPath = new byte[0];

    private int nameStart;

    /// @param maxBatch how many children are sorted at once, with about 20 bytes each
    public SortedStateLoader(HashKey key, int maxBatch) {
        this(Tree.initial(key), maxBatch);
    }

    SortedStateLoader(Tree initial, int maxBatch) {
        this.maxBatch = maxBatch;
        loader = new Tree.Loader(initial);
        editor = loader.editor;
    }

    /// Applies one change.
    ///
    /// @throws IllegalArgumentException if a znode has no parent, so the checkpoint is corrupt
    public void accept(StateChange change) {
        if (!(change instanceof StateChange.PutZnode node) || !collect(node)) {
            putSiblings();
            loader.accept(change);
        }
    }

    /// Returns false if the znode must be added individually.
    private boolean collect(StateChange.PutZnode node) {
        byte[] path = TreeEditor.utf8(node.path());
        if (path.length <= 1) {
            return false;
        }
        int start = TreeEditor.nameStart(path);
        if (siblings == null || !isNextSibling(path, start)) {
            putSiblings();
            siblings = editor.firstChildren(parent(path, start), maxBatch);
        }
        if (siblings == null) {
            return false;
        }
        editor.addStored(node, path, start, siblings);
        lastPath = path;
        nameStart = start;
        return true;
    }

    /// Ascending names prove that there are no duplicates.
    private boolean isNextSibling(byte[] path, int start) {
        return start == nameStart
                && Arrays.equals(path, 0, start, lastPath, 0, start)
                && Arrays.compareUnsigned(path, lastPath) > 0;
    }

    private static byte[] parent(byte[] path, int nameStart) {
        return Arrays.copyOf(path, Math.max(1, nameStart - 1));
    }

    private void putSiblings() {
        if (siblings != null) {
            editor.putChildren(parent(lastPath, nameStart), siblings);
            siblings = null;
        }
    }

    /// Returns the finished tree. The loader must not be used after that.
    public Tree finish() {
        putSiblings();
        return loader.finish();
    }
}
