package dev.ensemble.operator.api;

/// Builds an [EnsembleBackup].
public final class EnsembleBackupBuilder
        extends ResourceBuilder<EnsembleBackupSpec, EnsembleBackupStatus, EnsembleBackup> {
    public EnsembleBackupBuilder() {
        this(new EnsembleBackup());
    }

    /// Starts with a copy of `original`.
    public EnsembleBackupBuilder(EnsembleBackup original) {
        super(EnsembleBackup::new, original);
    }
}
