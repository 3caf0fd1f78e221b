package dev.ensemble.server.testkit;

import java.io.IOException;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/// A number in a memory-mapped file, by which a test controls another process. It starts at 0.
public final class SharedNumber {
    private final MappedByteBuffer memory;

    public SharedNumber(Path file) throws IOException {
        try (var channel =
                FileChannel.open(
                        file,
                        StandardOpenOption.CREATE,
                        StandardOpenOption.READ,
                        StandardOpenOption.WRITE)) {
            memory = channel.map(FileChannel.MapMode.READ_WRITE, 0, Long.BYTES);
        }
    }

    public long get() {
        return memory.getLong(0);
    }

    public void set(long value) {
        memory.putLong(0, value);
    }
}
