package dev.ensemble.server.zookeeper.files;

import org.jspecify.annotations.Nullable;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.Adler32;

/// Reads a transaction log `log.*` of ZooKeeper: a header, then transactions, each with its
/// Adler-32, its length and an end mark. Zeroes fill the file up to its preallocated size.
public final class TxnLogReader {
    private static final int MAGIC = 0x5a4b4c47; // ZKLG
    private static final int VERSION = 2;
    private static final int HEADER_BYTES = 16;
    private static final int FRAME_BYTES = 12;
    private static final byte END_MARK = 0x42;

    /// How many bytes after a corrupt transaction are searched for an intact one.
    private static final int SEARCHED_BYTES = 128 << 20;

    /// Receives the transactions in order.
    public interface Sink {
        /// @param file path of the log
        /// @param txn the transaction's bytes
        /// @param offset position of these bytes in the file
        void accept(String file, byte[] txn, long offset) throws IOException;
    }

    /// The end of a log.
    ///
    /// @param zxid the last transaction; -1 if there is none
    /// @param cutOffBytes length of an incomplete last write; 0 if there is none
    /// @param grows whether a server appended to the log while it was read
    record End(long zxid, long cutOffBytes, boolean grows) {}

    private TxnLogReader() {}

    /// @throws CorruptFileException if a transaction is corrupt and intact ones follow it
    static End read(DataFile log, Sink sink) throws IOException {
        String file = log.toString();
        try (InputStream in = new BufferedInputStream(log.open(0), 1 << 16)) {
            long size = log.size();
            byte[] header = in.readNBytes(HEADER_BYTES);
            if (header.length < HEADER_BYTES || isZero(header)) {
                // The server stopped right after it had created the file.
                return new End(-1, 0, false);
            }
            int magic = ByteBuffer.wrap(header).getInt();
            int version = ByteBuffer.wrap(header).getInt(4);
            if (magic != MAGIC || version != VERSION) {
                throw new CorruptFileException(
                        file, 0, "this is not a transaction log of ZooKeeper");
            }
            long at = HEADER_BYTES;
            long last = -1;
            while (true) {
                byte[] frame = in.readNBytes(FRAME_BYTES);
                byte[] txn = txn(in, frame, size - at - FRAME_BYTES);
                if (txn == null || txn.length < ZooKeeperTxn.ZXID_AT + Long.BYTES) {
                    return end(log, last, at);
                }
                last = ByteBuffer.wrap(txn).getLong(ZooKeeperTxn.ZXID_AT);
                sink.accept(file, txn, at + FRAME_BYTES);
                at += FRAME_BYTES + txn.length + 1L;
            }
        }
    }

    private static End end(DataFile log, long last, long at) throws IOException {
        try {
            return new End(last, findEnd(log, at), false);
        } catch (CorruptFileException e) {
            // A running server has since written the transaction that was missing or incomplete.
            try (InputStream in = log.open(at)) {
                if (txn(in, in.readNBytes(FRAME_BYTES), log.size() - at - FRAME_BYTES) == null) {
                    throw e;
                }
            }
            return new End(last, 0, true);
        }
    }

    /// Returns the bytes of a transaction; null if it is incomplete or corrupt.
    private static byte @Nullable [] txn(InputStream in, byte[] frame, long left)
            throws IOException {
        if (frame.length < FRAME_BYTES) {
            return null;
        }
        int length = ByteBuffer.wrap(frame).getInt(Long.BYTES);
        if (length <= 0 || length >= left) {
            return null;
        }
        byte[] txn = in.readNBytes(length);
        if (txn.length < length || in.read() != END_MARK) {
            return null;
        }
        return sum(txn, 0, length) == ByteBuffer.wrap(frame).getLong(0) ? txn : null;
    }

    private static long sum(byte[] bytes, int from, int length) {
        var sum = new Adler32();
        sum.update(bytes, from, length);
        return sum.getValue();
    }

    private static boolean isZero(byte[] bytes) {
        for (byte each : bytes) {
            if (each != 0) {
                return false;
            }
        }
        return true;
    }

    /// Distinguishes the end of a log from corruption: no valid transaction follows the end.
    ///
    /// @param at where the next transaction should begin
    /// @return the length of an incomplete last write: the bytes from there up to the last one that
    ///   is not zero
    private static long findEnd(DataFile log, long at) throws IOException {
        byte[] rest;
        try (InputStream in = log.open(Math.min(at, log.size()))) {
            // The rest is nearly always megabytes of zeroes.
            long zeroes = 0;
            byte[] block = new byte[1 << 16];
            int read;
            while ((read = in.readNBytes(block, 0, block.length)) > 0 && isZero(block)) {
                zeroes += read;
                if (read < block.length) {
                    break;
                }
            }
            if (read < block.length && isZero(Arrays.copyOf(block, Math.max(0, read)))) {
                return 0;
            }
            var found = new ByteArrayOutputStream();
            found.write(block, 0, read);
            found.write(in.readNBytes(SEARCHED_BYTES));
            rest = found.toByteArray();
            if (zeroes > 0) {
                at += zeroes;
            }
        }
        ByteBuffer bytes = ByteBuffer.wrap(rest);
        int last = 0;
        for (int i = 0; i < rest.length; i++) {
            last = rest[i] != 0 ? i + 1 : last;
            if (i + FRAME_BYTES < rest.length) {
                int length = bytes.getInt(i + Long.BYTES);
                int mark = i + FRAME_BYTES + length;
                if (length >= ZooKeeperTxn.ZXID_AT + Long.BYTES
                        && mark > 0
                        && mark < rest.length
                        && rest[mark] == END_MARK
                        && sum(rest, i + FRAME_BYTES, length) == bytes.getLong(i)) {
                    throw new CorruptFileException(
                            log.toString(),
                            at,
                            "incomplete transaction, but a valid one follows at offset "
                                    + (at + i));
                }
            }
        }
        return last;
    }
}
