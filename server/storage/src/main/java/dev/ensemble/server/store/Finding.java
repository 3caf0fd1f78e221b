package dev.ensemble.server.store;

import org.jspecify.annotations.Nullable;

/// Damage that a pass has found, as it is reported.
///
/// @param file its name in the data directory
/// @param waitsFor why it is not repaired yet; null if it is repaired
public record Finding(String file, String problem, @Nullable String waitsFor) {
    public boolean isRepaired() {
        return waitsFor == null;
    }
}
