package dev.ensemble.operator.kube;

/// How an object in the cluster relates to the desired one.
public enum Drift {
    /// An apply would change nothing.
    NONE,
    /// The object is missing, or an apply would change it.
    DIFFERS,
    /// It belongs to a deleted Ensemble of the same name, and the garbage collector will delete it.
    LEFTOVER,
    /// It belongs to something else.
    FOREIGN
}
