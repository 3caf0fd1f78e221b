package dev.ensemble.server.client.activity;

import dev.ensemble.server.model.ClientStamp;
import dev.ensemble.server.model.Id;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Identifies a client, or a group of clients that are counted together.
///
/// @param session 0 for several sessions
/// @param address null for several addresses
/// @param identity what the client has authenticated as, without password hashes; null if it is
///   unauthenticated
public record ClientId(long session, @Nullable String address, @Nullable String identity) {
    /// All clients that are not listed separately.
    public static final ClientId OTHERS = new ClientId(0, null, null);

    private static final int MAX_IDENTITY_CHARS = 100;

    /// @param identities a connection's identities, the first of which is its address
    public static ClientId of(long session, List<Id> identities) {
        String identity =
                identities.size() == 1
                        ? null
                        : Operation.shorten(
                                ClientStamp.encode(identities.subList(1, identities.size()))
                                        .replace("\n", ", "),
                                MAX_IDENTITY_CHARS);
        return new ClientId(session, identities.getFirst().id(), identity);
    }

    /// Returns the next larger group: the other sessions of this address, then all others.
    public ClientId group() {
        return session == 0 ? OTHERS : new ClientId(0, address, identity);
    }
}
