package dev.ensemble.server.tree;

import dev.ensemble.server.model.Acl;

import java.util.List;

/// Estimates the heap that the parts of a tree use, in bytes.
///
/// The estimates depend on the replicated state only, not on the JVM or the hash key, so all
/// members compute the same size for the same tree. They assume compressed references and compact
/// object headers. `TreeHeapSizeTest` compares them with the real heap.
final class HeapSizes {
    /// Share of one element in the nodes of a hash trie. It varies between 14 and 19 as the trie
    /// grows.
    static final int TRIE_ELEMENT = 19;

    /// A [ParentZnode].
    static final int PARENT = 56;

    /// What a znode uses in addition once it has had a child: a [ParentZnode] and a [Trie], less
    /// the share of that child.
    static final int FIRST_CHILD = PARENT + 24;

    /// A session with its password and its entry in the map of sessions.
    static final int SESSION = 96 + TRIE_ELEMENT;

    /// The entry of one owner in the index of owned znodes, without its paths.
    static final int OWNER = 56 + TRIE_ELEMENT;

    /// The nodes that one change of a large [LongMap] copies.
    static final int MAP_PATH = 500;

    /// The most that a small znode uses beside its path, its data and its ACL.
    static final int MAX_ZNODE_OVERHEAD = 340;

    /// A [ParentZnode] with a [ParentZnode.AclOverride].
    private static final int ACL_OVERRIDE = PARENT + 16;

    private static final int ARRAY_HEADER = 12;

    /// Header and average padding of an array.
    private static final int ARRAY = 16;

    /// From this length on, a [ZnodeRecord] counts as if its data had been set at least once. That
    /// costs little, and keeps a write of data of the same length from growing the tree.
    private static final int LONG_RECORD = 512;

    private static final int ACL_LIST = 176;

    /// One entry of an ACL, without its strings.
    static final int ACL_ENTRY = 116;

    /// G1's smallest region, which it uses for heaps up to 2 GiB.
    private static final long REGION = 1 << 20;

    private static final long LARGEST_REGION = 32 << 20;

    /// Below this size, the space that an array wastes at the end of a region is negligible.
    private static final long LARGE_ARRAY = 4 << 10;

    private HeapSizes() {}

    /// Returns the size of a znode without its children and its ACL.
    static long znode(Object znode) {
        byte[] record = ParentZnode.record(znode);
        return znode(
                ZnodeRecord.lengthAsCreated(record),
                ZnodeRecord.isChanged(record),
                ParentZnode.aversion(znode));
    }

    static long znode(long lengthAsCreated, boolean isChanged, int aversion) {
        long length = lengthAsCreated;
        if (length >= LONG_RECORD || isChanged) {
            length += ZnodeRecord.CHANGED_BYTES;
        }
        if (aversion == 0) {
            return record(length) + TRIE_ELEMENT;
        }
        // Whether the version of the ACL is in the record depends on the member's history.
        length += Integer.BYTES;
        boolean mayHaveOverride = length > TreeEditor.MAX_COPIED_RECORD_BYTES;
        return record(length) + TRIE_ELEMENT + (mayHaveOverride ? ACL_OVERRIDE : 0);
    }

    /// Returns what a znode with an owner uses in addition: its full path is in the owner's index.
    static long ownedPath(long pathBytes) {
        return record(3 + pathBytes) + TRIE_ELEMENT;
    }

    /// Returns the size of a distinct ACL in the [AclTable].
    static long acl(List<Acl> acl) {
        long bytes = ACL_LIST;
        for (Acl entry : acl) {
            bytes += ACL_ENTRY + text(entry.id().scheme()) + text(entry.id().id());
        }
        return bytes;
    }

    /// Returns the size of a node of a [Trie].
    static long trieNode(int slots) {
        return 24 + ARRAY + 4L * slots;
    }

    private static long text(String text) {
        boolean isLatin1 = true;
        for (int i = 0; isLatin1 && i < text.length(); i++) {
            isLatin1 = text.charAt(i) <= 0xff;
        }
        // Tenants' quotas count ACLs, so this size must be the same in all releases.
        long bytes = ARRAY + (isLatin1 ? 1L : 2L) * text.length();
        return (bytes < 16 << 10 ? bytes : inRegions(bytes)) - ARRAY;
    }

    private static long record(long length) {
        long bytes = (ARRAY_HEADER + length + 7) & -8;
        if (bytes > 2 * REGION) {
            // Assumes the worst heap size, whose regions are just too small for two such arrays.
            long region = Math.min(Long.highestOneBit(bytes - 1) * 2, LARGEST_REGION);
            return Math.ceilDiv(bytes, region) * region;
        }
        return bytes < LARGE_ARRAY ? bytes : inRegions(bytes);
    }

    /// G1 gives whole regions to an array of more than half a region, and never splits a smaller
    /// one. So an array of 520 KiB uses 1 MiB, and one of 350 KiB uses 512 KiB. Up to 2 MiB, larger
    /// regions waste no more.
    private static long inRegions(long bytes) {
        return bytes > REGION / 2
                ? Math.ceilDiv(bytes, REGION) * REGION
                : REGION / (REGION / bytes);
    }
}
