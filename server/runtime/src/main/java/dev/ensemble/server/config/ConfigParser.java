package dev.ensemble.server.config;

import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.files.TextFile;
import dev.ensemble.server.member.ContainerReaperOptions;
import dev.ensemble.server.store.disk.HistoryLimits;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.tls.TlsDialer;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// Reads a configuration file, validates every value, and builds the [Config]. Start with
/// [#config]. [MembershipConfig], [ClientConfig], [TlsConfig] and [AuthConfig] read their own keys.
public final class ConfigParser {
    private static final String PROMETHEUS =
            "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";
    private static final Set<String> NO_METRICS =
            Set.of(
                    "org.apache.zookeeper.metrics.impl.DefaultMetricsProvider",
                    "org.apache.zookeeper.metrics.impl.NullMetricsProvider");

    /// Highest member id with TTL znodes. A session id begins with the id of its member, and with
    /// 255 it would look like the owner of a TTL znode.
    private static final int MAX_MYID_WITH_TTL = 254;

    private final ConfigFile file;
    private final List<Map.Entry<String, String>> raw;
    private final ConfigValues values;

    private ConfigParser(
            ConfigFile file, List<Map.Entry<String, String>> raw, ConfigValues values) {
        this.file = file;
        this.raw = raw;
        this.values = values;
    }

    static Config load(Path path, OptionalInt myid, Map<String, String> options)
            throws InvalidConfig {
        String text = read(path, "the configuration");
        ConfigText parsed = ConfigText.parse(path, text);
        ConfigValues values = withOptions(new ConfigValues(parsed), options);
        var file =
                new ConfigFile(
                        path,
                        text,
                        parsed.entries(),
                        options,
                        values.path("dynamicConfigFile"),
                        MembershipConfig.dynamicText(values));
        return new ConfigParser(file, parsed.entries(), values).config(myid);
    }

    static ConfigValues withOptions(ConfigValues values, Map<String, String> options)
            throws InvalidConfig {
        values.addJvmOptions(options);
        SavedOptions.addTo(values);
        return values;
    }

    /// Reads a changed file for a running member: only reloadable keys and the declared members get
    /// their new values.
    ///
    /// @param dynamicText the text of the `dynamicConfigFile`; null if there is none, or it cannot
    ///   be read
    /// @throws InvalidConfig if the text cannot be parsed, or the resulting configuration would be
    ///   invalid
    public static Reloaded reload(Config running, String text, @Nullable String dynamicText)
            throws InvalidConfig {
        ConfigFile file = running.file();
        List<Map.Entry<String, String>> now = ConfigText.parse(file.path(), text).entries();
        List<Map.Entry<String, String>> inForce = file.inForce(now);
        var parser =
                new ConfigParser(
                        file, inForce, withOptions(new ConfigValues(inForce), file.jvmOptions()));
        Config next =
                running.with(
                        new Config.Reloadable(
                                parser.timing(running.membership().standalone()),
                                new ClientConfig(parser.values).read(running.clients().endpoint()),
                                parser.storage(),
                                parser.changedMembership(running, now, dynamicText)
                                        .withPreferredLeader(
                                                parser.values.number("preferredLeader")),
                                admin(parser.values),
                                ConfigFile.hash(inForce)));
        return new Reloaded(
                next,
                ConfigFile.hashedLines(inForce),
                file.waitingForRestart(now),
                parser.values.warnings());
    }

    /// Returns the members that the changed file declares. Invalid lines cause a warning and leave
    /// the previous ones in place; they do not block the other keys.
    private Config.Membership changedMembership(
            Config running, List<Map.Entry<String, String>> now, @Nullable String dynamicText) {
        Config.Membership previous = running.membership();
        try {
            if (file.dynamicPath() != null && dynamicText == null) {
                throw new InvalidConfig(file.dynamicPath() + " cannot be read");
            }
            Config.Membership next =
                    MembershipConfig.read(
                                    values,
                                    dynamicText == null
                                            ? new ConfigValues(now)
                                            : MembershipConfig.source(values, dynamicText),
                                    members ->
                                            MembershipConfig.myid(
                                                    running.dataDir(),
                                                    OptionalInt.of(running.myid()),
                                                    members))
                            .membership();
            if ((previous.standalone() || next.standalone())
                    && !next.declared().equals(previous.declared())) {
                throw new InvalidConfig(
                        previous.standalone()
                                ? "a standalone server reads them only at startup"
                                : "they describe a standalone server");
            }
            return next;
        } catch (InvalidConfig e) {
            values.warn("the changed server.N lines are ignored: " + e.getMessage());
            return previous;
        }
    }

