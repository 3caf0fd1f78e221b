package dev.ensemble.server.diagnosis.api;

import dev.ensemble.server.client.activity.ClientId;

import org.jspecify.annotations.Nullable;

import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A client, or a group of clients.
///
/// @param member the member that it is connected to; 0 for several
/// @param session null for several sessions
/// @param address null for several addresses
/// @param identity null if it has not authenticated. The name of a digest user is not verified
public record Client(
        int member, @Nullable String session, @Nullable String address, @Nullable String identity) {
    public static Client of(int member, ClientId id) {
        return new Client(
                member,
                id.session() == 0 ? null : Units.hex(id.session()),
                id.address(),
                id.identity());
    }

    /// Returns a name for a sentence, such as `session 0x1a (10.2.0.7, digest:deploy)`.
    public String describe() {
        String origin =
                Stream.of(address, identity)
                        .filter(Objects::nonNull)
                        .collect(Collectors.joining(", "));
        if (session == null) {
            return origin.isEmpty() ? "other clients" : origin;
        }
        return "session " + session + (origin.isEmpty() ? "" : " (" + origin + ")");
    }
}
