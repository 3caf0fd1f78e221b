package dev.ensemble.server.status;

/// Gives tests in other packages the parts of a running member.
public final class RunningParts {
    private RunningParts() {}

    public static StatusSource.Parts of(StatusSource source) {
        return source.parts();
    }
}
