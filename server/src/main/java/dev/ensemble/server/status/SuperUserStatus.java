package dev.ensemble.server.status;

import org.jspecify.annotations.Nullable;

/// The result of the latest check of the files that hold the superuser's credentials.
///
/// @param known whether the superuser has any credentials
/// @param problem what is wrong with the files; null if nothing is
public record SuperUserStatus(boolean known, @Nullable String problem) {}
