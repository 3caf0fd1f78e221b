package dev.ensemble.server.testkit;

import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.admin.ZooKeeperAdmin;
import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.time.Duration;

/// Membership changes through ZooKeeper's client. A leader rejects a valid change while a voter
/// that it needs lags behind, or while another change is in progress, so these methods retry. Both
/// return the new configuration.
public final class Reconfigs {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final int PAUSE_MILLIS = 50;

    private Reconfigs() {}

    /// Adds and removes members.
    public static String change(
            ZooKeeperAdmin admin, @Nullable String joining, @Nullable String leaving)
            throws KeeperException, InterruptedException {
        return repeat(admin, joining, leaving, null);
    }

    /// Replaces the whole configuration.
    public static String replace(ZooKeeperAdmin admin, String members)
            throws KeeperException, InterruptedException {
        return repeat(admin, null, null, members);
    }

    private static String repeat(
            ZooKeeperAdmin admin,
            @Nullable String joining,
            @Nullable String leaving,
            @Nullable String members)
            throws KeeperException, InterruptedException {
        // The client may still be connecting, and a change is not retried after a connection loss.
        var _ = TestClients.retried(() -> admin.exists("/", false));
        long end = System.nanoTime() + TIMEOUT.toNanos();
        while (true) {
            try {
                byte[] after = admin.reconfigure(joining, leaving, members, -1, null);
                return new String(after, StandardCharsets.UTF_8);
            } catch (KeeperException.NewConfigNoQuorum | KeeperException.ReconfigInProgress e) {
                if (System.nanoTime() > end) {
                    throw e;
                }
                Pause.millis(PAUSE_MILLIS);
            }
        }
    }
}
