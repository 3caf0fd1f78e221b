package dev.ensemble.server.store.log;

import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;

import org.jspecify.annotations.Nullable;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/// The file `end` of a log, which records how far the log was durable. Without it, a lost or
/// corrupt end of the log would look like a write that was never acknowledged.
///
/// It is written after each sync of the log, but not synced with it, which would double the cost of
/// a write. So it is exact after the process was killed, and a lower bound after a power loss. It
/// is synced when a segment begins, before a truncation, and when the log is opened and closed.
public final class EndMarker implements Closeable {
    public static final String NAME = "end";

    private static final String TEMPORARY = ".tmp";
    private static final int MAGIC = 0x454e5345; // ENSE
    private static final int VERSION = 1;
    private static final int BYTES = 24;

    /// @param zxid the log was durable up to here
    /// @param isClosed whether the log was closed at that zxid, so that nothing can follow
    record Content(long zxid, boolean isClosed) {}

    private Disk.File file;
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(BYTES);

    private EndMarker(Disk.File file) {
        this.file = file;
    }

    /// Opens the file of a log for writing, and creates it if it is missing.
    static EndMarker open(Disk disk, String directory) throws IOException {
        String name = directory + "/" + NAME;
        if (disk.exists(name)) {
            return new EndMarker(disk.open(name));
        }
        var created = new EndMarker(disk.create(name));
        disk.syncDirectory(directory);
        return created;
    }

    /// Deletes the file of a log that is not open, if there is one. Durable when this returns.
    public static void discard(Disk disk, String directory) throws IOException {
        if (disk.exists(directory + "/" + NAME)) {
            disk.delete(directory + "/" + NAME);
            disk.syncDirectory(directory);
        }
    }

    /// Returns the content; null if the file is corrupt, or missing as in logs of earlier releases.
    static @Nullable Content read(Disk disk, String directory) throws IOException {
        return readFile(disk, directory + "/" + NAME);
    }

    private static @Nullable Content readFile(Disk disk, String name) throws IOException {
        var content = ByteBuffer.wrap(disk.exists(name) ? disk.read(name) : new byte[0]);
        boolean isValid =
                content.limit() >= BYTES
                        && content.getInt(0) == MAGIC
                        && content.getInt(4) == VERSION
                        && content.getInt(BYTES - 4) == LogFormat.checksum(content, 0, BYTES - 4);
        return isValid ? new Content(content.getLong(8), content.getInt(16) != 0) : null;
    }

    /// Reads the file of an open log from the device.
    ///
    /// @throws CorruptDataException if it does not record at least `zxid`
    public static void verify(Disk disk, String name, long zxid) throws IOException {
        disk.evictFromCache(name);
        Content found = readFile(disk, name);
        if (found == null || found.isClosed() || found.zxid() < zxid) {
            throw new CorruptDataException("the file is corrupt, outdated or missing");
        }
    }

    /// Replaces a corrupt file. If that must be postponed, returns the cause, and the old file
    /// stays in use.
    ///
    /// @throws IOException if it is unknown whether the file was replaced
    Optional<IOException> rewrite(Disk disk, String directory, long zxid) throws IOException {
        String name = directory + "/" + NAME;
        try (var fresh = new EndMarker(disk.create(name + TEMPORARY))) {
            fresh.store(zxid, false);
            verify(disk, name + TEMPORARY, zxid);
        } catch (IOException e) {
            return Optional.of(e);
        }
        file.close();
        disk.rename(name + TEMPORARY, name);
        disk.syncDirectory(directory);
        file = disk.open(name);
        return Optional.empty();
    }

    /// Records that the log is durable up to `zxid`, without a sync.
    void advance(long zxid) throws IOException {
        write(zxid, false);
    }

    /// Records the end of the log. Durable when this returns.
    void store(long zxid, boolean isClosed) throws IOException {
        write(zxid, isClosed);
        file.force();
    }

    private void write(long zxid, boolean isClosed) throws IOException {
        buffer.clear().putInt(MAGIC).putInt(VERSION).putLong(zxid).putInt(isClosed ? 1 : 0);
        buffer.putInt(LogFormat.checksum(buffer, 0, BYTES - 4));
        file.write(0, buffer.flip());
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
