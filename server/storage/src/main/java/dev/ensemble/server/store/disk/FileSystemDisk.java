package dev.ensemble.server.store.disk;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/// [Disk] for a directory of the file system.
public final class FileSystemDisk implements Disk {
    private static final Logger LOG = LoggerFactory.getLogger(FileSystemDisk.class);
    private static final String LOCK = "lock";

    private final Path root;
    private final @Nullable FileChannel lock;

    private FileSystemDisk(Path root, @Nullable FileChannel lock) {
        this.root = root;
        this.lock = lock;
    }

    /// Opens a data directory exclusively, and creates it if needed.
    ///
    /// @throws StoreException if another process is using it
    public static FileSystemDisk lock(Path root) throws IOException {
        Files.createDirectories(root);
        close(root);
        FileChannel channel =
                FileChannel.open(
                        root.resolve(LOCK),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.READ,
                        StandardOpenOption.WRITE);
        if (!isLocked(channel)) {
            String holder = new String(readAll(channel), StandardCharsets.US_ASCII).strip();
            channel.close();
            throw new StoreException(
                    "another process"
                            + (holder.isEmpty() ? "" : " (" + holder + ")")
                            + " has the data directory "
                            + root
                            + " open; two members cannot share one directory");
        }
        try {
            channel.truncate(0);
            String pid = "pid " + ProcessHandle.current().pid() + "\n";
            channel.write(StandardCharsets.US_ASCII.encode(pid), 0);
        } catch (IOException _) {
            // The disk is full. The lock works without the process id, which is only for the error
            // message above.
        }
        return new FileSystemDisk(root, channel);
    }

    /// Removes the permissions of other users, since the directory contains all data regardless of
    /// ACLs, and the passwords of open sessions. The group keeps its permissions if it may write to
    /// the parent directory, as on Kubernetes volumes with an `fsGroup`.
    private static void close(Path root) throws IOException {
        Path around = root.toAbsolutePath().getParent();
        try {
            Set<PosixFilePermission> now = Files.getPosixFilePermissions(root);
            boolean shared =
                    around != null
                            && Files.getPosixFilePermissions(around)
                                    .contains(PosixFilePermission.GROUP_WRITE);
            Set<PosixFilePermission> closed = EnumSet.copyOf(now);
            closed.removeIf(each ->
                    each.name().startsWith("OTHERS")
                            || (!shared && each.name().startsWith("GROUP")));
            if (!closed.equals(now)) {
                Files.setPosixFilePermissions(root, closed);
            }
        } catch (UnsupportedOperationException _) {
            // The file system has no POSIX permissions.
        } catch (FileSystemException e) {
            LOG.atWarn()
                    .addKeyValue("folder", root)
                    .log(
                            "cannot restrict the permissions of the data directory, so"
                                    + " other users may read it: {}",
                            e.getReason());
        }
    }

    /// Opens a data directory read-only, even while a member is using it.
    public static FileSystemDisk openReadOnly(Path root) {
        return new FileSystemDisk(root, null);
    }

    /// Checks that no process has locked a data directory, which may be on a read-only volume.
    ///
    /// @throws StoreException if one has
    public static void requireUnused(Path root) throws IOException {
        boolean isUsed;
        try (FileChannel channel = FileChannel.open(root.resolve(LOCK), StandardOpenOption.READ)) {
            isUsed = channel.tryLock(0, Long.MAX_VALUE, true) == null;
        } catch (OverlappingFileLockException _) {
            isUsed = true;
        } catch (NoSuchFileException _) {
            isUsed = false;
        }
        if (isUsed) {
            throw new StoreException(
                    "a running process has the data directory "
                            + root
                            + " open: stop it, or use a snapshot of its volume");
        }
    }

    private static boolean isLocked(FileChannel channel) throws IOException {
        try {
            FileLock held = channel.tryLock();
            return held != null;
        } catch (OverlappingFileLockException _) {
            return false; // This process already uses the directory.
        }
    }

    private static byte[] readAll(FileChannel channel) throws IOException {
        var content = ByteBuffer.allocate((int) Math.min(64, channel.size()));
        channel.read(content, 0);
        return content.array();
    }

    /// Returns the path of a file, for RocksDB, which accesses files directly.
    public Path path(String name) {
        return root.resolve(name);
    }

