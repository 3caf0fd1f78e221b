/// Network connections: to clients and between members.
///
/// May import the pure packages, `wire`, `auth`, `tls`, `metrics` and `proto`, and Netty and
/// Protobuf.
///
/// - Clients: start with [ClientConnection]. [RequestQueue] keeps requests in order and says when a
///   read waits; [ClientLoop] is the I/O thread; [ClientServer] accepts connections.
/// - Members: start with [Links]. [LinkConnection] is one connection, [LinkCodec] the format of
///   messages, [SnapshotSender] and [SnapshotFetch] copy a tree to a learner.
@NullMarked
package dev.ensemble.server.client;

import org.jspecify.annotations.NullMarked;
