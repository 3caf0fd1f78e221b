package dev.ensemble.server.admin;

import static dev.ensemble.server.admin.Permits.Purpose.BACKUP;
import static dev.ensemble.server.admin.Permits.Purpose.CONSOLE;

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

    private boolean issue(Permits.Purpose purpose, String secret, boolean reusable) {
        return permits.issue(
                purpose, new PermitRequest(Config.sha256(secret), 60, false, reusable, false));
    }

    @Test
    void renewalExtendsTheExchangedSecretButNotTheUsedLink() {
        assertFalse(issue(CONSOLE, "link", false));
        assertNull(permits.find(CONSOLE, "link"), "a link opens nothing itself");
        String secret = permits.exchange("link");
        assertNotNull(secret);
        assertNull(permits.exchange(secret), "only a link can be exchanged");

        seconds = 59;
        assertTrue(issue(CONSOLE, "link", false));
        assertNull(permits.exchange("link"));
        assertNull(permits.find(CONSOLE, "link"));
        seconds = 118;
        assertNotNull(permits.find(CONSOLE, secret));
        seconds = 119;
        assertNull(permits.find(CONSOLE, secret));
    }

    @Test
    void permitOpensOnlyWhatItWasIssuedFor() {
        issue(CONSOLE, "program", true);
        issue(BACKUP, "older", false);
        issue(BACKUP, "backup", false);
        assertNotNull(permits.find(CONSOLE, "program"));
        assertNotNull(permits.find(BACKUP, "backup"));
        assertNull(permits.find(BACKUP, "older"));
        assertNull(permits.find(BACKUP, "program"));
        assertNull(permits.find(CONSOLE, "backup"));
        assertNull(permits.exchange("backup"));
    }

    @Test
    void numberOfPermitsIsBounded() {
        for (int i = 0; i < Permits.MAX_PERMITS; i++) {
            issue(CONSOLE, "link" + i, false);
        }

        assertEquals(
                429,
                assertThrows(QueryFailure.class, () -> issue(CONSOLE, "another", false)).status());
        seconds = 60;
        assertFalse(issue(CONSOLE, "another", false));
    }
}
