package dev.ensemble.server.tree.request;

import dev.ensemble.server.model.Acl;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// One change of one znode through the admin port.
public sealed interface Edit {
    String path();

    /// Creates a znode with the counters that it once had; both are 0 for a new one.
    ///
    /// @param owner as stored, see [Owner]; never a session
    /// @param childrenCreated the number of the next sequential child
    record Create(
            String path,
            byte @Nullable [] data,
            List<Acl> acl,
            long owner,
            int version,
            int childrenCreated)
            implements Edit {}

    /// @param version the expected data version; -1 for any
    record SetData(String path, byte @Nullable [] data, int version) implements Edit {}

    /// Sets data and ACL, each only if it differs.
    ///
    /// @param aversion the expected ACL version
    record Overwrite(String path, byte @Nullable [] data, List<Acl> acl, int aversion)
            implements Edit {}

    /// Makes a znode persistent, a container or a TTL znode, see [Replacement].
    ///
    /// @param owner as stored, see [Owner]; never a session
    record SetKind(String path, long owner) implements Edit {}

    /// @param version the expected data version; -1 for any
    record Delete(String path, int version) implements Edit {}

    /// Makes sure that sequential children get no number below `childrenCreated`.
    record RaiseCounter(String path, int childrenCreated) implements Edit {}

    /// Returns the length of the data that this edit writes.
    default int dataBytes() {
        byte[] data =
                switch (this) {
                    case Create create -> create.data();
                    case SetData set -> set.data();
                    case Overwrite overwrite -> overwrite.data();
                    case SetKind _, Delete _, RaiseCounter _ -> null;
                };
        return data == null ? 0 : data.length;
    }
}
