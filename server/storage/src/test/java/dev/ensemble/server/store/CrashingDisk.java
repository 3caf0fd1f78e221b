package dev.ensemble.server.store;

import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.NoSpaceException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/// A simulated disk that can lose power before any operation.
///
/// Tracks which data and names are durable, and creates the disk that a process would find after
/// the crash. Stricter than most file systems: without a sync, each name and each sector may
/// survive or be lost independently of the others.
public final class CrashingDisk implements Disk {
    /// Fate of data that was not synced.
    public enum Loss {
        DROPPED,
        KEPT,
        TORN
    }

    /// Thrown when the power is lost.
    public static final class Crash extends Error {
        private static final long serialVersionUID = 1;

        Crash() {
            super("crash", null, false, false);
        }
    }

    /// See [Disk#isInMemory].
    boolean inMemory;

    private static final int SECTOR_BYTES = 512;

    private sealed interface Node {}

    private record Change(Map<String, @Nullable Node> names) {}

    private static final class Directory implements Node {
        final TreeMap<String, Node> names = new TreeMap<>();
        final TreeMap<String, Node> durable = new TreeMap<>();
        final List<Change> pending = new ArrayList<>();

        void change(Change change) {
            apply(change, names);
            pending.add(change);
        }

        static void apply(Change change, Map<String, Node> to) {
            change.names()
                    .forEach((name, node) -> {
                        if (node == null) {
                            to.remove(name);
                        } else {
                            to.put(name, node);
                        }
                    });
        }
    }

    private record Write(int position, byte[] bytes) {
        byte[] applied(byte[] to) {
            int end = position + bytes.length;
            byte[] result = to.length < end ? Arrays.copyOf(to, end) : to;
            System.arraycopy(bytes, 0, result, position, bytes.length);
            return result;
        }
    }

    private static final class Content implements Node {
        byte[] bytes = {};
        byte[] durable = {};
        final List<Write> pending = new ArrayList<>();
        long writtenMillis;
        boolean hasBadSector;
    }

    private final Directory root = new Directory();
    private long operations;
    private Runnable beforeNextOperation = () -> {};
    private long crashAt = Long.MAX_VALUE;
    private long failAt = Long.MAX_VALUE;
    private long capacity = Long.MAX_VALUE;
    private long nowMillis;
    private boolean ignoresForce;
    private String unreadable = "/";

    /// Loses power after `count` more operations.
    public void crashAfter(long count) {
        crashAt = operations + count;
    }

    /// Continues after only the process was killed. The next process can read all written data, but
    /// what was not synced is not durable yet.
    void killProcess() {
        crashAt = Long.MAX_VALUE;
    }

    /// Makes one operation fail, after `count` more. After a failed sync the data can still be
    /// read, but later syncs do not make it durable, as on Linux.
    void failAfter(long count) {
        failAt = operations + count;
    }

    /// From here on [#exists] fails for files with this name; an empty name resets this.
    void hide(String name) {
        unreadable = name.isEmpty() ? "/" : name;
    }

    void advanceTime(long millis) {
        nowMillis += millis;
    }

    /// Sets the free space in bytes. Deleting files frees more.
    void setFreeBytes(long free) {
        capacity = used(root) + free;
    }

    private static long used(Node node) {
        return switch (node) {
            case Directory directory ->
                    directory.names.values().stream().mapToLong(CrashingDisk::used).sum();
            case Content content -> content.bytes.length;
        };
    }

    /// From here on [File#force] does nothing.
    void ignoreForce() {
        ignoresForce = true;
    }

    /// Returns the number of operations that changed something.
    long operations() {
        return operations;
    }

    /// Runs `action` once, before the next operation that changes something.
    void onNextOperation(Runnable action) {
        beforeNextOperation = action;
    }

    private void step() throws IOException {
        Runnable action = beforeNextOperation;
        beforeNextOperation = () -> {};
        action.run();
        if (operations >= crashAt) {
            throw new Crash();
        }
        if (operations++ == failAt) {
            throw new IOException("the disk failed");
        }
    }

