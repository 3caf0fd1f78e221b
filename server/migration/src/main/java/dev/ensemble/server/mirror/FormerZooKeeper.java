package dev.ensemble.server.mirror;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.store.MirrorStore;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.zookeeper.quorum.MirroredTxn;
import dev.ensemble.server.zookeeper.quorum.ObserverLink;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Checks after a cutover that the replaced ZooKeeper ensemble does not keep running as a second
/// one.
public final class FormerZooKeeper {
    private static final Logger LOG = LoggerFactory.getLogger(FormerZooKeeper.class);
    private static final Duration WATCH_TIME = Duration.ofHours(1);
    private static final Duration WATCH_INTERVAL = Duration.ofSeconds(5);
    private static final int ATTEMPTS = 5;
    private static final int SILENCE_MILLIS = 60_000;

    private static final ObserverLink.Listener SILENT =
            new ObserverLink.Listener() {
                @Override
                public void copying(long znodes) {}

                @Override
                public void advanced(
                        ObserverLink.Mirrored now, @Nullable List<MirroredTxn> since) {}

                @Override
                public void revalidated(boolean exists) {}

                @Override
                public void synced() {}

                @Override
                public void heartbeat(long proposed) {}
            };

    private FormerZooKeeper() {}

    private static @Nullable MirrorSource leader(List<MirrorSource> sources) {
        return sources.stream()
                .filter(each ->
                        ServerReport.isZooKeeperLeading(
                                new Endpoint(each.host(), each.clientPort())))
                .findFirst()
                .orElse(null);
    }

    /// Rejects the start of a former mirror if ZooKeeper runs and has accepted writes since the
    /// cutover, as after a rehearsal. Copies ZooKeeper's tree to find out, since sessions that
    /// expire there also advance its zxid.
    public static void requireNoLaterWrites(
            Config config, List<MirrorSource> sources, MirrorCredentials credentials)
            throws IOException, StartFailure {
        for (int attempt = 1; ; attempt++) {
            MirrorSource leader = leader(sources);
            if (leader == null) {
                return;
            }
            try {
                requireNoLaterWrites(config, leader, credentials);
                return;
            } catch (IOException e) {
                // A leader that lost its quorum in the cutover steps down, or the user stops it.
                if (attempt == ATTEMPTS) {
                    throw new IOException(
                            "cannot check whether ZooKeeper ("
                                    + leader
                                    + ") has accepted writes since the cutover; stop it: "
                                    + FileProblem.describe(e),
                            e);
                }
                LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1));
            }
        }
    }

    private static void requireNoLaterWrites(
            Config config, MirrorSource leader, MirrorCredentials credentials)
            throws IOException, StartFailure {
        long last = MirrorStore.lastMirrored(MirrorNode.logDirectory(config));
        var random = new SecureRandom();
        var written = new ArrayList<String>();
        try (var connection = credentials.load(SILENCE_MILLIS).connection(leader)) {
            connection.open();
            new ObserverLink(
                            "link with " + leader,
                            connection.in(),
                            connection.out(),
                            config.myid(),
                            new HashKey(random.nextLong(), random.nextLong()),
                            SILENT)
                    .copy()
                    .diff(
                            null,
                            change -> {
                                if (written.isEmpty()
                                        && change instanceof StateChange.PutZnode znode
                                        && znode.mzxid() > last) {
                                    written.add(znode.path());
                                }
                            });
        }
        if (!written.isEmpty()) {
            throw new StartFailure(
                    ExitCode.DATA_DIR_INACCESSIBLE,
                    "this mirror was cut over at %s, but ZooKeeper (%s) has accepted writes since, for example to %s. To keep this member's data, stop ZooKeeper: this loses those writes. To keep ZooKeeper's data, move %s away and mirror again: this loses every write that Ensemble has accepted since the cutover"
                            .formatted(
                                    Zxid.text(last),
                                    leader,
                                    written.getFirst(),
                                    Stream.of(config.dataDir(), config.dataLogDir())
                                            .distinct()
                                            .map(each -> each.resolve("data").toString())
                                            .collect(Collectors.joining(" and "))));
        }
    }

    /// Watches the old servers in the background, until none of them has led for an hour.
    public static void watch(List<MirrorSource> sources, StatusSource status) {
        Thread.ofPlatform()
                .daemon()
                .name("former-zookeeper")
                .start(() -> {
                    long ledNanos = System.nanoTime();
                    while (System.nanoTime() - ledNanos < WATCH_TIME.toNanos()) {
                        try {
                            Thread.sleep(WATCH_INTERVAL);
                        } catch (InterruptedException _) {
                            return;
                        }
                        MirrorSource leader = leader(sources);
                        String warning =
                                leader == null
                                        ? null
                                        : "the replaced ZooKeeper ensemble still has a leader, "
                                                + leader
                                                + ": stop its servers. Writes there are lost, and a"
                                                + " lock can have two owners";
                        if (warning != null) {
                            ledNanos = System.nanoTime();
                            if (status.formerZooKeeperWarning() == null) {
                                LOG.error(warning);
                            }
                        }
                        status.formerZooKeeperWarning(warning);
                    }
                });
    }
}
