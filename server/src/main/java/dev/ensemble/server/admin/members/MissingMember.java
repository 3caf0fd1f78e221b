package dev.ensemble.server.admin.members;

/// A member whose part is missing from an answer.
public record MissingMember(int member, String reason) {}
