package dev.ensemble.server.model;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// A transaction, as the leader made it from a request. It holds the resulting values, so applying
/// it needs no decisions and cannot fail.
public sealed interface Txn {
    /// Creates a znode.
    ///
    /// @param owner session of an ephemeral znode, 0 for a persistent one, or the encoding of a
    ///   container or TTL znode (see `tree.Owner`)
    record Create(String path, byte @Nullable [] data, List<Acl> acl, long owner) implements Txn {}

    record Delete(String path) implements Txn {}

    /// Sets the data of a znode.
    ///
    /// @param version data version after the change
    record SetData(String path, byte @Nullable [] data, int version) implements Txn {}

    /// Sets the ACL of a znode.
    ///
    /// @param aversion ACL version after the change
    record SetAcl(String path, List<Acl> acl, int aversion) implements Txn {}

    /// Sets the counters of a znode that an undo restores. Fires no watch. Needs
    /// [QuorumConfig#UNDO_FEATURE_LEVEL].
    ///
    /// @param childrenCreated the number of the next sequential child
    /// @param version data version after the change
    record SetCounters(String path, int childrenCreated, int version) implements Txn {}

    /// A check inside a multi that succeeded.
    record Check(String path) implements Txn {}

    /// Several changes under one zxid, applied together.
    record Multi(List<Txn> parts) implements Txn {}

    /// A rejected request. It changes nothing, and keeps the rejection's place in the session's
    /// order.
    record Rejected(Code code) implements Txn {}

    /// A rejected multi.
    ///
    /// @param codes one for each operation: OK before the one that failed, then its code, then
    ///   RUNTIMEINCONSISTENCY
    record RejectedMulti(List<Code> codes) implements Txn {}

    /// Creates a session. If the header names a local session, that session becomes global and
    /// keeps its id. Otherwise the id is made from origin and zxid, see [Session#id(int, long)].
    ///
    /// @param password 16 random bytes
    record CreateSession(int timeoutMillis, byte[] password) implements Txn {
        public CreateSession {
            if (password.length != Session.PASSWORD_BYTES) {
                throw new IllegalArgumentException(
                        "password has "
                                + password.length
                                + " bytes, not "
                                + Session.PASSWORD_BYTES);
            }
        }
    }

    /// Attaches an existing session to a new connection at the origin. The zxid of this transaction
    /// becomes the session's `attachZxid`.
    record AttachSession(int timeoutMillis) implements Txn {}

    /// Closes a session.
    ///
    /// @param ephemerals every ephemeral znode of the session at this point of the order; all are
    ///   deleted
    record CloseSession(List<String> ephemerals) implements Txn {}

    /// Sets a new configuration. Its version is the zxid of this transaction.
    record Configure(QuorumConfig ensemble) implements Txn {}
}
