package dev.ensemble.operator.plan;

/// The state of a Job that restores, inspects or imports data.
///
/// @param detail the termination message of a complete Job, the cause of a failure, or why a pod
///   does not run yet; empty if Kubernetes reports none
public record JobState(String name, Phase phase, String detail) {
    public enum Phase {
        MISSING,
        /// A Job of this name belongs to a deleted Ensemble.
        LEFTOVER,
        RUNNING,
        COMPLETE,
        FAILED
    }

    /// Returns the state as text for the status.
    public String describe() {
        String suffix = detail.isEmpty() ? "" : ": " + detail;
        return "Job "
                + name
                + switch (phase) {
                    case MISSING -> " is being created";
                    case LEFTOVER -> " belongs to a deleted Ensemble and must be removed first";
                    case RUNNING -> suffix;
                    case COMPLETE -> " is complete";
                    case FAILED -> " failed" + suffix;
                };
    }
}
