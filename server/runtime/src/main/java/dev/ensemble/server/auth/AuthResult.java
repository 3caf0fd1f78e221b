package dev.ensemble.server.auth;

import dev.ensemble.server.model.Id;

import java.util.List;

public sealed interface AuthResult {
    /// The client has authenticated as these identities, and keeps its earlier ones.
    record Accepted(List<Id> ids) implements AuthResult {
        public Accepted {
            ids = List.copyOf(ids);
        }
    }

    /// No identity: the client has asked for linearizable reads on this connection.
    record LinearizableReads() implements AuthResult {}

    /// The client gets the error AUTH_FAILED, and its connection is closed.
    record Rejected() implements AuthResult {}

    /// The client expects another ensemble. Its connection is closed without a reply, so that it
    /// tries another server.
    record WrongEnsemble(String reason) implements AuthResult {}
}
