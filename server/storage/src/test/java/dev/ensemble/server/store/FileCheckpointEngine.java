package dev.ensemble.server.store;

import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.state.CheckpointEngine;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/// A [CheckpointEngine] that stores everything in one file and replaces it as a whole, for tests on
/// a [CrashingDisk].
public final class FileCheckpointEngine implements CheckpointEngine {
    private static final String FILE = "all";

    private final Disk disk;
    private final String directory;
    private final TreeMap<byte[], byte[]> values = new TreeMap<>(Arrays::compareUnsigned);
    private boolean closed;

    private FileCheckpointEngine(Disk disk, String directory) {
        this.disk = disk;
        this.directory = directory;
    }

    public static CheckpointEngine.Opener on(Disk disk) {
        return directory -> open(disk, directory);
    }

    public static FileCheckpointEngine open(Disk disk, String directory) throws IOException {
        var engine = new FileCheckpointEngine(disk, directory);
        disk.makeDirectory(directory);
        if (disk.exists(directory + "/" + FILE)) {
            var content = ByteBuffer.wrap(disk.read(directory + "/" + FILE));
            if (content.limit() < 4 || content.getInt() != checksum(content.array())) {
                throw new CorruptDataException("the state in " + directory + " is corrupt");
            }
            while (content.hasRemaining()) {
                byte[] key = new byte[content.getInt()];
                content.get(key);
                byte[] value = new byte[content.getInt()];
                content.get(value);
                engine.values.put(key, value);
            }
        }
        return engine;
    }

    @Override
    public void ingest(List<Change> sorted) throws IOException {
        checkOpen();
        byte @Nullable [] before = null;
        for (Change change : sorted) {
            if (before != null && Arrays.compareUnsigned(before, change.key()) >= 0) {
                throw new IOException("keys are not sorted, or not once each");
            }
            before = change.key();
            byte[] value = change.value();
            if (value == null) {
                values.remove(change.key());
            } else {
                values.put(change.key(), value);
            }
        }
        int size = 4;
        for (Map.Entry<byte[], byte[]> each : values.entrySet()) {
            size += 8 + each.getKey().length + each.getValue().length;
        }
        var content = ByteBuffer.allocate(size).putInt(0);
        values.forEach((key, value) ->
                content.putInt(key.length).put(key).putInt(value.length).put(value));
        content.putInt(0, checksum(content.array()));
        try (Disk.File file = disk.create(directory + "/" + FILE + ".tmp")) {
            file.write(0, content.flip());
            file.force();
        }
        disk.rename(directory + "/" + FILE + ".tmp", directory + "/" + FILE);
        disk.syncDirectory(directory);
    }

    /// Covers the file after its first four bytes, which hold the result.
    private static int checksum(byte[] content) {
        var checksum = new CRC32C();
        checksum.update(content, 4, content.length - 4);
        return (int) checksum.getValue();
    }

    @Override
    public byte @Nullable [] get(byte[] key) throws IOException {
        checkOpen();
        return values.get(key);
    }

    @Override
    public void forEach(Visitor visitor) throws IOException {
        checkOpen();
        for (Map.Entry<byte[], byte[]> each : values.entrySet()) {
            visitor.accept(each.getKey(), each.getValue());
        }
    }

    private void checkOpen() throws IOException {
        if (closed) {
            throw new IOException("the engine of " + directory + " is closed");
        }
    }

    @Override
    public void close() {
        closed = true;
    }
}
