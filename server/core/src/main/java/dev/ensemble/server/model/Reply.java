package dev.ensemble.server.model;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Reply to a client: the body of its response, or an error code for the response header.
///
/// The package `tree` creates the replies to reads. The package `client.io` creates those to
/// writes, from a [TxnResult].
public sealed interface Reply {
    /// No body.
    record Empty() implements Reply {}

    /// An error code. In a [Multi] it may be [Code#OK], for an operation before the one that
    /// failed.
    record Failed(Code code) implements Reply {}

    /// Reply to create and sync.
    record Path(@Nullable String path) implements Reply {}

    /// Reply to create2, createContainer and createTTL.
    record Created(String path, Stat stat) implements Reply {}

    /// Reply to exists, setData and setACL.
    record Stats(Stat stat) implements Reply {}

    /// Reply to getData and reconfig.
    record Data(byte @Nullable [] data, Stat stat) implements Reply {}

    /// Reply to getData that refers to the tree's own array, so that the data is copied only once,
    /// into the response: `length` bytes of `source`, which must not be changed.
    ///
    /// @param length -1 for null data
    record DataSlice(byte[] source, int from, int length, Stat stat) implements Reply {}

    /// Reply to getACL.
    record AclList(List<Acl> acl, Stat stat) implements Reply {}

    /// Reply to getChildren and getChildren2.
    ///
    /// @param stat null for getChildren
    record Children(List<String> names, @Nullable Stat stat) implements Reply {}

    /// Reply to getAllChildrenNumber.
    record ChildCount(int count) implements Reply {}

    /// Reply to getEphemerals.
    record Ephemerals(List<String> paths) implements Reply {}

    /// Reply to addWatch.
    record WatchAdded() implements Reply {}

    /// Reply to whoAmI.
    ///
    /// @param users scheme and user name of each identity, without passwords
    record Identities(List<Id> users) implements Reply {}

    /// Reply to multi and multiRead, with one part for each operation.
    record Multi(List<Reply> parts) implements Reply {}

    /// Reply to sasl.
    record SaslToken(byte @Nullable [] token) implements Reply {}
}