    @Override
    public List<String> list(String directory) throws IOException {
        try (Stream<Path> names = Files.list(path(directory))) {
            return names.map(each -> each.getFileName().toString())
                    .filter(each -> !(directory.isEmpty() && each.equals(LOCK)))
                    .sorted()
                    .toList();
        } catch (NoSuchFileException | NotDirectoryException _) {
            return List.of();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /// Avoids `Files.exists`, which also returns false on an I/O error.
    @Override
    public boolean exists(String name) throws IOException {
        try {
            Files.readAttributes(path(name), BasicFileAttributes.class);
            return true;
        } catch (NoSuchFileException _) {
            return false;
        }
    }

    @Override
    public void makeDirectory(String name) throws IOException {
        Files.createDirectories(path(name));
    }

    @Override
    public File create(String name) throws IOException {
        return new Channel(
                path(name),
                FileChannel.open(
                        path(name),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.TRUNCATE_EXISTING,
                        StandardOpenOption.READ,
                        StandardOpenOption.WRITE));
    }

    @Override
    public void allocate(String name, long bytes) throws IOException {
        if (!Preallocation.allocate(path(name), bytes)) {
            try (File file = create(name)) {
                Zeroes.write(file, 0, bytes);
                file.force();
            }
        }
    }

    @Override
    public File open(String name) throws IOException {
        // Read-only use must work without write permission.
        return new Channel(
                path(name),
                lock == null
                        ? FileChannel.open(path(name), StandardOpenOption.READ)
                        : FileChannel.open(
                                path(name), StandardOpenOption.READ, StandardOpenOption.WRITE));
    }

    @Override
    public void evictFromCache(String name) {
        PageCache.evict(path(name));
    }

    @Override
    public void rename(String from, String to) throws IOException {
        Files.move(
                path(from),
                path(to),
                StandardCopyOption.ATOMIC_MOVE,
                StandardCopyOption.REPLACE_EXISTING);
    }

    @Override
    public void syncDirectory(String name) throws IOException {
        try (FileChannel directory = FileChannel.open(path(name), StandardOpenOption.READ)) {
            directory.force(true);
        }
    }

    @Override
    public long ageMillis(String name) throws IOException {
        long written = Files.getLastModifiedTime(path(name)).toMillis();
        return Math.max(0, System.currentTimeMillis() - written);
    }

    @Override
    public void delete(String name) throws IOException {
        Files.walkFileTree(
                path(name),
                new SimpleFileVisitor<>() {
                    @Override
                    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
                            throws IOException {
                        Files.deleteIfExists(file);
                        return FileVisitResult.CONTINUE;
                    }

                    @Override
                    public FileVisitResult visitFileFailed(Path file, IOException e)
                            throws IOException {
                        if (e instanceof NoSuchFileException) {
                            return FileVisitResult.CONTINUE;
                        }
                        throw e;
                    }

                    @Override
                    public FileVisitResult postVisitDirectory(
                            Path directory, @Nullable IOException e) throws IOException {
                        if (e != null) {
                            throw e;
                        }
                        Files.deleteIfExists(directory);
                        return FileVisitResult.CONTINUE;
                    }
                });
    }

    /// Avoids `FileStore`, which looks for a mount point: in a chroot, `/` is not one.
    @Override
    public long freeBytes(String directory) throws IOException {
        totalBytes(); // Distinguishes an unreadable disk from a full one.
        return root.toFile().getUsableSpace();
    }

    @Override
    public boolean isInMemory() {
        try {
            return Files.getFileStore(root).type().equals("tmpfs");
        } catch (IOException _) {
            return false; // The file system type is unknown.
        }
    }

    @Override
    public long totalBytes() throws IOException {
        long total = root.toFile().getTotalSpace();
        if (total == 0) {
            throw new FileSystemException(root.toString(), null, "its size cannot be read");
        }
        return total;
    }

    @Override
    public void close() throws IOException {
        if (lock != null) {
            lock.close();
        }
    }

    private record Channel(Path path, FileChannel channel) implements File {
        @Override
        public long size() throws IOException {
            return channel.size();
        }

        @Override
        public void read(long position, ByteBuffer into) throws IOException {
            long at = position;
            while (into.hasRemaining()) {
                int count;
                try {
                    count = channel.read(into, at);
                } catch (ClosedChannelException e) {
                    throw e;
                } catch (IOException e) {
                    throw new UnreadableException(path, at, e);
                }
                if (count < 0) {
                    return;
                }
                at += count;
            }
        }

        @Override
        public void write(long position, ByteBuffer from) throws IOException {
            long at = position;
            while (from.hasRemaining()) {
                at += channel.write(from, at);
            }
        }

        @Override
        public void truncate(long size) throws IOException {
            channel.truncate(size);
        }

        @Override
        public void force() throws IOException {
            channel.force(false);
        }

        @Override
        public void close() throws IOException {
            channel.close();
        }
    }
}
