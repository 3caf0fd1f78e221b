package dev.ensemble.server.tree;

import dev.ensemble.server.model.Acl;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// All distinct ACLs of a tree. A znode stores only the 4-byte id of its list. Immutable.
///
/// Ids are valid within this process only; other members may use others. A list that no znode uses
/// any more is removed. The two most common lists, [Acl#OPEN] and [Acl#READ_ONLY], always stay, so
/// their users are not counted.
final class AclTable {
    static final int OPEN = 0;
    private static final int READ_ONLY = 1;

    /// One list.
    ///
    /// @param heapBytes estimated size of the list
    /// @param users number of znodes with this list
    record Entry(
            int id,
            List<Acl> list,
            long digest,
            long heapBytes,
            boolean isTenantRecord,
            int users) {
        static Entry of(int id, List<Acl> list, long digest) {
            return new Entry(id, list, digest, HeapSizes.acl(list), Tenant.isRecord(list), 1);
        }

        Entry withUsers(int count) {
            return new Entry(id, list, digest, heapBytes, isTenantRecord, count);
        }
    }

    static final AclTable INITIAL =
            new AclTable(LongMap.empty(), LongMap.empty(), READ_ONLY + 1, 0)
                    .with(Entry.of(OPEN, Acl.OPEN, StateDigest.acl(Acl.OPEN)))
                    .with(Entry.of(READ_ONLY, Acl.READ_ONLY, StateDigest.acl(Acl.READ_ONLY)));

    private final LongMap<Entry> byId;

    /// Ids of all lists by digest. Usually one; more if the digests of different lists collide.
    private final LongMap<int[]> byDigest;

    private final int nextId;

    /// Estimated heap size of all lists.
    final long heapBytes;

    private AclTable(LongMap<Entry> byId, LongMap<int[]> byDigest, int next, long heapBytes) {
        this.heapBytes = heapBytes;
        this.byId = byId;
        this.byDigest = byDigest;
        this.nextId = next;
    }

    List<Acl> list(int id) {
        return entry(id).list;
    }

    long digest(int id) {
        return entry(id).digest;
    }

    /// Returns the id of a list that is in this table.
    int id(List<Acl> list) {
        if (list.equals(Acl.OPEN)) {
            return OPEN;
        }
        Entry entry = find(list, StateDigest.acl(list));
        if (entry == null) {
            throw new IllegalStateException("the ACL is not in this table: " + list);
        }
        return entry.id;
    }

    /// Returns the table with one more znode using this list.
    AclTable withUser(List<Acl> list) {
        if (list.equals(Acl.OPEN) || list.equals(Acl.READ_ONLY)) {
            return this;
        }
        long digest = StateDigest.acl(list);
        Entry entry = find(list, digest);
        if (entry != null) {
            return withUserCount(entry, 1);
        }
        int id = nextId;
        while (byId.get(id) != null) {
            id++;
        }
        return new AclTable(byId, byDigest, id + 1, heapBytes)
                .with(Entry.of(id, List.copyOf(list), digest));
    }

    /// Like [#withUser(List)], without computing a digest; null unless `id` has this list.
    @Nullable AclTable withUserIfEqual(int id, List<Acl> list) {
        Entry entry = byId.get(id);
        if (entry == null || !entry.list.equals(list)) {
            return null;
        }
        return id == OPEN || id == READ_ONLY ? this : withUserCount(entry, 1);
    }

    /// Returns the table with one fewer znode using this list.
    AclTable withoutUser(int id) {
        Entry entry = entry(id);
        if (id == OPEN || id == READ_ONLY) {
            return this;
        }
        if (entry.users > 1) {
            return withUserCount(entry, -1);
        }
        int[] same = byDigest.get(entry.digest);
        int[] left = same == null ? new int[0] : Arrays.stream(same).filter(i -> i != id).toArray();
        return new AclTable(
                byId.without(id),
                left.length == 0
                        ? byDigest.without(entry.digest)
                        : byDigest.with(entry.digest, left),
                nextId,
                heapBytes - entry.heapBytes);
    }

    List<List<Acl>> lists() {
        var lists = new ArrayList<List<Acl>>();
        byId.forEach(entry -> lists.add(entry.list));
        return lists;
    }

    int size() {
        return byId.size();
    }

    Entry entry(int id) {
        Entry entry = byId.get(id);
        if (entry == null) {
            throw new IllegalStateException("no ACL has the id " + id);
        }
        return entry;
    }

    private @Nullable Entry find(List<Acl> list, long digest) {
        int[] same = byDigest.get(digest);
        if (same != null) {
            for (int id : same) {
                Entry entry = entry(id);
                if (entry.list.equals(list)) {
                    return entry;
                }
            }
        }
        return null;
    }

    private AclTable withUserCount(Entry entry, int more) {
        var changed = entry.withUsers(entry.users + more);
        return new AclTable(byId.with(entry.id, changed), byDigest, nextId, heapBytes);
    }

    private AclTable with(Entry entry) {
        int[] same = byDigest.get(entry.digest);
        int[] ids = same == null ? new int[1] : Arrays.copyOf(same, same.length + 1);
        ids[ids.length - 1] = entry.id;
        return new AclTable(
                byId.with(entry.id, entry),
                byDigest.with(entry.digest, ids),
                nextId,
                heapBytes + entry.heapBytes);
    }
}
