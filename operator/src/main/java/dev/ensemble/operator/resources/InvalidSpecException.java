package dev.ensemble.operator.resources;

import dev.ensemble.operator.api.SpecRules;

/// Thrown if a part of the spec that is copied to a Kubernetes object is invalid there.
public final class InvalidSpecException extends Exception {
    private static final long serialVersionUID = 1;

    private final transient SpecRules.Problem problem;

    InvalidSpecException(String field, String says) {
        super(field + ": " + says);
        problem = new SpecRules.Problem(field, says);
    }

    public SpecRules.Problem problem() {
        return problem;
    }
}
