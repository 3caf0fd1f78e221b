package dev.ensemble.operator.api;

/// Builds an [EnsembleZnode].
public final class EnsembleZnodeBuilder
        extends ResourceBuilder<EnsembleZnodeSpec, EnsembleZnodeStatus, EnsembleZnode> {
    public EnsembleZnodeBuilder() {
        this(new EnsembleZnode());
    }

    /// Starts with a copy of `original`.
    public EnsembleZnodeBuilder(EnsembleZnode original) {
        super(EnsembleZnode::new, original);
    }
}
