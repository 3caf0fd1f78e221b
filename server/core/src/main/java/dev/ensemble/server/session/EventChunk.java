package dev.ensemble.server.session;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.WatchEvent;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Consecutive events of [RecentEvents], copied into a few arrays. Keeping the events themselves
/// would make every young collection copy several objects for each of them.
///
/// One thread appends. Other threads may read the events that were there when they last held the
/// lock of [RecentEvents].
final class EventChunk {
    private static final int EVENTS = 256;
    private static final int MIN_CHARS = 32 * EVENTS;
    private static final int FILTER_BITS = 4096;

    /// Heap of a chunk without its characters.
    private static final int FIXED_BYTES = 32 * EVENTS + FILTER_BITS / Byte.SIZE + 256;

    private final long[] zxids = new long[EVENTS];
    private final long[] millis = new long[EVENTS];
    private final WatchEvent.Type[] types = new WatchEvent.Type[EVENTS];
    private final Object[] acls = new Object[EVENTS];

    /// The path of event `i` is in `chars` from `starts[i]` to `starts[i + 1]`.
    private final int[] starts = new int[EVENTS + 1];

    private final char[] chars;
    private int size;

    /// What is charged for this chunk, with the ACLs that it refers to.
    long chargedBytes;

    /// Bloom filter of all paths and their ancestors. The first reader builds it, so that writes do
    /// not pay for it.
    private volatile long @Nullable [] filter;

    EventChunk(String firstPath) {
        chars = new char[Math.max(firstPath.length(), MIN_CHARS)];
    }

    static long heapBytes(String firstPath) {
        return FIXED_BYTES + 2L * Math.max(firstPath.length(), MIN_CHARS);
    }

    int size() {
        return size;
    }

    boolean hasRoomFor(String path) {
        return size < EVENTS && path.length() <= chars.length - starts[size];
    }

    /// Returns whether one of the last two events refers to the same list instance. Creates
    /// alternate between the ACL of a child and that of its parent.
    @SuppressWarnings("ReferenceEquality") // An equal copy would use additional heap.
    boolean hasJustSeen(Object acl) {
        return (size > 0 && acls[size - 1] == acl) || (size > 1 && acls[size - 2] == acl);
    }

    void add(long zxid, long atMillis, WatchEvent event) {
        String path = event.path();
        path.getChars(0, path.length(), chars, starts[size]);
        starts[size + 1] = starts[size] + path.length();
        zxids[size] = zxid;
        millis[size] = atMillis;
        types[size] = event.type();
        acls[size] = event.acl();
        size++;
    }

    long zxid(int index) {
        return zxids[index];
    }

    long millis(int index) {
        return millis[index];
    }

    @SuppressWarnings("unchecked") // Only add writes the array.
    WatchEvent event(int index) {
        return new WatchEvent(
                types[index],
                new String(chars, starts[index], starts[index + 1] - starts[index]),
                (List<Acl>) acls[index]);
    }

    /// Returns false if no event is at or below a path with one of these hash codes. Valid only
    /// once no more events are added.
    boolean mayConcern(int[] pathHashes) {
        long[] bits = filter;
        if (bits == null) {
            bits = buildFilter();
            filter = bits;
        }
        for (int hash : pathHashes) {
            if (isSet(bits, firstBit(hash)) && isSet(bits, secondBit(hash))) {
                return true;
            }
        }
        return false;
    }

    private long[] buildFilter() {
        long[] bits = new long[FILTER_BITS / Long.SIZE];
        set(bits, "/".hashCode());
        for (int event = 0; event < size; event++) {
            int hash = 0;
            for (int i = starts[event]; i < starts[event + 1]; i++) {
                if (chars[i] == '/') {
                    set(bits, hash);
                }
                hash = 31 * hash + chars[i];
            }
            set(bits, hash);
        }
        return bits;
    }

    private static void set(long[] bits, int hash) {
        bits[firstBit(hash) / Long.SIZE] |= 1L << firstBit(hash);
        bits[secondBit(hash) / Long.SIZE] |= 1L << secondBit(hash);
    }

    private static boolean isSet(long[] bits, int bit) {
        return (bits[bit / Long.SIZE] & (1L << bit)) != 0;
    }

    private static int firstBit(int hash) {
        return ((hash * 0x9E37_79B9) >>> 16) % FILTER_BITS;
    }

    private static int secondBit(int hash) {
        return ((hash * 0x85EB_CA6B) >>> 16) % FILTER_BITS;
    }
}
