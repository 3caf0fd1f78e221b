package dev.ensemble.server.simulation.core;

import org.jspecify.annotations.Nullable;

/// An invariant did not hold. Ends the run.
public final class Violation extends RuntimeException {
    private static final long serialVersionUID = 1;

    public Violation(String message) {
        super(message);
    }

    public Violation(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /// Ends the run unless this holds.
    @SuppressWarnings("AnnotateFormatMethod") // The annotation is not among the dependencies.
    public static void unless(boolean holds, String message, @Nullable Object... details) {
        if (!holds) {
            throw violation(message, details);
        }
    }

    /// Separate from the check, so that the JIT compiler can inline the check at its hundreds of
    /// call sites.
    @SuppressWarnings("AnnotateFormatMethod")
    private static Violation violation(String message, @Nullable Object... details) {
        return new Violation(message.formatted(details));
    }
}
