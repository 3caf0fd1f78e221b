package dev.ensemble.server.diagnosis.api;

import org.jspecify.annotations.Nullable;

/// A likely cause of trouble in one sentence, with the objects that it refers to.
///
/// @param kind `flood`, `slowDisk`, `stall`, `growth`, `shrink`, `lock`, `expiry` or `partition`
public record Finding(
        String kind,
        String text,
        @Nullable Integer member,
        @Nullable String session,
        @Nullable String path) {}
