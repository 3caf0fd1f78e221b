/// ZAB, ZooKeeper's replication protocol, as a state machine: election, discovery, synchronization
/// and broadcast.
///
/// An [Event] goes in, [Effect]s come out, and members exchange [Message]s. The package has no
/// clock, thread, socket or file, and imports `model` only.
///
/// Start with [Peer] and its table of roles, then read [Looking], [Following] and [Leading].
/// `docs/dev/protocol.md` describes the messages. `docs/dev/rules.md` explains the safety rules and
/// the ids that comments cite: invariants `B1` to `B23`, and `C1` to `C26` for mistakes that cost
/// ZooKeeper data or availability.
@NullMarked
package dev.ensemble.server.zab;

import org.jspecify.annotations.NullMarked;
