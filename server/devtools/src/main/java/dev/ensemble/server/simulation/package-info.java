/// Simulation of whole ensembles in one thread: the real [dev.ensemble.server.member.Member] on
/// simulated disks, network and clock, under injected faults. The safety invariants are checked
/// after every event.
///
/// Deterministic: one seed gives one run, so any failure can be replayed. Imports `model`, `zab`,
/// `tree`, `session`, `member` and `logfaults`. Start with [Simulation], then read [Invariants]
/// (what must hold) and [FaultInjector] (what goes wrong). Each [Mutation] breaks something on
/// purpose, to prove that the invariants can fail.
@NullMarked
package dev.ensemble.server.simulation;

import org.jspecify.annotations.NullMarked;
