package dev.ensemble.server.client.fair;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class TenantUsagesTest {
    private static final long SECOND = 1_000_000_000;
    private static final ShareLimits LIMITS = new ShareLimits(-1, 1000, -1, -1);

    private final TenantUsages usages = new TenantUsages();

    @Test
    void debtOutlivesTheConnectionsOfATenant() {
        assertEquals(5 * SECOND, visit("a", 6000, 0));
        for (int i = 0; i < 1000; i++) {
            visit("other " + i, 0, 0);
        }
        assertEquals(5 * SECOND, visit("a", 1000, SECOND));
    }

    @Test
    void debtIsForgivenAfterTwentySeconds() {
        visit("a", 1_000_000, 0);
        assertTrue(visit("a", 1, 19 * SECOND) > 0);
        assertEquals(0, visit("a", 1, 21 * SECOND));
    }

    @Test
    void tenantsThatHaveLeftAreForgotten() {
        for (int i = 0; i < 10_000; i++) {
            visit("client " + i, 2000, i * SECOND);
        }
        assertTrue(usages.size() < 100);
    }

    /// Connects, sends one request and disconnects. Returns how long the next request would wait.
    private long visit(String tenant, int bytes, long nowNanos) {
        var share = new ConnectionShare();
        share.setTenant(new TenantUsages.Key(tenant, LIMITS), usages, 600_000, nowNanos);
        share.requestHandled(bytes, true, nowNanos);
        share.leaveTenant();
        return share.waitNanos(nowNanos);
    }
}
