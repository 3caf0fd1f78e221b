package dev.ensemble.server.store;

import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.KeyValueFile;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongConsumer;

/// A disk that remembers the content of each [KeyValueFile], so that it can verify and rewrite it.
///
/// Such a file changes only by a rename, whichever thread owns it. Renames, deletions and repairs
/// of these files share one lock, so a repair never brings back an earlier content.
final class SmallFiles implements Disk, StoredPart {
    private static final int MAX_BYTES = 64 << 10;

    /// Differs from the owner's temporary file, which may be written at the same time.
    private static final String TEMPORARY = ".repair.tmp";

    private final Disk disk;
    private final Map<String, String> copies;
    private final Map<String, byte[]> contents = new ConcurrentSkipListMap<>();

    /// @param copies maps a file to a copy that `disk` itself may update along with it
    public SmallFiles(Disk disk, Map<String, String> copies) {
        this.disk = disk;
        this.copies = copies;
    }

    /// Remembers the valid files that an earlier process has left in a directory.
    public synchronized void rememberAll(String directory) throws IOException {
        for (String each : disk.list(directory)) {
            String name = directory.equals(ROOT) ? each : directory + "/" + each;
            if (!contents.containsKey(name) && !name.endsWith(".tmp")) {
                remember(name, validContent(name));
            }
        }
    }

    private void remember(String name, byte @Nullable [] content) {
        if (content == null) {
            return;
        }
        contents.put(name, content);
        String copy = copies.get(name);
        if (copy != null) {
            remember(copy, validContent(copy));
        }
    }

    /// Returns null for anything but a valid [KeyValueFile], such as a directory or a log segment.
    private byte @Nullable [] validContent(String name) {
        try {
            byte[] content = readSmall(name);
            return KeyValueFile.isValid(content) ? content : null;
        } catch (IOException _) {
            return null;
        }
    }

    private byte[] readSmall(String name) throws IOException {
        try (File file = disk.open(name)) {
            var content = ByteBuffer.allocate(file.size() > MAX_BYTES ? 0 : (int) file.size());
            file.read(0, content);
            return content.array();
        }
    }

    @Override
    public synchronized void rename(String from, String to) throws IOException {
        byte[] content = validContent(from);
        // If the rename fails, it is unknown which content the file has.
        forget(from);
        forget(to);
        disk.rename(from, to);
        remember(to, content);
    }

    @Override
    public void delete(String name) throws IOException {
        // Deleting a large file is slow, so the lock is not held for that.
        if (contents.keySet().stream().anyMatch(each -> isIn(each, name))) {
            forget(name);
        }
        disk.delete(name);
    }

    private synchronized void forget(String name) {
        contents.keySet().removeIf(each -> isIn(each, name));
        String copy = copies.get(name);
        if (copy != null) {
            contents.remove(copy);
        }
    }

    private static boolean isIn(String file, String fileOrDirectory) {
        return file.equals(fileOrDirectory) || file.startsWith(fileOrDirectory + "/");
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // Each write remembers a new array.
    public List<Damage> verify(LongConsumer pace) throws IOException {
        var found = new ArrayList<Damage>();
        for (var file : contents.entrySet()) {
            String name = file.getKey();
            byte[] content = file.getValue();
            // Without the lock: reading a bad sector may take many seconds.
            String problem = Damage.problem(disk, () -> compare(name, content));
            if (problem != null && contents.get(name) == content) {
                found.add(new Damage(name, problem, () -> rewrite(name)));
            }
            pace.accept(content.length);
        }
        return found;
    }

    private void compare(String name, byte[] expected) throws IOException {
        disk.evictFromCache(name);
        if (!Arrays.equals(readSmall(name), expected)) {
            throw new CorruptDataException("the content differs from what was written");
        }
    }

    private synchronized void rewrite(String name) throws IOException {
        byte[] content = contents.get(name);
        if (content == null) {
            return;
        }
        String directory = name.substring(0, Math.max(0, name.lastIndexOf('/')));
        if (!disk.exists(directory)) {
            disk.makeDirectory(directory);
            disk.syncDirectory(ROOT);
        }
        try {
            try (File file = disk.create(name + TEMPORARY)) {
                file.write(0, ByteBuffer.wrap(content));
                file.force();
            }
            compare(name + TEMPORARY, content);
            disk.rename(name + TEMPORARY, name);
        } catch (IOException e) {
            disk.delete(name + TEMPORARY);
            throw e;
        }
        disk.syncDirectory(directory);
        if (copies.containsKey(name)) {
            String copy = copies.get(name);
            remember(copy, validContent(copy));
        }
    }

    @Override
    public List<String> list(String directory) throws IOException {
        return disk.list(directory);
    }

    @Override
    public boolean exists(String name) throws IOException {
        return disk.exists(name);
    }

    @Override
    public void makeDirectory(String name) throws IOException {
        disk.makeDirectory(name);
    }

    @Override
    public File create(String name) throws IOException {
        return disk.create(name);
    }

    @Override
    public void allocate(String name, long bytes) throws IOException {
        disk.allocate(name, bytes);
    }

    @Override
    public File open(String name) throws IOException {
        return disk.open(name);
    }

    @Override
    public void evictFromCache(String name) {
        disk.evictFromCache(name);
    }

    @Override
    public void syncDirectory(String name) throws IOException {
        disk.syncDirectory(name);
    }

    @Override
    public long ageMillis(String name) throws IOException {
        return disk.ageMillis(name);
    }

    @Override
    public long freeBytes(String directory) throws IOException {
        return disk.freeBytes(directory);
    }

    @Override
    public long totalBytes() throws IOException {
        return disk.totalBytes();
    }

    @Override
    public boolean isInMemory() {
        return disk.isInMemory();
    }

    @Override
    public void close() throws IOException {
        disk.close();
    }
}