    /// Returns the disk as it is after the power loss.
    public CrashingDisk after(Loss loss, Random random) {
        var found = new CrashingDisk();
        copy(root, found.root, loss, random);
        found.capacity = capacity;
        return found;
    }

    private static void copy(Directory from, Directory to, Loss loss, Random random) {
        var names = new TreeMap<>(from.durable);
        for (Change change : from.pending) {
            if (survives(loss, random)) {
                Directory.apply(change, names);
            }
        }
        names.forEach((name, node) -> {
            Node copied =
                    switch (node) {
                        case Directory directory -> {
                            var copy = new Directory();
                            copy(directory, copy, loss, random);
                            yield copy;
                        }
                        case Content content -> copy(content, loss, random);
                    };
            to.names.put(name, copied);
            to.durable.put(name, copied);
        });
    }

    private static boolean survives(Loss loss, Random random) {
        return switch (loss) {
            case DROPPED -> false;
            case KEPT -> true;
            case TORN -> random.nextBoolean();
        };
    }

    private static Content copy(Content from, Loss loss, Random random) {
        byte[] bytes = from.durable.clone();
        for (Write write : from.pending) {
            int at = write.position();
            int end = at + write.bytes().length;
            while (at < end) {
                int next = Math.min(end, (at / SECTOR_BYTES + 1) * SECTOR_BYTES);
                if (survives(loss, random)) {
                    bytes = bytes.length < next ? Arrays.copyOf(bytes, next) : bytes;
                    System.arraycopy(write.bytes(), at - write.position(), bytes, at, next - at);
                }
                at = next;
            }
        }
        if (loss == Loss.TORN && bytes.length > from.durable.length && random.nextInt(4) == 0) {
            bytes = Arrays.copyOf(bytes, from.durable.length);
        }
        var to = new Content();
        to.bytes = bytes;
        to.durable = bytes.clone();
        return to;
    }

    /// Flips one bit of the stored data.
    public void flip(String name, int position, int bit) throws IOException {
        Content content = content(name);
        content.bytes[position] ^= (byte) (1 << bit);
        content.durable = content.bytes.clone();
    }

    /// From here on every read of this file fails. A new file of the same name is readable.
    void failReads(String name) throws IOException {
        content(name).hasBadSector = true;
    }

    private @Nullable Node find(String name) {
        Node at = root;
        for (String part : name.isEmpty() ? List.<String>of() : List.of(name.split("/", -1))) {
            at = at instanceof Directory directory ? directory.names.get(part) : null;
            if (at == null) {
                return null;
            }
        }
        return at;
    }

    private Directory parent(String name) throws IOException {
        String path = name.substring(0, Math.max(0, name.lastIndexOf('/')));
        if (find(path) instanceof Directory directory) {
            return directory;
        }
        throw new NoSuchFileException(path);
    }

    private static String lastName(String name) {
        return name.substring(name.lastIndexOf('/') + 1);
    }

    private Content content(String name) throws IOException {
        if (find(name) instanceof Content content) {
            return content;
        }
        throw new NoSuchFileException(name);
    }

    @Override
    public List<String> list(String directory) {
        return find(directory) instanceof Directory found
                ? List.copyOf(found.names.keySet())
                : List.of();
    }

    @Override
    public boolean exists(String name) throws IOException {
        if (lastName(name).equals(unreadable)) {
            throw new IOException(name + ": the disk does not answer");
        }
        return find(name) != null;
    }

    @Override
    public void makeDirectory(String name) throws IOException {
        if (find(name) == null) {
            step();
            parent(name).change(single(lastName(name), new Directory()));
        }
    }

    private static Change single(String name, @Nullable Node node) {
        var names = new TreeMap<String, @Nullable Node>();
        names.put(name, node);
        return new Change(names);
    }

