package dev.ensemble.operator.status;

import dev.ensemble.operator.plan.ConditionReason;

/// State of a condition without its type and transition time.
///
/// @param status `True`, `False` or `Unknown`
/// @param message human-readable text
record ConditionState(String status, ConditionReason reason, String message) {
    static final String TRUE = "True";

    static ConditionState trueBecause(ConditionReason reason, String message) {
        return new ConditionState(TRUE, reason, message);
    }

    static ConditionState falseBecause(ConditionReason reason, String message) {
        return new ConditionState("False", reason, message);
    }

    static ConditionState unknownBecause(ConditionReason reason, String message) {
        return new ConditionState("Unknown", reason, message);
    }

    boolean isTrue() {
        return status.equals(TRUE);
    }
}
