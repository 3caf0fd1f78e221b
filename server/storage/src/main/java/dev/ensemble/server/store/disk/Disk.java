package dev.ensemble.server.store.disk;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/// File operations of the store on a member's data directory. A crash may happen before or after
/// any of them.
///
/// An interface, so that tests can use a disk that loses power; [FileSystemDisk] is the real one.
/// Names are relative to the data directory, with `/` as separator. Written data survives a power
/// loss only after [File#force], and created, renamed or deleted names only after [#syncDirectory].
public interface Disk extends Closeable {
    /// Name of the data directory itself.
    String ROOT = "";

    /// Returns the sorted names of the files in a directory; empty if it does not exist.
    List<String> list(String directory) throws IOException;

    /// Returns whether a file or directory exists.
    ///
    /// @throws IOException if the lookup fails. The caller must not treat the file as missing then
    boolean exists(String name) throws IOException;

    /// Creates a directory if it does not exist.
    void makeDirectory(String name) throws IOException;

    /// Creates an empty file, replacing an existing one.
    File create(String name) throws IOException;

    /// Creates a zero-filled file that is not sparse, so that writing into it cannot fail for lack
    /// of space.
    void allocate(String name, long bytes) throws IOException;

    /// Opens a file for reading and writing.
    File open(String name) throws IOException;

    /// Makes the next read of a file come from the device instead of the page cache, as far as the
    /// system allows. Must not be called for a locked file: closing any descriptor drops the lock.
    default void evictFromCache(String name) {}

    /// Renames a file or directory. Replaces an existing file.
    void rename(String from, String to) throws IOException;

    /// Makes created, renamed and deleted names in a directory durable.
    void syncDirectory(String name) throws IOException;

    /// Returns the time since a file was last written to, by the wall clock; 0 if that time is in
    /// the future.
    long ageMillis(String name) throws IOException;

    /// Deletes a file, or a directory with its content. Does nothing if it does not exist.
    void delete(String name) throws IOException;

    /// Returns the free space for files in a directory in bytes. For [#ROOT], the free space of the
    /// fullest volume.
    long freeBytes(String directory) throws IOException;

    /// Returns the size of the volume that [#freeBytes] reports for [#ROOT], in bytes.
    long totalBytes() throws IOException;

    /// Returns whether the files are in memory, so that no operation waits for a device.
    default boolean isInMemory() {
        return false;
    }

    @Override
    void close() throws IOException;

    /// An open file.
    interface File extends Closeable {
        long size() throws IOException;

        /// Reads from `position` until the buffer is full or the file ends.
        void read(long position, ByteBuffer into) throws IOException;

        /// Writes the rest of the buffer at `position`.
        void write(long position, ByteBuffer from) throws IOException;

        /// Shortens the file to free its space. Durable after [#force].
        void truncate(long size) throws IOException;

        /// Makes written data durable, with the metadata that is needed to read it.
        void force() throws IOException;

        @Override
        void close() throws IOException;
    }

    /// Returns the content of a small file.
    default byte[] read(String name) throws IOException {
        try (File file = open(name)) {
            var content = ByteBuffer.allocate(Math.toIntExact(file.size()));
            file.read(0, content);
            return content.array();
        }
    }
}
