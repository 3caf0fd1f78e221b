package dev.ensemble.server.status;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// The result of the latest configuration reload.
///
/// @param waitingForRestart changed keys that take effect at the next start
/// @param rejectionReason why the whole change was rejected; null if it was applied
/// @param warnings about the values in use
public record ReloadStatus(
        List<String> waitingForRestart, @Nullable String rejectionReason, List<String> warnings) {

    public ReloadStatus {
        waitingForRestart = List.copyOf(waitingForRestart);
        warnings = List.copyOf(warnings);
    }
}
