package dev.ensemble.server.store;

import dev.ensemble.server.store.disk.StoreOptions;

public final class TestStoreOptions {
    private static final int SEGMENT_BYTES = 4096;
    private static final int GROW_BYTES = 512;
    private static final int BATCH_BYTES = 700;
    private static final int QUEUE_BYTES = 16 << 10;
    private static final int RESERVE_SEGMENTS = 0;

    /// So small that a few transactions span several batches and segments. No log is retained.
    public static final StoreOptions TINY =
            new StoreOptions(
                    SEGMENT_BYTES,
                    GROW_BYTES,
                    BATCH_BYTES,
                    QUEUE_BYTES,
                    StoreOptions.LogRetention.NONE,
                    RESERVE_SEGMENTS);

    private TestStoreOptions() {}
}
