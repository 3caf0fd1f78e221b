package dev.ensemble.server.session;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/// Leases of a session with a timeout of 6 s, requested at time 0 of a clock that is about to
/// overflow.
final class SessionLeaseTest {
    private static final long START = Long.MAX_VALUE - 1_000_000;

    private final SessionLease lease = new SessionLease(6000, START);

    private static long at(long millis) {
        return START + millis * 1_000_000;
    }

    @Test
    void endsTwoThirdsOfTheTimeoutAfterTheLastConfirmedReport() {
        lease.reported(at(500));
        lease.confirm(at(500));
        lease.reported(at(2500));
        lease.reported(at(3000));
        assertFalse(lease.isExpired(at(4500)));
        assertTrue(lease.isExpired(at(4501)));
        lease.confirm(at(2500));
        assertFalse(lease.isExpired(at(6500)));
        assertTrue(lease.isExpired(at(6501)));
        lease.confirm(at(3000));
        assertFalse(lease.isExpired(at(60_000)), "everything that was reported is confirmed");
    }

    @Test
    void aSilentClientIsNoSignOfALostLeader() {
        assertFalse(lease.isExpired(at(5900)));
        lease.reported(at(5000));
        assertFalse(lease.isExpired(at(6000)));
        assertTrue(lease.isExpired(at(6001)));
    }

    @Test
    void aSessionThatTookLongToOpenDoesNotStart() {
        assertTrue(lease.allowsStart(at(3000)));
        assertFalse(lease.allowsStart(at(3001)));
    }

    @Test
    void allowsOutputForAThirdOfTheTimeoutAfterTheLastConfirmedReport() {
        lease.reported(at(1000));
        assertTrue(lease.allowsOutput(at(2000), false));
        assertFalse(lease.allowsOutput(at(2001), false));
        lease.confirm(at(1000));
        assertTrue(lease.allowsOutput(at(3000), true));
        assertFalse(lease.allowsOutput(at(3001), true));
    }

    @Test
    void allowsOutputToAClientThatHasNotBeenHeardSinceTheLastConfirmedReport() {
        lease.reported(at(1000));
        lease.confirm(at(1000));
        assertTrue(lease.allowsOutput(at(5000), false));
    }
}