    /// The result of reloading a changed file.
    ///
    /// @param inForce the configuration from now on
    /// @param lines its lines that the hash covers
    /// @param waitingForRestart changed keys that need a restart
    /// @param warnings about the values in use, one line each
    public record Reloaded(
            Config inForce,
            SortedMap<String, String> lines,
            List<String> waitingForRestart,
            List<String> warnings) {}

    static TlsDialer.@Nullable Settings loadClient(Path file) throws InvalidConfig {
        String text = read(file, "the client configuration");
        return new TlsConfig(new ConfigValues(ConfigText.parse(file, text)), 0).clientSettings();
    }

    /// Returns the text of a file.
    ///
    /// @param what describes the file in an error message
    static String read(Path file, String what) throws InvalidConfig {
        try {
            return TextFile.read(file);
        } catch (IOException e) {
            throw new InvalidConfig(what + " " + FileProblem.describe(e));
        }
    }

    private Config config(OptionalInt givenMyid) throws InvalidConfig {
        checkKeys();
        Path dataDir = dataDir(values);
        MembershipConfig membership =
                MembershipConfig.read(
                        values,
                        MembershipConfig.source(values, file.dynamicText()),
                        members -> MembershipConfig.myid(dataDir, givenMyid, members));
        int myid = membership.myid();
        boolean standalone = membership.isStandalone();
        Config.Timing timing = timing(standalone);
        Config.Tls tls = new TlsConfig(values, myid).read();
        var clients = new ClientConfig(values);
        Endpoint clientEndpoint = clients.endpoint(membership.self());
        membership.checkPeerType();
        Path logDir = values.path("dataLogDir");
        Path dataLogDir = logDir == null ? dataDir : logDir;
        Config.Clients clientPorts = clients.read(clientEndpoint);
        Config.Auth auth = new AuthConfig(values, tls, membership).read();
        var features = new Config.Features(znodes(myid), clients.sessions(standalone));
        var reloadable =
                new Config.Reloadable(
                        timing,
                        clientPorts,
                        storage(),
                        membership.membership(),
                        admin(values),
                        ConfigFile.hash(raw));
        var monitoring = new Config.Monitoring(metrics(), pauses());
        return new Config(
                myid,
                dataDir,
                dataLogDir,
                auth,
                tls,
                features,
                monitoring,
                reloadable,
                values.warnings(),
                file);
    }

    /// Warns about each key without effect, and rejects keys that request an unsupported
    /// protection.
    private void checkKeys() throws InvalidConfig {
        for (String key : values.keys()) {
            String value = values.text(key, "");
            switch (ConfigKeys.support(key)) {
                case ConfigKeys.Support.Read _ -> {}
                case ConfigKeys.Support.NotNeeded(String reason) ->
                        values.warn(key + " has no effect here: " + reason);
                case ConfigKeys.Support.Unsupported _ ->
                        values.warn(key + " is not supported yet and has no effect");
                case ConfigKeys.Support.RejectedUnless _ when LoginConfig.handles(values, key) -> {}
                case ConfigKeys.Support.RejectedUnless(String harmless, String instead) -> {
                    boolean meansYes = harmless.equals("yes") && value.equalsIgnoreCase("true");
                    if (!value.equalsIgnoreCase(harmless) && !meansYes) {
                        throw InvalidConfig.of(key, value, instead);
                    }
                }
                case null -> {
                    String nearest = KeySpelling.nearest(key);
                    if (nearest != null && KeySpelling.isMisspeltProtection(key, value, nearest)) {
                        throw new InvalidConfig(
                                key
                                        + " is not a known key; did you mean "
                                        + nearest
                                        + "? Ignoring it would weaken security");
                    }
                    values.warn(
                            key
                                    + " is not a known key and has no effect"
                                    + (nearest == null ? "" : "; did you mean " + nearest + "?"));
                }
            }
        }
    }

