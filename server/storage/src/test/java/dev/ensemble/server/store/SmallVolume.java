package dev.ensemble.server.store;

import static org.junit.jupiter.api.Assumptions.abort;

import dev.ensemble.server.testkit.Processes;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/// A small real file system in memory (tmpfs), which can be filled and emptied.
public final class SmallVolume implements AutoCloseable {
    private static final String FILLER = "filler";
    private static final int PIECE_BYTES = 64 << 10;

    private final Path directory;

    private SmallVolume(Path directory) {
        this.directory = directory;
    }

    /// Mounts a volume. Skips the test with a message if this process has no permission to mount.
    public static SmallVolume mount(Path directory, int megabytes) throws IOException {
        Files.createDirectories(directory);
        String size = "size=" + megabytes + "m";
        String said = run("mount", "-t", "tmpfs", "-o", size, "tmpfs", directory.toString());
        if (said != null) {
            abort("needs the right to mount a file system: " + said);
        }
        return new SmallVolume(directory);
    }

    /// Returns the output if the command failed, otherwise null.
    private static @Nullable String run(String... command) {
        try {
            var result = Processes.run(new ProcessBuilder(command));
            return result.code() == 0 ? null : result.output().strip();
        } catch (IOException e) {
            return e.toString();
        }
    }

    public Path directory() {
        return directory;
    }

    /// Uses up all free space, as another process might.
    public void fill() throws IOException {
        try (FileChannel file =
                FileChannel.open(
                        directory.resolve(FILLER),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.APPEND)) {
            while (true) {
                var piece = ByteBuffer.allocate(PIECE_BYTES);
                while (piece.hasRemaining()) {
                    file.write(piece);
                }
            }
        } catch (IOException e) {
            if (free() >= PIECE_BYTES) {
                throw e;
            }
        }
    }

    /// Frees the space used by [#fill].
    public void empty() throws IOException {
        Files.deleteIfExists(directory.resolve(FILLER));
    }

    public long free() throws IOException {
        return Files.getFileStore(directory).getUsableSpace();
    }

    @Override
    public void close() throws IOException {
        String said = run("umount", directory.toString());
        if (said != null) {
            throw new IOException(said);
        }
    }
}
