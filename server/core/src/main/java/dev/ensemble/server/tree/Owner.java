package dev.ensemble.server.tree;

/// Encoding of the owner that is stored with each znode (`EphemeralType` in ZooKeeper): a session
/// for an ephemeral znode, or special values for containers and TTL znodes.
///
/// A session id begins with a myid of at most 254, so it never looks like the owner of a TTL znode,
/// which begins with 255.
public final class Owner {
    /// Owner of a persistent znode.
    public static final long NONE = 0;

    public static final long CONTAINER = 0x8000_0000_0000_0000L;
    public static final long MAX_TTL_MILLIS = 0xff_ffff_ffffL;

    /// A container or TTL znode with at least this ACL version is *pinned*: it counts as
    /// persistent. No transaction changes an owner, but one sets the ACL version, so an undo can
    /// pin a znode without touching its subtree. Members of every release apply that alike, and
    /// only the leader's cleanup depends on it.
    public static final int PINNED_ACL_VERSION = 1_000_000_000;

    private static final long TTL = 0xff00_0000_0000_0000L;

    private Owner() {}

    /// Returns the owner of a TTL znode.
    ///
    /// @param millis 1 to [#MAX_TTL_MILLIS]
    public static long ofTtl(long millis) {
        return TTL | millis;
    }

    /// Returns the stored owner, or [#NONE] if the znode is [pinned][#PINNED_ACL_VERSION].
    public static long effective(long owner, int aversion) {
        return aversion >= PINNED_ACL_VERSION && !isSession(owner) ? NONE : owner;
    }

    public static boolean isTtl(long owner) {
        return (owner & TTL) == TTL;
    }

    public static long ttlMillis(long owner) {
        return owner & MAX_TTL_MILLIS;
    }

    /// Returns the key under which a tree lists the znodes of this owner: the session id for
    /// ephemerals, one key for all containers and one for all TTL znodes.
    static long indexKey(long owner) {
        return isTtl(owner) ? TTL : owner;
    }

    /// Returns the key under which a tree lists all TTL znodes.
    static long ttlIndexKey() {
        return TTL;
    }

    /// Returns whether the znode is ephemeral, so that `owner` is a session id.
    public static boolean isSession(long owner) {
        return owner != NONE && owner != CONTAINER && !isTtl(owner);
    }
}
