package dev.ensemble.server.tree;

/// Hash function for the names of znodes. An interface, so that tests can use a weak function and
/// check that collisions do no harm.
interface NameHash {
    /// Returns the hash of `name[from, to)`.
    ///
    /// @param round selects one of several independent functions, from 0. Round 1 separates names
    ///   that collide in round 0, and so on
    long of(byte[] name, int from, int to, int round);
}
