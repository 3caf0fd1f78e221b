package dev.ensemble.server.client.io;

import dev.ensemble.server.client.budget.MemoryAccount;
import dev.ensemble.server.client.budget.Pool;
import dev.ensemble.server.model.StoredNames;

import io.netty.buffer.ByteBuf;

import java.util.Set;

/// A child list that is too long to be copied to the heap. It is encoded from the tree as the
/// socket accepts it, so even the largest parent in a full tree can be listed.
///
/// The list keeps its version of the parent's subtree alive. Whatever later transactions replace
/// there is charged to the connection, see [#chargeRetained].
///
/// Owned by the connection's I/O thread.
public final class ChildListStream {
    /// Upper bound for this object and its position in the tree.
    private static final int POSITION_BYTES = 4 << 10;

    private final String path;
    private final StoredNames.Cursor cursor;
    private final MemoryAccount account;
    private final Set<ChildListStream> unfinished;
    private long unsentBytes;
    private long chargedBytes;

    /// The integer being sent: the number of names, or the length of one name.
    private int number;

    private int unsentNumberBytes = Integer.BYTES;
    private byte[] name = {};
    private int nameFrom;
    private int nameEnd;

    /// @param unfinished the streams of the I/O thread, which include this one while it is sent
    public ChildListStream(
            String path,
            StoredNames names,
            MemoryAccount account,
            Set<ChildListStream> unfinished) {
        this.path = path;
        this.cursor = names.cursor();
        this.account = account;
        this.unfinished = unfinished;
        this.number = names.size();
        this.unsentBytes = Integer.BYTES * (names.size() + 1L) + names.totalBytes();
    }

    /// Returns the heap that a stream needs as long as the tree does not change.
    public static long heapBytes(String path) {
        return POSITION_BYTES + 2L * path.length();
    }

    public String path() {
        return path;
    }

    /// Charges heap that only this list still refers to. That may close the connection.
    public void chargeRetained(long bytes) {
        if (!account.isOpen()) {
            return;
        }
        account.charge(Pool.HEAP, bytes);
        if (account.isOpen()) {
            chargedBytes += bytes;
        } else {
            account.release(Pool.HEAP, bytes);
        }
    }

    void open() {
        unfinished.add(this);
        chargeRetained(heapBytes(path));
    }

    long unsentBytes() {
        return unsentBytes;
    }

    /// Moves as much as `out` has room for.
    void moveTo(ByteBuf out) {
        while (unsentBytes > 0 && out.isWritable()) {
            if (unsentNumberBytes > 0) {
                unsentNumberBytes--;
                out.writeByte(number >>> (Byte.SIZE * unsentNumberBytes));
                unsentBytes--;
            } else if (nameFrom < nameEnd) {
                int length = Math.min(nameEnd - nameFrom, out.writableBytes());
                out.writeBytes(name, nameFrom, length);
                nameFrom += length;
                unsentBytes -= length;
            } else {
                cursor.next(this::startName);
            }
        }
    }

    private void startName(byte[] source, int from, int length) {
        number = length;
        unsentNumberBytes = Integer.BYTES;
        name = source;
        nameFrom = from;
        nameEnd = from + length;
    }

    void close() {
        unfinished.remove(this);
        account.release(Pool.HEAP, chargedBytes);
        chargedBytes = 0;
    }
}
