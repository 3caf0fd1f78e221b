package dev.ensemble.server.link;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;

/// Reads frames ahead on a dedicated thread, up to a limit in bytes, so that a connection keeps
/// flowing while the caller stores earlier frames. Used by one caller thread.
final class ReadAhead implements AutoCloseable {
    /// Blocks until the next frame has arrived, or fails when its connection is closed.
    interface Source {
        byte[] read() throws IOException;
    }

    private sealed interface Item {}

    private record Frame(byte[] bytes) implements Item {}

    private record Failure(IOException cause) implements Item {}

    /// Memory that a frame uses besides its bytes. It also bounds the number of empty frames.
    private static final int FRAME_OVERHEAD_BYTES = 64;

    private final int maxBytes;
    private final Semaphore freeBytes;
    private final BlockingQueue<Item> items = new LinkedBlockingQueue<>();
    private final Thread thread;

    /// @param maxBytes limit on the buffered frames. The reading thread may hold one more
    ReadAhead(Source source, int maxBytes) {
        this.maxBytes = maxBytes;
        this.freeBytes = new Semaphore(maxBytes);
        this.thread = Thread.ofPlatform().name("snapshot-read").daemon().start(() -> run(source));
    }

    private void run(Source source) {
        try {
            while (true) {
                byte[] bytes = source.read();
                freeBytes.acquire(cost(bytes));
                items.add(new Frame(bytes));
            }
        } catch (IOException e) {
            items.add(new Failure(e));
        } catch (RuntimeException e) {
            items.add(new Failure(new IOException(e)));
        } catch (InterruptedException _) {
            // The caller needs nothing more.
        }
    }

    private int cost(byte[] bytes) {
        return Math.min(bytes.length + FRAME_OVERHEAD_BYTES, maxBytes);
    }

    /// Returns the next frame. A failure of the source comes after all frames that were read.
    byte[] take() throws IOException {
        try {
            return switch (items.take()) {
                case Failure(IOException cause) -> throw cause;
                case Frame(byte[] bytes) -> {
                    freeBytes.release(cost(bytes));
                    yield bytes;
                }
            };
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
    }

    /// Stops the thread, once the caller has also closed the source's connection.
    @Override
    public void close() {
        thread.interrupt();
    }
}
