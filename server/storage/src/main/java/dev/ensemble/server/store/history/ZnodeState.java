package dev.ensemble.server.store.history;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.List;

/// A znode at one point of its history, without its children.
///
/// @param data null for null data; may be a prefix, see [#truncated]
/// @param size length of the whole data
/// @param childrenCreated the number of the next sequential child
/// @param owner the [effective][Owner#effective] one
public record ZnodeState(
        byte @Nullable [] data,
        int size,
        List<Acl> acl,
        int version,
        int aversion,
        int childrenCreated,
        long owner) {

    /// Not compact, because javac would drop `@Nullable` from the parameter.
    public ZnodeState(
            byte @Nullable [] data,
            int size,
            List<Acl> acl,
            int version,
            int aversion,
            int childrenCreated,
            long owner) {
        this.data = data;
        this.size = size;
        this.acl = acl;
        this.version = version;
        this.aversion = aversion;
        this.childrenCreated = childrenCreated;
        this.owner = Owner.effective(owner, aversion);
    }

    public static @Nullable ZnodeState of(StateChange.@Nullable PutZnode znode) {
        return znode == null
                ? null
                : new ZnodeState(
                        znode.data(),
                        length(znode.data()),
                        znode.acl(),
                        znode.version(),
                        znode.aversion(),
                        znode.childrenCreated(),
                        znode.owner());
    }

    /// Returns a znode of a tree; null if it does not exist.
    public static @Nullable ZnodeState of(Tree tree, String path) {
        return tree.find(path) == null ? null : of(tree.storedZnode(path));
    }

    /// Returns a znode after an operation on it; null if it does not exist then.
    public static @Nullable ZnodeState after(@Nullable ZnodeState was, Txn operation) {
        if (operation instanceof Txn.Create create) {
            return new ZnodeState(
                    create.data(), length(create.data()), create.acl(), 0, 0, 0, create.owner());
        }
        if (was == null) {
            return null;
        }
        return switch (operation) {
            case Txn.Delete _ -> null;
            case Txn.SetData set ->
                    new ZnodeState(
                            set.data(),
                            length(set.data()),
                            was.acl,
                            set.version(),
                            was.aversion,
                            was.childrenCreated,
                            was.owner);
            case Txn.SetAcl set ->
                    new ZnodeState(
                            was.data,
                            was.size,
                            set.acl(),
                            was.version,
                            set.aversion(),
                            was.childrenCreated,
                            was.owner);
            case Txn.SetCounters set -> was.withCounters(set.childrenCreated(), set.version());
            default -> was;
        };
    }

    public ZnodeState withCounters(int created, int dataVersion) {
        return new ZnodeState(data, size, acl, dataVersion, aversion, created, owner);
    }

    public ZnodeState withAcl(List<Acl> other) {
        return new ZnodeState(data, size, other, version, aversion, childrenCreated, owner);
    }

    /// Returns this state with at most the first `bytes` of its data.
    public ZnodeState truncated(int bytes) {
        return data == null || data.length <= bytes
                ? this
                : new ZnodeState(
                        Arrays.copyOf(data, bytes),
                        size,
                        acl,
                        version,
                        aversion,
                        childrenCreated,
                        owner);
    }

    public boolean hasContentOf(ZnodeState other) {
        return Arrays.equals(data, other.data) && acl.equals(other.acl);
    }

    /// Returns whether both are persistent, containers, ephemeral, or have the same TTL.
    public boolean hasKindOf(ZnodeState other) {
        return owner == other.owner || (isEphemeral() && other.isEphemeral());
    }

    public boolean isEphemeral() {
        return Owner.isSession(owner);
    }

    /// Returns an upper bound for the heap that this state uses.
    public long heapBytes() {
        long bytes = 80L + length(data);
        if (!acl.equals(Acl.OPEN)) {
            for (Acl entry : acl) {
                bytes += 160 + entry.id().id().length();
            }
        }
        return bytes;
    }

    private static int length(byte @Nullable [] data) {
        return data == null ? 0 : data.length;
    }
}
