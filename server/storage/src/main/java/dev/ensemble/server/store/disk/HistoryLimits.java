package dev.ensemble.server.store.disk;

import java.io.IOException;

/// How much history a member keeps. The first limit that is reached applies; 0 disables history.
///
/// @param bytes for undo files and the log that they need; negative to derive it from the volume
/// @param millis age of the oldest change
public record HistoryLimits(long bytes, long millis) {
    public static final HistoryLimits OFF = new HistoryLimits(0, 0);

    private static final long MAX_DEFAULT_BYTES = 1L << 30;

    /// Files on a tmpfs count towards the memory limit of a container.
    private static final long MAX_DEFAULT_BYTES_IN_MEMORY = 32 << 20;

    public boolean isOff() {
        return bytes == 0 || millis == 0;
    }

    /// Returns the size limit on this disk.
    public long bytesOn(Disk disk) throws IOException {
        return bytes >= 0
                ? bytes
                : Math.min(
                        disk.totalBytes() / 8,
                        disk.isInMemory() ? MAX_DEFAULT_BYTES_IN_MEMORY : MAX_DEFAULT_BYTES);
    }
}
