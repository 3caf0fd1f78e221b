package dev.ensemble.server.session;

import org.jspecify.annotations.Nullable;

/// The watches of one watcher at one path. It is an entry of its watcher's table, and of a list of
/// its [WatchedPath].
final class Watch<W> extends ChainedTable.Entry<Watch<W>> {
    /// Set by getData and exists, whether the znode exists or not.
    static final int DATA = 1;

    static final int CHILD = 2;
    static final int PERSISTENT = 4;
    static final int RECURSIVE = 8;

    static final int HEAP_BYTES = 32 + ChainedTable.SLOT_BYTES;

    final WatchedPath<W> path;
    final W watcher;

    /// The kinds of watches, as bits. Changed by [WatchedPath#setModes].
    byte modes;

    /// Whether the watcher is charged for the path too. True for exactly one watch of each path.
    boolean paysForPath;

    /// The previous watch of the list; for the first one, the last one.
    Watch<W> previous = this;

    @Nullable Watch<W> next;

    Watch(WatchedPath<W> path, W watcher) {
        this.path = path;
        this.watcher = watcher;
    }

    @Override
    int hash() {
        return path.hash();
    }

    boolean has(int anyOfModes) {
        return (modes & anyOfModes) != 0;
    }
}