    @Override
    public File create(String name) throws IOException {
        step();
        var content = new Content();
        parent(name).change(single(lastName(name), content));
        return new Opened(content);
    }

    @Override
    public void allocate(String name, long bytes) throws IOException {
        try (File file = create(name)) {
            file.write(0, ByteBuffer.allocate((int) bytes));
            file.force();
        }
    }

    @Override
    public File open(String name) throws IOException {
        return new Opened(content(name));
    }

    @Override
    public void rename(String from, String to) throws IOException {
        Node node = find(from);
        if (node == null) {
            throw new NoSuchFileException(from);
        }
        step();
        if (parent(from) != parent(to)) {
            // A rename is atomic: the old name is not removed before the new one is durable.
            parent(to).change(single(lastName(to), node));
            parent(to).durable.put(lastName(to), node);
            parent(from).change(single(lastName(from), null));
            return;
        }
        var names = new TreeMap<String, @Nullable Node>();
        names.put(lastName(from), null);
        names.put(lastName(to), node);
        parent(from).change(new Change(names));
    }

    @Override
    public void syncDirectory(String name) throws IOException {
        if (!(find(name) instanceof Directory directory)) {
            throw new NoSuchFileException(name);
        }
        step();
        directory.pending.clear();
        directory.durable.clear();
        directory.durable.putAll(directory.names);
    }

    @Override
    public long ageMillis(String name) throws IOException {
        return nowMillis - content(name).writtenMillis;
    }

    @Override
    public void delete(String name) throws IOException {
        if (find(name) != null) {
            step();
            parent(name).change(single(lastName(name), null));
        }
    }

    @Override
    public boolean isInMemory() {
        return inMemory;
    }

    @Override
    public long freeBytes(String directory) {
        return Math.max(0, capacity - used(root));
    }

    @Override
    public long totalBytes() {
        return capacity;
    }

    @Override
    public void close() {}

    private final class Opened implements File {
        private final Content content;

        Opened(Content content) {
            this.content = content;
        }

        @Override
        public long size() {
            return content.bytes.length;
        }

        @Override
        public void read(long position, ByteBuffer into) throws IOException {
            if (content.hasBadSector) {
                throw new IOException("Input/output error");
            }
            int length = Math.clamp(content.bytes.length - position, 0, into.remaining());
            if (length > 0) {
                into.put(content.bytes, (int) position, length);
            }
        }

        @Override
        public void write(long position, ByteBuffer from) throws IOException {
            step();
            byte[] bytes = new byte[from.remaining()];
            from.get(bytes);
            var write = new Write((int) position, bytes);
            if (write.position() + bytes.length - content.bytes.length > freeBytes(ROOT)) {
                throw new NoSpaceException("no space left on device");
            }
            content.bytes = write.applied(content.bytes);
            content.pending.add(write);
            content.writtenMillis = nowMillis;
        }

        /// Durable at once, which is enough since only unused files are truncated.
        @Override
        public void truncate(long size) throws IOException {
            step();
            content.bytes = Arrays.copyOf(content.bytes, (int) size);
            content.durable = content.bytes.clone();
            content.pending.clear();
        }

        @Override
        public void force() throws IOException {
            try {
                step();
            } catch (IOException e) {
                content.pending.clear();
                throw e;
            }
            if (!ignoresForce) {
                for (Write write : content.pending) {
                    content.durable = write.applied(content.durable);
                }
                content.pending.clear();
            }
        }

        @Override
        public void close() {}
    }

    /// Work with a crash before one of its disk operations.
    interface CrashedRun {
        void run(long crashAfter) throws Exception;
    }

    /// Repeats work with a crash before each operation, and names the operation if it fails.
    static void crashBeforeEach(long operations, Loss loss, CrashedRun work) {
        for (long at = 0; at < operations; at++) {
            try {
                work.run(at);
            } catch (AssertionError | Exception e) {
                throw new AssertionError("crash before operation " + at + ", " + loss, e);
            }
        }
    }
}
