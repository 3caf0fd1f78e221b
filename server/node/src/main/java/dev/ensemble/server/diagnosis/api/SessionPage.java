package dev.ensemble.server.diagnosis.api;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// The reply of `/v1/sessions`.
///
/// @param total the number of open global sessions, regardless of the filter
public record SessionPage(
        int total,
        List<SessionInfo> sessions,
        @Nullable String next,
        List<MissingMember> missing) {}
