package dev.ensemble.server.diagnosis.api;

/// A member whose part is missing from an answer.
public record MissingMember(int member, String reason) {}
