package dev.ensemble.server.client.io;

import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.wire.ClientCodec;

import org.jspecify.annotations.Nullable;

import java.lang.ref.WeakReference;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/// Long child lists that were encoded recently. All watchers of a znode read its children again
/// after a change, so the list is encoded once, and its memory is shared by their replies.
///
/// The cache keeps no list alive: an entry lasts while a reply refers to it, and until the next
/// garbage collection after that. Owned by one I/O thread.
public final class ChildListCache {
    /// A shorter list is cheap to encode.
    private static final int MIN_CHILDREN = 256;

    private static final int MAX_ENTRIES = 64;
    private static final int MAX_PATH_LENGTH = 1024;

    /// One version of the children of one znode.
    public record Key(String path, long pzxid, int cversion, int count) {
        public static Key of(String path, Stat stat) {
            return new Key(path, stat.pzxid(), stat.cversion(), stat.numChildren());
        }
    }

    private final SequencedMap<Key, WeakReference<byte[]>> lists = new LinkedHashMap<>();

    public static boolean isWorthCaching(String path, Reply.Children reply) {
        return reply.names().size() >= MIN_CHILDREN && path.length() <= MAX_PATH_LENGTH;
    }

    /// Returns the reply with its encoded names; null if they are not cached.
    public @Nullable SizedReply find(Key key, Reply.Children reply) {
        WeakReference<byte[]> cached = lists.get(key);
        byte[] names = cached == null ? null : cached.get();
        return names == null ? null : SizedReply.ofChildren(reply, names);
    }

    /// Encodes the names of a long reply, whose memory must be reserved.
    public SizedReply encode(Key key, Reply.Children reply) {
        byte[] names = ClientCodec.encodeNames(reply.names());
        lists.putLast(key, new WeakReference<>(names));
        if (lists.size() > MAX_ENTRIES) {
            lists.pollFirstEntry();
        }
        return SizedReply.ofChildren(reply, names);
    }

    /// Clears the cache, because another tree may reuse the zxids of this one.
    public void clear() {
        lists.clear();
    }
}
