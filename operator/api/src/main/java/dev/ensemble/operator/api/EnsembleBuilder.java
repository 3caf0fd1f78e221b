package dev.ensemble.operator.api;

/// Builds an [Ensemble].
public final class EnsembleBuilder extends ResourceBuilder<EnsembleSpec, EnsembleStatus, Ensemble> {
    public EnsembleBuilder() {
        this(new Ensemble());
    }

    /// Starts with a copy of `original`.
    public EnsembleBuilder(Ensemble original) {
        super(Ensemble::new, original);
    }
}