    static Path dataDir(ConfigValues values) throws InvalidConfig {
        Path dataDir = values.path("dataDir");
        if (dataDir == null) {
            throw values.missing("dataDir", "it must be the directory for data and myid");
        }
        return dataDir;
    }

    private Config.Timing timing(boolean standalone) throws InvalidConfig {
        int tick = values.number("tickTime");
        for (String key : List.of("initLimit", "syncLimit")) {
            if (!standalone && !values.has(key)) {
                throw values.missing(key, "with server.* it must be a number of ticks");
            }
        }
        int min = values.number("minSessionTimeout");
        int max = values.number("maxSessionTimeout");
        if (max == 0) {
            throw InvalidConfig.of(
                    "maxSessionTimeout",
                    "0",
                    "with 0 no client could have a session; it must be at least 1, or -1");
        }
        min = min == -1 ? 2 * tick : min;
        max = max == -1 ? 20 * tick : max;
        if (min > max) {
            throw InvalidConfig.of(
                    "minSessionTimeout", "" + min, "it must not be above maxSessionTimeout=" + max);
        }
        int heartbeat = values.number("heartbeatMillis");
        int timeout = values.number("heartbeatTimeoutMillis", 4 * heartbeat);
        if (timeout < 2 * heartbeat) {
            throw InvalidConfig.of(
                    "heartbeatTimeoutMillis",
                    "" + timeout,
                    "it must be at least twice heartbeatMillis=" + heartbeat);
        }
        if (!standalone) {
            checkSessionTimeouts(min, max, timeout);
        }
        return new Config.Timing(
                tick,
                values.number("initLimit"),
                values.number("syncLimit"),
                min,
                max,
                heartbeat,
                timeout);
    }

    /// Rejects session timeouts that cannot work. Those that work for some clients, or are only
    /// derived from `tickTime`, cause a warning.
    private void checkSessionTimeouts(int min, int max, int heartbeatTimeout) throws InvalidConfig {
        int shortest = Config.Timing.MIN_LEASED_SESSION_MILLIS;
        if (max < shortest && max == values.number("maxSessionTimeout")) {
            throw InvalidConfig.of(
                    "maxSessionTimeout",
                    "" + max,
                    "members cannot renew such short sessions in time; with server.* it must be at"
                            + " least "
                            + shortest);
        }
        boolean setsHeartbeats =
                values.has("heartbeatMillis") || values.has("heartbeatTimeoutMillis");
        if (min < shortest) {
            values.warn(
                    "minSessionTimeout is "
                            + min
                            + " ms, but members cannot renew sessions shorter than "
                            + shortest
                            + " ms in time");
        } else if (setsHeartbeats && heartbeatTimeout > min * 2L / 3) {
            values.warn(
                    "the heartbeat timeout of "
                            + heartbeatTimeout
                            + " ms exceeds two thirds of minSessionTimeout="
                            + min
                            + ": clients with short sessions are disconnected before a frozen"
                            + " leader is replaced");
        }
    }

    private Config.Znodes znodes(int myid) throws InvalidConfig {
        boolean extended = values.isOn("extendedTypesEnabled");
        if (extended && myid > MAX_MYID_WITH_TTL) {
            throw new InvalidConfig(
                    "myid="
                            + myid
                            + " is invalid: with extendedTypesEnabled=true it must be at most "
                            + MAX_MYID_WITH_TTL);
        }
        return new Config.Znodes(
                extended,
                values.isOn("enforceQuota"),
                values.isOn("tenantsOnly"),
                values.isOn("quotaOvercommit"),
                new ContainerReaperOptions(
                        values.number("znode.container.checkIntervalMs"),
                        values.number("znode.container.maxPerMinute"),
                        values.number("znode.container.maxNeverUsedIntervalMs")));
    }

    private Config.Storage storage() throws InvalidConfig {
        return new Config.Storage(
                values.number("disk.lowWaterMegabytes"),
                values.decimal("snapshotSizeFactor"),
                tail(),
                new HistoryLimits(
                        (long) values.number("history.megabytes") << 20,
                        TimeUnit.HOURS.toMillis(values.number("history.hours"))),
                TimeUnit.HOURS.toMillis(values.number("scrub.intervalHours")),
                values.isOn("dataLogDir.trust.empty"),
                values.number("fsync.warningthresholdms"));
    }

