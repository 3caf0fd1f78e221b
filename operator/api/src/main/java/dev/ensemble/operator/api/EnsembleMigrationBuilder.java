package dev.ensemble.operator.api;

/// Builds an [EnsembleMigration].
public final class EnsembleMigrationBuilder
        extends ResourceBuilder<EnsembleMigrationSpec, EnsembleMigrationStatus, EnsembleMigration> {
    public EnsembleMigrationBuilder() {
        this(new EnsembleMigration());
    }

    /// Starts with a copy of `original`.
    public EnsembleMigrationBuilder(EnsembleMigration original) {
        super(EnsembleMigration::new, original);
    }
}
