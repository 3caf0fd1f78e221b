package dev.ensemble.server.tree;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Session;

import java.nio.charset.StandardCharsets;
import java.util.List;

/// Digest of a tree: the sum of one number for each znode, session and configuration.
///
/// The numbers are equal on every member. Since the digest is a sum, it does not depend on the
/// order of changes, and a change costs the same in a large tree as in a small one. It detects
/// members whose data differs after a fault; it does not protect against deliberately constructed
/// collisions.
final class StateDigest {
    /// Must never change, since members compare their digests.
    private static final long KEY = 0x6469_6765_7374_2e31L;

    private StateDigest() {}

    static long bytes(byte[] bytes, int from, int to) {
        return SipHash.hash(KEY, ~KEY, bytes, from, to);
    }

    static long text(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        return bytes(bytes, 0, bytes.length);
    }

    /// Returns the number for the part of a znode that does not depend on its children.
    ///
    /// @param path digest of the path
    static long record(long path, Object znode, long acl) {
        byte[] record = ParentZnode.record(znode);
        long h = mix(path, 1);
        h = mix(h, ZnodeRecord.czxid(record));
        h = mix(h, ZnodeRecord.ctime(record));
        h = mix(h, ZnodeRecord.mzxid(record));
        h = mix(h, ZnodeRecord.mtime(record));
        h = mix(h, ZnodeRecord.version(record));
        h = mix(h, ParentZnode.aversion(znode));
        h = mix(h, ZnodeRecord.owner(record));
        h = mix(h, acl);
        h = mix(h, ZnodeRecord.isDataNull(record) ? 1 : 2);
        return end(mix(h, bytes(record, ZnodeRecord.dataStart(record), record.length)));
    }

    /// Returns the number for the part of a znode that changes with its children.
    static long children(long path, int created, long pzxid) {
        return end(mix(mix(mix(path, 2), created), pzxid));
    }

    static long acl(List<Acl> acl) {
        long h = mix(acl.size(), 3);
        for (Acl entry : acl) {
            h = mix(h, entry.perms());
            h = mix(h, text(entry.id().scheme()));
            h = mix(h, text(entry.id().id()));
        }
        return end(h);
    }

    static long session(Session session) {
        long h = mix(session.id(), 4);
        h = mix(h, session.timeoutMillis());
        h = mix(h, session.ownerMyid());
        h = mix(h, session.attachZxid());
        return end(mix(h, bytes(session.password(), 0, session.password().length)));
    }

    static long ensemble(QuorumConfig ensemble) {
        long h = mix(mix(ensemble.version(), 5), text(ensemble.id()));
        for (QuorumConfig.Server member : ensemble.members().values()) {
            h = mix(h, member.myid());
            h = mix(h, text(member.text()));
            h = mix(h, member.incarnation());
        }
        if (ensemble.featureLevel() > QuorumConfig.FIRST_FEATURE_LEVEL) {
            h = mix(h, ensemble.featureLevel());
        }
        for (var each : ensemble.groups().groupByMyid().entrySet()) {
            h = mix(mix(h, each.getKey()), each.getValue());
        }
        for (var each : ensemble.groups().weightByMyid().entrySet()) {
            h = mix(mix(h, each.getKey()), each.getValue());
        }
        return end(h);
    }

    private static long mix(long h, long value) {
        return Long.rotateLeft((h ^ value * 0x9e37_79b9_7f4a_7c15L) * 0xd6e8_feb8_6659_fd93L, 29);
    }

    private static long end(long h) {
        h = (h ^ h >>> 32) * 0xd6e8_feb8_6659_fd93L;
        return h ^ h >>> 32;
    }
}
