package dev.ensemble.operator.status;

/// The values of `status.operation.type` of an `Ensemble`.
enum OperationType {
    Create,
    RollingRestart,
    Reload,
    ScaleUp,
    ScaleDown,
    GrowVolumes,
    ReplaceVolumes,
    MoveLeader,
    Hibernate,
    Recover
}
