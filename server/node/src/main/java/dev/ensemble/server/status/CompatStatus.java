package dev.ensemble.server.status;

import dev.ensemble.server.client.stats.ServerInfo;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.process.Release;
import dev.ensemble.server.store.history.UndoFiles;
import dev.ensemble.server.zab.Peer;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The status of this member in ZooKeeper's terms, for four-letter words and admin commands.
/// Thread-safe.
public final class CompatStatus implements ServerInfo {
    /// Name of a log segment. RocksDB's own `.log` files have shorter names.
    private static final Pattern LOG_SEGMENT = Pattern.compile("[0-9a-f]{16}\\.log");

    private static final Release RELEASE = Release.current();

    private final StatusSource statusSource;
    private final Metrics metrics;
    private final Path dataDir;
    private final Path logDir;

    /// Looked up once, at startup: a DNS lookup may take many seconds, and the threads that report
    /// the name also serve clients.
    private final CompletableFuture<String> hostName =
            CompletableFuture.supplyAsync(CompatStatus::findHostName);

    public CompatStatus(StatusSource statusSource, Metrics metrics, Path dataDir, Path logDir) {
        this.statusSource = statusSource;
        this.metrics = metrics;
        this.dataDir = dataDir;
        this.logDir = logDir;
    }

    @Override
    public String version() {
        return RELEASE.zooKeeperVersion();
    }

    @Override
    public String mode() {
        MemberStatus status = statusSource.latest();
        if (statusSource.config().membership().standalone()) {
            return "standalone";
        }
        if (isReadOnly()) {
            return "read-only";
        }
        return switch (status == null ? Peer.RoleName.LOOKING : status.role()) {
            case LEADER -> "leader";
            case OBSERVER -> "observer";
            case FOLLOWER, LEARNER, LOOKING -> "follower";
        };
    }

    /// Returns whether this member has no leader and serves read-only clients.
    private boolean isReadOnly() {
        return statusSource.latest() != null && statusSource.clients().isReadOnly();
    }

    @Override
    public @Nullable String reasonNotServing() {
        String notReady = statusSource.reasonNotReady();
        MemberStatus status = statusSource.latest();
        return notReady != null || status == null
                ? notReady
                : statusSource.reasonWithoutLeader(status);
    }

    @Override
    public @Nullable String peerState() {
        if (statusSource.config().membership().standalone() || isReadOnly()) {
            return null;
        }
        MemberStatus status = statusSource.latest();
        return switch (status == null ? Peer.RoleName.LOOKING : status.role()) {
            case LOOKING -> "looking";
            case LEADER -> "leading - broadcast";
            case FOLLOWER -> "following - broadcast";
            case OBSERVER -> "observing - broadcast";
            case LEARNER -> "following - synchronization";
        };
    }

    @Override
    public int localSessions() {
        MemberStatus status = statusSource.latest();
        return status == null ? 0 : status.usage().localSessions();
    }

    @Override
    public @Nullable ProposalSizes proposalSizes() {
        MemberStatus status = statusSource.latest();
        if (status == null || !status.isLeader() || mode().equals("standalone")) {
            return null;
        }
        return status.counts().replication().proposalSizes();
    }

    @Override
    public String configuration() {
        Config config = statusSource.config();
        var text = new StringBuilder();
        settings().forEach((key, value) -> text.append(key).append('=').append(value).append('\n'));
        MemberStatus status = statusSource.latest();
        if (!config.membership().standalone() && status != null && !isReadOnly()) {
            text.append("membership: \n").append(status.configuration().text());
        }
        return text.toString();
    }

    /// Returns the settings that `conf` shows before the membership.
    public SequencedMap<String, Object> settings() {
        Config config = statusSource.config();
        var settings = new LinkedHashMap<String, Object>();
        settings.put("clientPort", clientPort());
        settings.put("secureClientPort", port(config.tls().secureEndpoint()));
        settings.put("dataDir", dataDir);
        settings.put("dataDirSize", dataBytes());
        settings.put("dataLogDir", logDir);
        settings.put("dataLogSize", logBytes());
        settings.put("tickTime", config.timing().tickMillis());
        settings.put("maxClientCnxns", config.clients().port().maxPerAddress());
        settings.put("minSessionTimeout", config.timing().minSessionTimeoutMillis());
        settings.put("maxSessionTimeout", config.timing().maxSessionTimeoutMillis());
        settings.put("clientPortListenBacklog", config.clients().port().backlog());
        settings.put("serverId", config.membership().standalone() ? 0 : config.myid());
        if (!config.membership().standalone() && !isReadOnly()) {
            QuorumConfig.Server self = self();
            settings.put("initLimit", config.timing().initLimitTicks());
            settings.put("syncLimit", config.timing().syncLimitTicks());
            settings.put("electionAlg", 3);
            settings.put("electionPort", self.electionPort());
            settings.put("quorumPort", self.port());
            settings.put("peerType", self.role() == QuorumConfig.Role.OBSERVER ? 1 : 0);
        }
        return settings;
    }

