package dev.ensemble.server.node;

import dev.ensemble.server.client.AuditLog;
import dev.ensemble.server.client.ClientServer;
import dev.ensemble.server.client.ClientSettings;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.loop.LearnerLogReads;
import dev.ensemble.server.loop.Scrubber;
import dev.ensemble.server.loop.Watchdog;
import dev.ensemble.server.store.Store;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;

/// The parts that accept new settings while the member runs. Each key of
/// [dev.ensemble.server.config.ConfigKeys#isLive] is applied by one of them.
///
/// @param audit null if auditing is off
public record ReloadableParts(
        Store store,
        ClientServer clients,
        LearnerLogReads learnerLogReads,
        Watchdog watchdog,
        Scrubber scrubber,
        @Nullable AuditLog audit)
        implements ConfigReloader.Target {

    @Override
    public void apply(Config next) throws IOException, InterruptedException {
        watchdog.setLowWater(next.storage().lowWaterBytes());
        scrubber.setInterval(next.storage().scrubIntervalMillis());
        store.setLogRetention(next.storage().tail());
        store.undoFiles().setLimits(next.storage().history());
        store.metrics().warnAbove(next.storage().fsyncWarningMillis());
        learnerLogReads.snapshotSizeFactor(next.storage().snapshotSizeFactor());
        try {
            clients.applySettings(clientSettings(next, audit)).toCompletableFuture().get();
        } catch (ExecutionException | RejectedExecutionException e) {
            throw new IOException(
                    "the I/O threads cannot apply the changed configuration: " + e, e);
        }
    }

    public static ClientSettings clientSettings(Config config, @Nullable AuditLog audit) {
        Config.Clients from = config.clients();
        return new ClientSettings(
                Runtime.getRuntime().availableProcessors(),
                config.timing().tickMillis(),
                config.timing().minSessionTimeoutMillis(),
                config.timing().maxSessionTimeoutMillis(),
                from.port(),
                from.fourLetterWords(),
                from.limits(),
                audit,
                from.linearizableReads(),
                from.resumesWatches());
    }
}
