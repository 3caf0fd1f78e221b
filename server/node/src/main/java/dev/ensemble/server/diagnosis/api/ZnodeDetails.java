package dev.ensemble.server.diagnosis.api;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// The reply of `/v1/znode`.
///
/// @param dataBase64 null if the data is null
/// @param truncated whether it is only the beginning of the data
public record ZnodeDetails(
        String path,
        String kind,
        long znodes,
        long bytes,
        @Nullable String dataBase64,
        boolean truncated,
        @Nullable Long ttlMillis,
        StatFields stat,
        List<AclEntry> acl) {
    public record StatFields(
            String czxid,
            String mzxid,
            String pzxid,
            long ctime,
            long mtime,
            int version,
            int cversion,
            int aversion,
            @Nullable String ephemeralOwner,
            int dataLength,
            int numChildren) {}

    /// @param id never contains the hash of a password
    public record AclEntry(String scheme, String id, String permissions) {}
}
