package dev.ensemble.server.zookeeper.files;

/// Receives the progress of a long operation.
@FunctionalInterface
public interface ProgressListener {
    /// Number of items between two calls.
    int INTERVAL = 1 << 16;

    /// @param what the operation, `znodes read` for example
    /// @param count items that are done so far
    void onProgress(String what, long count);
}
