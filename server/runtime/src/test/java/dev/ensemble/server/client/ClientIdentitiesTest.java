package dev.ensemble.server.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.ensemble.server.auth.AuthResult;
import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.auth.DigestScheme;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Request;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;

final class ClientIdentitiesTest {
    private final ClientIdentities credentials =
            new ClientIdentities(
                    new AuthSchemes(false, new DigestScheme("SHA1", null)),
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), 1),
                    _ -> {});

    private AuthResult digest(String name) {
        byte[] secret = (name + ":secret").getBytes(StandardCharsets.UTF_8);
        return credentials.authenticate(new Request.Auth(0, "digest", secret));
    }

    @Test
    @DisplayName("a connection has a limited number of identities")
    void count() {
        while (credentials.identities().size() < Id.MAX_IDENTITIES) {
            assertInstanceOf(
                    AuthResult.Accepted.class, digest("user" + credentials.identities().size()));
        }
        assertInstanceOf(AuthResult.Rejected.class, digest("one-more"));
        assertInstanceOf(
                AuthResult.Accepted.class,
                digest("user1"),
                "an identity that the connection has already");
        assertEquals(Id.MAX_IDENTITIES, credentials.identities().size());
    }

    @Test
    @DisplayName("the identities of a connection have a limited size")
    void size() {
        assertInstanceOf(
                AuthResult.Accepted.class, digest("n".repeat(Id.MAX_IDENTITIES_BYTES / 2)));
        assertInstanceOf(
                AuthResult.Rejected.class, digest("m".repeat(Id.MAX_IDENTITIES_BYTES / 2)));
        assertInstanceOf(AuthResult.Accepted.class, digest("small"));
    }
}
