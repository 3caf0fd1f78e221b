package dev.ensemble.operator.status;

/// The values of `status.phase` of an `Ensemble`: a human-readable summary.
enum Phase {
    Pending,
    Forming,
    Running,
    Restarting,
    Reloading,
    Scaling,
    Degraded,
    QuorumLost,
    Hibernated,
    Paused,
    Invalid
}
