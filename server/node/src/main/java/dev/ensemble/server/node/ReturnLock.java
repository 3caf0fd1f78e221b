package dev.ensemble.server.node;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.files.AtomicFile;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/// Tells the running member that `ensemble migrate --back` has passed its checks on this host.
///
/// The command locks one byte of an empty file, at the offset given by the fingerprint of the hosts
/// that go back. So a command that has exited, or that checked another membership, is not ready.
public final class ReturnLock implements Closeable {
    private final FileChannel channel;

    public ReturnLock(Config config) throws IOException {
        Path file = file(config);
        channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        AtomicFile.copyOwner(config.dataDir(), file);
    }

    public static Path file(Config config) {
        return config.dataDir().resolve("return.lock");
    }

    public boolean tryAcquire(int fingerprint) throws IOException {
        return tryLock(channel, fingerprint, false);
    }

    /// Synchronized, since the locks of two threads in one process conflict even if they are
    /// shared.
    static synchronized boolean isHeld(Config config, int fingerprint) {
        try (var reader = FileChannel.open(file(config))) {
            return !tryLock(reader, fingerprint, true);
        } catch (IOException _) {
            return false;
        }
    }

    private static boolean tryLock(FileChannel file, int fingerprint, boolean isShared)
            throws IOException {
        try {
            return file.tryLock(Integer.toUnsignedLong(fingerprint), 1, isShared) != null;
        } catch (OverlappingFileLockException _) {
            return false; // The holder is in this process.
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
