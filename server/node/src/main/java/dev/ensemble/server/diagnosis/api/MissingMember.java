package dev.ensemble.server.diagnosis.api;

/// A member whose part of a result is missing.
public record MissingMember(int member, String reason) {}