    /// Returns this member's line of the committed configuration, otherwise that of the file.
    private QuorumConfig.Server self() {
        Config config = statusSource.config();
        MemberStatus status = statusSource.latest();
        QuorumConfig.Server committed =
                status == null ? null : status.configuration().members().get(config.myid());
        return committed == null ? config.self() : committed;
    }

    private int clientPort() {
        Endpoint declared = statusSource.config().clients().endpoint();
        return declared == null || statusSource.latest() == null
                ? port(declared)
                : statusSource.clients().port();
    }

    public static int port(@Nullable Endpoint endpoint) {
        return endpoint == null ? -1 : endpoint.port();
    }

    @Override
    public SequencedMap<String, String> environment() {
        var all = new LinkedHashMap<String, String>();
        all.put("zookeeper.version", version());
        all.put("host.name", hostName.getNow("<NA>"));
        for (String key :
                new String[] {
                    "java.version",
                    "java.vendor",
                    "java.home",
                    "java.class.path",
                    "java.library.path",
                    "java.io.tmpdir",
                    "java.compiler",
                    "os.name",
                    "os.arch",
                    "os.version",
                    "user.name",
                    "user.home",
                    "user.dir"
                }) {
            all.put(key, System.getProperty(key, "<NA>"));
        }
        Runtime runtime = Runtime.getRuntime();
        all.put("os.memory.free", megabytes(runtime.freeMemory()));
        all.put("os.memory.max", megabytes(runtime.maxMemory()));
        all.put("os.memory.total", megabytes(runtime.totalMemory()));
        return all;
    }

    private static String megabytes(long bytes) {
        return (bytes >> 20) + "MB";
    }

    private static String findHostName() {
        try {
            return InetAddress.getLocalHost().getCanonicalHostName();
        } catch (UnknownHostException _) {
            return "<NA>";
        }
    }

    @Override
    public SequencedMap<String, String> measures() {
        var measures = new LinkedHashMap<String, String>();
        for (Metric sample : metrics.memberMetrics()) {
            sample.mntrEntries().forEach((key, value) -> measures.put(key, Metric.text(value)));
        }
        return measures;
    }

    @Override
    public CompletionStage<@Nullable SortedMap<Long, List<Long>>> sessionDeadlines() {
        return statusSource.threads().sessionDeadlines().get().thenApply(CompatStatus::byWallClock);
    }

    private static @Nullable SortedMap<Long, List<Long>> byWallClock(
            @Nullable SortedMap<Long, List<Long>> deadlines) {
        if (deadlines == null) {
            return null;
        }
        long wallMillis = System.currentTimeMillis();
        long nanos = System.nanoTime();
        var all = new TreeMap<Long, List<Long>>();
        deadlines.forEach((deadline, sessions) ->
                all.put(wallMillis + TimeUnit.NANOSECONDS.toMillis(deadline - nanos), sessions));
        return all;
    }

    @Override
    public long dataBytes() {
        return bytesIn(dataDir, path -> !isLog(path));
    }

    @Override
    public long logBytes() {
        return bytesIn(logDir, CompatStatus::isLog);
    }

    private static boolean isLog(Path file) {
        Path name = file.getFileName();
        return name != null && LOG_SEGMENT.matcher(name.toString()).matches();
    }

    /// Returns the total size of matching files. A file that is deleted concurrently counts as 0.
    private static long bytesIn(Path directory, Predicate<Path> which) {
        if (!Files.isDirectory(directory)) {
            return 0;
        }
        try (Stream<Path> entries = Files.list(directory)) {
            // Undo files are not part of the state, and are too many to examine on an I/O thread.
            return entries.filter(entry -> !entry.toString().endsWith(UndoFiles.SUFFIX))
                    .mapToLong(entry ->
                            Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)
                                    ? bytesIn(entry, which)
                                    : which.test(entry) ? bytes(entry) : 0)
                    .sum();
        } catch (IOException | UncheckedIOException _) {
            return 0;
        }
    }

    private static long bytes(Path file) {
        try {
            return Files.isRegularFile(file) ? Files.size(file) : 0;
        } catch (IOException _) {
            return 0;
        }
    }
}
