/// One member of an ensemble as a state machine: replication, sessions, preparation of writes and
/// the tree, without clock, thread, socket or file.
///
/// The `loop` package runs one [Member] on the peer thread; the simulation runs many in one thread.
/// The package imports `model`, `zab`, `tree` and `session`.
///
/// Start with [Member]: an [Input] goes in, [Output]s come out. Then read [ClientRequests] for the
/// client side, and [Proposer] for the leader side.
@NullMarked
package dev.ensemble.server.member;

import org.jspecify.annotations.NullMarked;
