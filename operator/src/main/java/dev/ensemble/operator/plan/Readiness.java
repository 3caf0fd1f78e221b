package dev.ensemble.operator.plan;

/// The state that a resource has reached, as its conditions `Ready` and `Stalled` show it.
public enum Readiness {
    /// It is complete, or works as the spec asks.
    READY,
    /// It is in progress, or waits for something.
    IN_PROGRESS,
    /// It has failed, and the user has to change something.
    STALLED
}
