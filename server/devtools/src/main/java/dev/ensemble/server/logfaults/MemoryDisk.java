package dev.ensemble.server.logfaults;

import dev.ensemble.server.store.disk.Disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/// Files in memory, one directory deep. Every write is durable at once.
final class MemoryDisk implements Disk {
    /// Content by path. [DamagedLog] changes it directly.
    final SortedMap<String, byte[]> files = new TreeMap<>();

    private final Set<String> directories = new HashSet<>();

    @Override
    public List<String> list(String directory) {
        String prefix = directory + "/";
        return files.keySet().stream()
                .filter(name -> name.startsWith(prefix))
                .map(name -> name.substring(prefix.length()))
                .toList();
    }

    @Override
    public boolean exists(String name) {
        return files.containsKey(name) || directories.contains(name);
    }

    @Override
    public void makeDirectory(String name) {
        directories.add(name);
    }

    @Override
    public File create(String name) {
        files.put(name, new byte[0]);
        return new Opened(name);
    }

    @Override
    public void allocate(String name, long bytes) {
        files.put(name, new byte[(int) bytes]);
    }

    @Override
    public File open(String name) throws IOException {
        content(name);
        return new Opened(name);
    }

    private byte[] content(String name) throws NoSuchFileException {
        byte[] content = files.get(name);
        if (content == null) {
            throw new NoSuchFileException(name);
        }
        return content;
    }

    @Override
    public void rename(String from, String to) throws IOException {
        files.put(to, content(from));
        files.remove(from);
    }

    @Override
    public void syncDirectory(String name) {}

    @Override
    public long ageMillis(String name) {
        return 0;
    }

    @Override
    public void delete(String name) {
        directories.remove(name);
        files.keySet().removeIf(each -> each.equals(name) || each.startsWith(name + "/"));
    }

    @Override
    public long freeBytes(String directory) {
        return totalBytes();
    }

    @Override
    public long totalBytes() {
        return Integer.MAX_VALUE;
    }

    @Override
    public void close() {}

    private final class Opened implements File {
        private final String name;

        Opened(String name) {
            this.name = name;
        }

        @Override
        public long size() throws IOException {
            return content(name).length;
        }

        @Override
        public void read(long position, ByteBuffer into) throws IOException {
            byte[] content = content(name);
            int length = Math.clamp(content.length - position, 0, into.remaining());
            if (length > 0) {
                into.put(content, (int) position, length);
            }
        }

        @Override
        public void write(long position, ByteBuffer from) throws IOException {
            int end = (int) position + from.remaining();
            if (end > size()) {
                truncate(end);
            }
            from.get(content(name), (int) position, from.remaining());
        }

        @Override
        public void truncate(long size) throws IOException {
            files.put(name, Arrays.copyOf(content(name), (int) size));
        }

        @Override
        public void force() {}

        @Override
        public void close() {}
    }
}
