/// Corrupts the blocks of a real log in memory, and lets the store's own code recover it. The
/// simulation uses the outcome, so it tests that code together with the protocol.
///
/// Deterministic like the simulation, but not pure, since it imports `store.log`. Start with
/// [DamagedLog].
@NullMarked
package dev.ensemble.server.logfaults;

import org.jspecify.annotations.NullMarked;