    private StoreOptions.LogRetention tail() throws InvalidConfig {
        return new StoreOptions.LogRetention(
                values.number("log.retainSegments"),
                (long) values.number("log.retainMegabytes") << 20,
                TimeUnit.HOURS.toMillis(values.number("log.retainHours")));
    }

    static Config.Admin admin(ConfigValues values) throws InvalidConfig {
        String url = values.textOrDefault("admin.commandURL");
        if (!url.startsWith("/")) {
            throw InvalidConfig.of("admin.commandURL", url, "it must start with /");
        }
        return new Config.Admin(
                values.isOn("admin.enableServer"),
                new Endpoint(
                        values.textOrDefault("admin.serverAddress"),
                        values.number("admin.serverPort")),
                url,
                values.number("admin.idleTimeout"),
                values.isOn("admin.snapshot.enabled"),
                // ZooKeeper's default is 300000, which it treats as microseconds.
                values.number("admin.rateLimiterIntervalInMS"),
                Stream.of("serverPort", "serverAddress", "tokenFile", "operatorKeys")
                        .anyMatch(key -> values.has("admin." + key)),
                values.isOn("admin.console"),
                new Config.Access(
                        values.path("admin.tokenFile"),
                        values.path("admin.operatorKeys"),
                        openCommands(values),
                        hostNames(values),
                        values.isOn("admin.tokenMayWrite"),
                        AuthConfig.trustedIdentities(values)));
    }

    private static Set<String> hostNames(ConfigValues values) throws InvalidConfig {
        var names = new TreeSet<String>();
        for (String word : values.text("admin.hostNames", "").split(",", -1)) {
            String name = word.strip().toLowerCase(Locale.ROOT);
            if (name.matches("\\*|(\\*\\.)?[a-z0-9_.-]+")) {
                names.add(name);
            } else if (!name.isEmpty()) {
                throw InvalidConfig.of(
                        "admin.hostNames",
                        name,
                        "expected a host name without a port, *.DOMAIN or *");
            }
        }
        return Set.copyOf(names);
    }

    private static Set<String> openCommands(ConfigValues values) throws InvalidConfig {
        var open = new TreeSet<String>();
        for (String word : values.text("admin.openCommands", "").split(",", -1)) {
            String name = word.strip();
            if (!name.isEmpty()
                    && !name.equals("*")
                    && !Config.Admin.SENSITIVE_COMMANDS.contains(name)) {
                throw InvalidConfig.of(
                        "admin.openCommands",
                        name,
                        "it must be * or some of "
                                + String.join(",", Config.Admin.SENSITIVE_COMMANDS));
            }
            if (!name.isEmpty()) {
                open.add(name);
            }
        }
        return Set.copyOf(open);
    }

    /// Reads the metrics port. It exists if the file sets it, or names ZooKeeper's Prometheus
    /// provider.
    private Config.@Nullable Metrics metrics() throws InvalidConfig {
        String provider = values.text("metricsProvider.className");
        if (provider != null && !provider.equals(PROMETHEUS) && !NO_METRICS.contains(provider)) {
            throw InvalidConfig.of(
                    "metricsProvider.className", provider, "it must be " + PROMETHEUS);
        }
        boolean exportJvm = values.isOn("metricsProvider.exportJvmInfo");
        int port = values.number("metricsProvider.httpPort");
        if (!PROMETHEUS.equals(provider) && !values.has("metricsProvider.httpPort")) {
            return null;
        }
        return new Config.Metrics(
                new Endpoint(values.textOrDefault("metricsProvider.httpHost"), port),
                exportJvm,
                values.has("metricsProvider.httpPort"));
    }

    private Config.@Nullable Pauses pauses() throws InvalidConfig {
        var pauses =
                new Config.Pauses(
                        values.number("jvm.pause.sleep.time.ms"),
                        values.number("jvm.pause.info-threshold.ms"),
                        values.number("jvm.pause.warn-threshold.ms"));
        return values.isOn("jvm.pause.monitor") ? pauses : null;
    }
}
