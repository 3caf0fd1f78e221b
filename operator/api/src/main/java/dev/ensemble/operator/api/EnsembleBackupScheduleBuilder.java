package dev.ensemble.operator.api;

/// Builds an [EnsembleBackupSchedule].
public final class EnsembleBackupScheduleBuilder
        extends ResourceBuilder<
                EnsembleBackupScheduleSpec, EnsembleBackupScheduleStatus, EnsembleBackupSchedule> {
    public EnsembleBackupScheduleBuilder() {
        this(new EnsembleBackupSchedule());
    }

    /// Starts with a copy of `original`.
    public EnsembleBackupScheduleBuilder(EnsembleBackupSchedule original) {
        super(EnsembleBackupSchedule::new, original);
    }
}
