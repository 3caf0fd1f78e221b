package dev.ensemble.server.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.config.Config;

import org.junit.jupiter.api.Test;

import java.util.concurrent.TimeUnit;

final class PermitsTest {
    private long seconds;
    private final Permits permits = new Permits(() -> TimeUnit.SECONDS.toNanos(seconds));

    @Test
    void renewalExtendsTheExchangedSecretButNotTheUsedLink() {
        assertFalse(permits.issue(Config.sha256("link"), 60, false));
        String secret = permits.exchange("link");
        assertNotNull(secret);
        assertNull(permits.exchange(secret), "only a link can be exchanged");

        seconds = 59;
        assertTrue(permits.issue(Config.sha256("link"), 60, false));
        assertNull(permits.exchange("link"));
        assertNull(permits.find("link"));
        seconds = 118;
        assertNotNull(permits.find(secret));
        seconds = 119;
        assertNull(permits.find(secret));
    }

    @Test
    void numberOfPermitsIsBounded() {
        for (int i = 0; i < Permits.MAX_PERMITS; i++) {
            permits.issue(Config.sha256("link" + i), 60, false);
        }
        String hash = Config.sha256("another");
        assertEquals(
                429,
                assertThrows(QueryFailure.class, () -> permits.issue(hash, 60, false)).status());
        seconds = 60;
        assertFalse(permits.issue(hash, 60, false));
    }
}
