package dev.ensemble.operator.api;

/// Builds an [EnsembleRecovery].
public final class EnsembleRecoveryBuilder
        extends ResourceBuilder<EnsembleRecoverySpec, EnsembleRecoveryStatus, EnsembleRecovery> {
    public EnsembleRecoveryBuilder() {
        this(new EnsembleRecovery());
    }

    /// Starts with a copy of `original`.
    public EnsembleRecoveryBuilder(EnsembleRecovery original) {
        super(EnsembleRecovery::new, original);
    }
}
