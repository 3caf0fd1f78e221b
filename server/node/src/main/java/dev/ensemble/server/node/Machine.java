package dev.ensemble.server.node;

import dev.ensemble.server.store.disk.Disk;

import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;

/// The parts of a member's machine that fault tests replace.
///
/// @param wallMillis clock for the times of znodes and for TTLs. It may jump: nothing else depends
///   on it
/// @param disk wraps the disk of the data directory
public record Machine(LongSupplier wallMillis, UnaryOperator<Disk> disk) {
    public static final Machine REAL =
            new Machine(System::currentTimeMillis, UnaryOperator.identity());
}
