package dev.ensemble.server.store.history;

import dev.ensemble.server.store.disk.Disk;

import java.io.IOException;
import java.nio.ByteBuffer;

/// Reads a file in large pieces. A log that was written slowly has a batch for each transaction,
/// and would otherwise cost several system calls for each. Does not see later writes.
final class ReadAheadFile implements Disk.File {
    private static final int BUFFER_BYTES = 64 << 10;

    private final Disk.File file;
    private ByteBuffer buffer = ByteBuffer.allocate(0);
    private long bufferPosition;
    private long size = -1;

    ReadAheadFile(Disk.File file) {
        this.file = file;
    }

    @Override
    public long size() throws IOException {
        if (size < 0) {
            size = file.size();
        }
        return size;
    }

    @Override
    public void read(long position, ByteBuffer into) throws IOException {
        if (into.remaining() >= BUFFER_BYTES) {
            file.read(position, into);
            return;
        }
        if (position < bufferPosition
                || position + into.remaining() > bufferPosition + buffer.limit()) {
            buffer = buffer.capacity() == 0 ? ByteBuffer.allocate(BUFFER_BYTES) : buffer.clear();
            bufferPosition = position;
            file.read(position, buffer);
            buffer.flip();
        }
        int from = (int) (position - bufferPosition);
        into.put(buffer.array(), from, Math.min(into.remaining(), buffer.limit() - from));
    }

    @Override
    public void write(long position, ByteBuffer from) {
        throw new UnsupportedOperationException("read-only");
    }

    @Override
    public void truncate(long newSize) {
        throw new UnsupportedOperationException("read-only");
    }

    @Override
    public void force() {
        throw new UnsupportedOperationException("read-only");
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
