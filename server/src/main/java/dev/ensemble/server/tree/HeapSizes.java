package dev.ensemble.server.tree;

import dev.ensemble.server.model.Acl;

import java.util.List;

/// Estimates the heap that the parts of a tree use, in bytes.
///
/// The estimates depend on the replicated state only, not on the JVM or the hash key, so all
/// members compute the same size for the same tree. They assume compressed references.
/// `TreeHeapSizeTest` compares them with the real heap.
final class HeapSizes {
    /// Average share of one element in the nodes of a hash trie.
    static final int TRIE_ELEMENT = 20;

    /// A [ParentZnode].
    static final int PARENT = 56;

    /// What a znode uses in addition once it has had a child: a [ParentZnode] and a [Trie].
    static final int FIRST_CHILD = PARENT + 40;

    /// A session with its password and its entry in the map of sessions.
    static final int SESSION = 96 + TRIE_ELEMENT;

    /// The entry of one owner in the index of owned znodes, without its paths.
    static final int OWNER = 64 + TRIE_ELEMENT;

    /// The nodes that one change of a large [LongMap] copies.
    static final int MAP_PATH = 500;

    /// Header and average padding of an array.
    private static final int ARRAY = 16;

    /// The fields of a [ZnodeRecord] whose data was set at least once. Counting them for every
    /// znode keeps a write of equally long data from growing the tree.
    private static final int RECORD_FIELDS = 43;

    private static final int ACL_LIST = 176;

    /// One entry of an ACL, without its texts.
    static final int ACL_ENTRY = 116;

    /// G1's smallest region, which it uses for heaps up to 2 GiB. Larger regions and other
    /// collectors waste less.
    private static final long REGION = 1 << 20;

    /// Below this size, the space that an array wastes at the end of a region is negligible.
    private static final long LARGE_ARRAY = 16 << 10;

    private HeapSizes() {}

    /// Returns the size of a znode without its children and its ACL.
    static long znode(byte[] record) {
        int name = ZnodeRecord.nameEnd(record) - ZnodeRecord.nameStart(record);
        return array((long) RECORD_FIELDS + name + ZnodeRecord.dataLength(record)) + TRIE_ELEMENT;
    }

    /// Returns what a znode with an owner uses in addition: its full path is in the owner's index.
    static long ownedPath(long pathBytes) {
        return array(3 + pathBytes) + Long.BYTES + TRIE_ELEMENT;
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
        return array((isLatin1 ? 1L : 2L) * text.length()) - ARRAY;
    }

    /// G1 gives whole regions to an array of more than half a region, and never splits a smaller
    /// one. So an array of 520 KiB uses 1 MiB, and one of 350 KiB uses 512 KiB.
    private static long array(long length) {
        long bytes = ARRAY + length;
        if (bytes < LARGE_ARRAY) {
            return bytes;
        }
        return bytes > REGION / 2
                ? Math.ceilDiv(bytes, REGION) * REGION
                : REGION / (REGION / bytes);
    }
}
