package dev.ensemble.server.model;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// A client's request, decoded. Paths are not validated yet: the package `tree` checks them, since
/// clients depend on which error is reported first.
///
/// A path or data of `null` was sent as null.
public sealed interface Request {
    /// A request that changes state. The leader orders it, and it gets a zxid even if it is
    /// rejected.
    sealed interface Write extends Request {}

    /// A request that the member answers from its own tree.
    sealed interface Read extends Request {}

    /// A request about the connection itself, answered where it arrives.
    sealed interface ConnectionOnly extends Request {}

    /// Opcode of a create. It decides which kind of znode is stored and which reply is sent.
    enum CreateOp {
        CREATE(1),
        CREATE2(15),
        CONTAINER(19),
        TTL(21);

        private final int opcode;

        CreateOp(int type) {
            this.opcode = type;
        }

        /// Returns the opcode in ZooKeeper's protocol.
        public int opcode() {
            return opcode;
        }
    }

    /// A create of any kind.
    ///
    /// @param acl null if sent as null. An id or scheme that was sent as null is an empty string,
    ///   which no scheme accepts
    /// @param flags as sent, possibly invalid
    /// @param ttl in ms; 0 unless the opcode carries one
    record Create(
            CreateOp op,
            @Nullable String path,
            byte @Nullable [] data,
            @Nullable List<Acl> acl,
            int flags,
            long ttl)
            implements Write {}

    record Delete(@Nullable String path, int version) implements Write {}

    record SetData(@Nullable String path, byte @Nullable [] data, int version) implements Write {}

    record SetAcl(@Nullable String path, @Nullable List<Acl> acl, int version) implements Write {}

    /// A version check; only valid inside a [Multi].
    record Check(@Nullable String path, int version) implements Write {}

    record Multi(List<Write> parts) implements Write {}

    record CloseSession() implements Write {}

    /// A membership change.
    ///
    /// @param curConfigId version of the configuration that the client expects, or -1 for any
    record Reconfig(
            @Nullable String joiningServers,
            @Nullable String leavingServers,
            @Nullable String newMembers,
            long curConfigId)
            implements Write {}

    /// A write whose body could not be decoded. It keeps its place in the session's order and is
    /// answered with MARSHALLINGERROR.
    record MalformedWrite(int opcode) implements Write {
        /// Placeholder for a write that a member could not send to the leader, or that the leader
        /// could not decode. It is answered with SYSTEMERROR; members of earlier releases return
        /// MARSHALLINGERROR.
        public static final MalformedWrite INTERNAL_ERROR = new MalformedWrite(-3);
    }

    /// A sync: answered after a quorum check, and after every write committed before it. It has no
    /// zxid of its own.
    record Sync(@Nullable String path) implements Request {}

    record Exists(@Nullable String path, boolean watch) implements Read {}

    record GetData(@Nullable String path, boolean watch) implements Read {}

    record GetAcl(@Nullable String path) implements Read {}

    /// getChildren, or getChildren2 if `withStat` is true.
    record GetChildren(@Nullable String path, boolean watch, boolean withStat) implements Read {}

    record GetAllChildrenNumber(@Nullable String path) implements Read {}

    record GetEphemerals(@Nullable String prefix) implements Read {}

    /// Several reads in one request.
    ///
    /// @param parts [GetData] and [GetChildren] without stat; their watch flags are ignored
    record MultiRead(List<Read> parts) implements Read {}

    /// setWatches (opcode 101) or setWatches2 (105): a client that reconnects registers its watches
    /// again.
    ///
    /// @param persistent null for setWatches, like `recursive`
    record SetWatches(
            long relativeZxid,
            List<String> data,
            List<String> exist,
            List<String> child,
            @Nullable List<String> persistent,
            @Nullable List<String> recursive)
            implements Read {}

    record AddWatch(@Nullable String path, int mode) implements Read {}

    record RemoveWatches(@Nullable String path, int watchType) implements Read {}

    record CheckWatches(@Nullable String path, int watchType) implements Read {}

    record WhoAmI() implements Read {}

    record Ping() implements Read {}

    /// A read whose body could not be decoded. It is answered with MARSHALLINGERROR after the
    /// requests before it.
    record MalformedRead(int opcode) implements Read {}

    record Auth(int authType, @Nullable String scheme, byte @Nullable [] auth)
            implements ConnectionOnly {}

    record Sasl(byte @Nullable [] token) implements ConnectionOnly {}

    /// An opcode that is unknown, or that clients may not send.
    record Unknown(int opcode) implements ConnectionOnly {}
}
