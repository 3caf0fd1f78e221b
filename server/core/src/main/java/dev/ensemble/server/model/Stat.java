package dev.ensemble.server.model;

/// Metadata of a znode, with the fields in the order of ZooKeeper's protocol.
///
/// @param ctime wall clock of the leader in ms, like `mtime`
/// @param ephemeralOwner session of an ephemeral znode; 0 for all others, including containers and
///   TTL znodes
/// @param pzxid zxid of the last create or delete of a direct child
public record Stat(
        long czxid,
        long mzxid,
        long ctime,
        long mtime,
        int version,
        int cversion,
        int aversion,
        long ephemeralOwner,
        int dataLength,
        int numChildren,
        long pzxid) {}
