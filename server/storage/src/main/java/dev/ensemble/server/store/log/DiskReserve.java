package dev.ensemble.server.store.log;

import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.StoreOptions;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;

/// Disk space that is reserved for the log: zero-filled files in the log directory, each as large
/// as a segment.
///
/// When the disk is full, the log continues in these files, so that clients can still delete data.
/// Small files also get space from the reserve, and so does the checkpoint if enough remains for
/// the log. Owned by the log thread; used by [StartupRecovery] before that thread starts.
public final class DiskReserve {
    private static final String PREFIX = "reserve.";

    private final Disk disk;
    private final StoreOptions options;
    private boolean complete;

    public DiskReserve(Disk disk, StoreOptions options) {
        this.disk = disk;
        this.options = options;
    }

    /// Returns whether free space is so low that new segments should use the reserve.
    private boolean isSpaceLow(String directory, long bytes) throws IOException {
        return disk.freeBytes(directory) < bytes + 4L * options.growBytes();
    }

    /// Returns whether the next `bytes` should go into the reserve and fit into it.
    boolean isNeeded(String directory, long bytes) throws IOException {
        return isSpaceLow(directory, bytes) && find(directory, bytes) != null;
    }

    /// Returns a file of the reserve with at least this size, or null.
    private @Nullable String find(String directory, long bytes) throws IOException {
        for (int i = options.reserveSegments() - 1; i >= 0; i--) {
            String name = name(directory, i);
            if (disk.exists(name) && size(name) >= bytes) {
                return name;
            }
        }
        return null;
    }

    private long size(String name) throws IOException {
        try (Disk.File file = disk.open(name)) {
            return file.size();
        }
    }

    /// Frees the reserve of a log that will not be written again.
    public static void delete(Disk disk, String directory) throws IOException {
        for (String name : disk.list(directory)) {
            if (name.startsWith(PREFIX)) {
                disk.delete(directory + "/" + name);
            }
        }
    }

    private static String name(String directory, int number) {
        return directory + "/" + PREFIX + number;
    }

    /// Turns a file of the reserve into the file `name`, if space is low. The caller must sync the
    /// directory.
    ///
    /// @return whether this was done
    boolean take(String directory, String name, long bytes) throws IOException {
        String file = isSpaceLow(directory, bytes) ? find(directory, bytes) : null;
        if (file == null) {
            return false;
        }
        complete = false;
        disk.rename(file, name);
        return true;
    }

    /// Makes sure that `bytes` can be written to other files. If space is missing, shortens a file
    /// of the reserve by exactly that amount, or deletes it if little would remain. Frees no more
    /// than needed, since other processes may use the space at once.
    public void freeSpace(String directory, long bytes) throws IOException {
        long missing = bytes - disk.freeBytes(directory);
        String name = missing > 0 ? find(directory, 0) : null;
        if (name == null) {
            return;
        }
        complete = false;
        long left = size(name) - missing;
        if (left < options.growBytes()) {
            disk.delete(name);
            disk.syncDirectory(directory);
            return;
        }
        try (Disk.File file = disk.open(name)) {
            file.truncate(left);
            file.force();
        }
    }

    /// Returns the size of the reserve in bytes.
    long bytes(String directory) throws IOException {
        long bytes = 0;
        for (int i = 0; i < options.reserveSegments(); i++) {
            String name = name(directory, i);
            bytes += disk.exists(name) ? size(name) : 0;
        }
        return bytes;
    }

    /// Returns whether the reserve was complete after the last [#fill] and nothing was used since.
    boolean isComplete() {
        return complete;
    }

    /// Creates missing files, unless this would fill the disk.
    void fill(String directory) throws IOException {
        for (int i = 0; i < options.reserveSegments(); i++) {
            String name = name(directory, i);
            if (!isUnused(name)) {
                disk.delete(name);
                if (isSpaceLow(directory, options.segmentBytes())) {
                    return;
                }
                allocate(name);
                disk.syncDirectory(directory);
            }
        }
        complete = hasAllFiles(directory);
    }

    private boolean hasAllFiles(String directory) throws IOException {
        for (int i = 0; i < options.reserveSegments(); i++) {
            if (!isUnused(name(directory, i))) {
                return false;
            }
        }
        return true;
    }

    private void allocate(String name) throws IOException {
        try {
            disk.allocate(name, options.segmentBytes());
        } catch (IOException _) {
            // Another process took the space. The next call tries again.
            disk.delete(name);
        }
    }

    /// Returns whether this file is complete and contains only zeroes at its start. A crash may
    /// leave an incomplete file, or restore the old name of a file that became a segment.
    private boolean isUnused(String name) throws IOException {
        if (!disk.exists(name)) {
            return false;
        }
        try (Disk.File file = disk.open(name)) {
            var start = ByteBuffer.allocate(LogFormat.SEGMENT_HEADER_BYTES);
            file.read(0, start);
            return file.size() == options.segmentBytes()
                    && !start.hasRemaining()
                    && start.flip().mismatch(ByteBuffer.allocate(start.limit())) < 0;
        }
    }
}
