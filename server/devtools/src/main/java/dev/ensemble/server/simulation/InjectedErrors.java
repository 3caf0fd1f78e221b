package dev.ensemble.server.simulation;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.AclRules;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;

import java.util.Arrays;
import java.util.List;

/// Errors thrown inside a member while it processes certain requests, as a bug would. Each must
/// fail that one request and nothing else (safety rule 4): an error that stopped the leader would
/// stop the next leader too, since clients retry.
///
/// A write fails if its connection has the identity [#ID], a connect if its password is [#PASSWORD]
/// or its timeout [#TIMEOUT_MILLIS], and the close of a session if one of its ephemerals begins
/// with [#EPHEMERAL].
final class InjectedErrors {
    static final Id ID = new Id("broken", "");
    static final byte[] PASSWORD = new byte[Session.PASSWORD_BYTES];
    static final int TIMEOUT_MILLIS = 1313;
    static final String EPHEMERAL = "/never-ends-";

    private static final String MESSAGE = "error injected by the simulation";

    private InjectedErrors() {}

    /// ACL checks that permit everything, and that throw for the identity [#ID].
    static final AclRules RULES =
            new AclRules() {
                @Override
                public boolean permits(List<Acl> acl, int perm, List<Id> identities) {
                    if (!identities.contains(ID)) {
                        return true;
                    }
                    // Errors as well as exceptions: a request may be nested too deeply.
                    switch (perm) {
                        case Acl.CREATE -> throw new IllegalStateException(MESSAGE);
                        case Acl.WRITE -> throw new StackOverflowError(MESSAGE);
                        case Acl.DELETE -> throw new LinkageError(MESSAGE);
                        default -> throw new AssertionError(MESSAGE);
                    }
                }

                @Override
                public boolean isValid(Id id) {
                    return true;
                }

                @Override
                public boolean isAuthenticated(Id identity) {
                    return false;
                }
            };

    /// Throws if the transaction is one that is to fail when it is encoded.
    static void failOnEncode(Txn txn) {
        boolean breaks =
                switch (txn) {
                    case Txn.CreateSession(int _, byte[] password) ->
                            Arrays.equals(password, PASSWORD);
                    case Txn.AttachSession(int timeoutMillis) -> timeoutMillis == TIMEOUT_MILLIS;
                    case Txn.CloseSession(List<String> ephemerals) ->
                            ephemerals.stream().anyMatch(path -> path.startsWith(EPHEMERAL));
                    default -> false;
                };
        if (breaks) {
            throw new IllegalArgumentException(MESSAGE);
        }
    }

    /// Returns whether the simulation threw this itself; any other error is a real bug.
    static boolean isInjected(Throwable cause) {
        return MESSAGE.equals(cause.getMessage());
    }
}
