package dev.ensemble.server.config;

import static dev.ensemble.server.config.ConfigKey.Trait.LIVE;
import static dev.ensemble.server.config.ConfigKey.Trait.OURS;
import static dev.ensemble.server.config.ConfigKey.Trait.PROTECTS;
import static dev.ensemble.server.config.ConfigKey.key;
import static dev.ensemble.server.config.ConfigKey.withoutDefault;

import dev.ensemble.server.member.ContainerReaperOptions;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/// The declarations of all keys that the server uses. The parser, the list of reloadable keys, the
/// hints for misspelt names, `ensemble serve --keys`, the tables in `docs/configuration.md` and the
/// operator's list of valid values follow from them; `ConfigKeysTest` compares the last two. A new
/// key needs a declaration here, and code that reads it.
///
/// [ConfigKeys] finds a declaration by its name, and has the keys without effect.
final class DeclaredKeys {
    private static final int MAX = Integer.MAX_VALUE;
    private static final ValidValues FLAG = new ValidValues.OneOf(List.of("true", "false"));
    private static final ValidValues SHARE = new ValidValues.Decimal(true);
    private static final ValidValues DECIMAL = new ValidValues.Decimal(false);
    private static final ValidValues TEXT = new ValidValues.Text("");

    // Meaning of keys that `docs/security.md` explains.
    private static final String TLS_FOR_CLIENTS =
            "[TLS for clients](docs/security.md#tls-for-clients)";
    private static final String TLS_BETWEEN_MEMBERS =
            "[TLS between members](docs/security.md#tls-between-members)";
    private static final String ADMIN_HTTPS =
            "[HTTPS for the admin port](docs/security.md#https-for-the-admin-port)";
    private static final String CLIENT_IDENTITY =
            "[who a client is](docs/security.md#identity-of-a-client)";
    private static final String SUPERUSER = "[superuser](docs/security.md#superuser)";

    /// Keys that the documentation has in one table.
    ///
    /// @param heading of the table
    record Section(String heading, List<ConfigKey> keys) {}

    /// All sections in the order of the documentation.
    static final List<Section> SECTIONS =
            List.of(
                    new Section("Data and disk", disk()),
                    new Section("Clients and sessions", clients()),
                    new Section("Requests and znodes", requests()),
                    new Section("Overload", overload()),
                    new Section("Membership", membership()),
                    new Section("Admin port, metrics and logs", monitoring()),
                    new Section("TLS and authentication", security()));

    /// The keys of TLS without their prefix, which is `ssl.` for clients and `ssl.quorum.` for
    /// members and the admin port. `docs/security.md` has their meaning.
    static final List<ConfigKey> TLS =
            List.of(
                    withoutDefault("keyStore.location", "none", TEXT),
                    withoutDefault("keyStore.password", "none", TEXT),
                    withoutDefault("keyStore.passwordPath", "none", TEXT),
                    withoutDefault("keyStore.type", "none", TEXT),
                    withoutDefault("trustStore.location", "none", TEXT),
                    withoutDefault("trustStore.password", "none", TEXT),
                    withoutDefault("trustStore.passwordPath", "none", TEXT),
                    withoutDefault("trustStore.type", "none", TEXT),
                    withoutDefault("protocol", "none", TEXT),
                    withoutDefault("enabledProtocols", "none", TEXT, PROTECTS),
                    withoutDefault("ciphersuites", "none", TEXT, PROTECTS),
                    flag("hostnameVerification", true, PROTECTS),
                    withoutDefault("clientHostnameVerification", "none", FLAG, PROTECTS),
                    withoutDefault("allowReverseDnsLookup", "none", TEXT),
                    flag("crl", false, PROTECTS),
                    flag("ocsp", false, PROTECTS),
                    key(
                            "clientAuth",
                            "need",
                            new ValidValues.OneOf(List.of("need", "want", "none")),
                            PROTECTS),
                    withoutDefault("context.supplier.class", "none", TEXT),
                    number("handshakeDetectionTimeoutMillis", "ms", 1, 600_000, 5000),
                    key("authProvider", "x509", TEXT),
                    key("sslProvider", "JDK", TEXT));

    private DeclaredKeys() {}

    private static List<ConfigKey> disk() {
        return List.of(
                withoutDefault("dataDir", "required", TEXT)
                        .alsoWrittenAs("snapdir")
                        .means(
                                "folder of `myid` and of `data/`, which holds log and state. A"
                                    + " folder with ZooKeeper's data (`version-2`) and none of ours"
                                    + " stops the start: see [migration](docs/migrate.md)"),
                withoutDefault("dataLogDir", "`dataDir`", TEXT)
                        .alsoWrittenAs("logdir")
                        .means(
                                "a second volume for the log and all that the member has promised;"
                                        + " the state stays in `dataDir`. To move there, see"
                                        + " [below](#move-the-log-to-its-own-volume)"),
                flag("dataLogDir.trust.empty", false, OURS)
                        .means(
                                "`true`: an empty `dataLogDir` beside a stored state means that the"
                                    + " log is lost, and the member copies everything from the"
                                    + " others. `false`: the start is refused, since a volume may"
                                    + " not be mounted"),
                number("log.retainSegments", "", 0, 1_000_000, 1, LIVE, OURS)
                        .means(
                                "full log segments (64 MiB each) that stay although the stored"
                                        + " state covers them, so that returning members need no"
                                        + " snapshot"),
                number("log.retainMegabytes", "MiB", 0, MAX, 0, LIVE, OURS)
                        .means("the same, by size"),
                number("log.retainHours", "hours", 0, 1_000_000, 0, LIVE, OURS)
                        .means("the same, by age"),
                key("snapshotSizeFactor", "0.33", DECIMAL, LIVE)
                        .means(
                                "a learner gets the log from the leader's disk if what it lacks is"
                                        + " at most this share of the state, or 32 MiB; otherwise a"
                                        + " snapshot. 0: always a snapshot"),
                number("disk.lowWaterMegabytes", "MiB", -1, MAX, -1, LIVE, OURS)
                        .means(
                                "free space below which the [disk counts as"
                                    + " full](docs/troubleshooting.md#a-disk-is-full). -1: 256, or"
                                    + " an eighth of the volume if that is less"),
                number("fsync.warningthresholdms", "ms", 0, MAX, 1000, LIVE)
                        .means("slower syncs are logged"));
    }

    private static List<ConfigKey> clients() {
        return List.of(
                withoutDefault("clientPort", "none", new ValidValues.Whole(0, 65_535, ""))
                        .means(
                                "port for clients without TLS. 0: any free port. A `reconfig` that"
                                        + " gives the member another client address moves it"),
                key("clientPortAddress", "0.0.0.0", TEXT)
                        .means("address on which that port listens"),
                number("clientPortListenBacklog", "", -1, MAX, -1)
                        .means(
                                "connections that may wait to be accepted; -1: as many as the"
                                        + " system allows"),
                number("maxClientCnxns", "", 0, MAX, 60, LIVE)
                        .alsoWrittenAs("maxclientconnections")
                        .means(
                                "connections of one address; 0: no limit. A lower value closes"
                                        + " nobody"),
                number("maxCnxns", "", 0, MAX, 0, LIVE)
                        .means("connections of all addresses; 0: no limit"),
                number("nio.sessionlessCnxnTimeout", "ms", 1, MAX, 10_000, LIVE)
                        .means("time after which a connection without a session is closed"),
                number("minSessionTimeout", "ms", -1, MAX, -1, LIVE)
                        .means(
                                "shortest session timeout; -1: two ticks. A change counts for"
                                        + " sessions that begin or reconnect"),
                number("maxSessionTimeout", "ms", -1, MAX, -1, LIVE)
                        .means(
                                "longest session timeout; -1: twenty ticks. 0 is invalid, and with"
                                        + " `server.N` anything below 200"),
                flag("localSessionsEnabled", false)
                        .means(
                                "new sessions are known to their member alone:"
                                        + " [local sessions](docs/clients.md#local-sessions)"),
                flag("localSessionsUpgradingEnabled", false)
                        .means("the first ephemeral makes a local session a global one"),
                flag("readonlymode.enabled", false)
                        .means(
                                "a member without a leader serves [read-only"
                                        + " clients](docs/clients.md#read-only-clients)"),
                flag("DigestAuthenticationProvider.enabled", true)
                        .means(
                                "the authentication scheme"
                                        + " [`digest`](docs/security.md#identity-of-a-client)"),
                flag("linearizableReads", false, OURS)
                        .means(
                                "[linearizable reads](docs/clients.md#linearizable-reads) for all"
                                        + " clients of this member"));
    }

    private static List<ConfigKey> requests() {
        return List.of(
                number("jute.maxbuffer", "bytes", 1024, 1_073_741_824, 1_048_575)
                        .means(
                                "largest request. May differ between members and change in a"
                                        + " rolling restart. A transaction may have 4 times as much"
                                        + " plus 64 kB, at most 256 MiB; a larger one is answered"
                                        + " MARSHALLINGERROR"),
                flag("extendedTypesEnabled", false)
                        .means(
                                "allows znodes with a TTL; otherwise such requests are"
                                        + " UNIMPLEMENTED"),
                flag("enforceQuota", false, PROTECTS).means("hard quotas refuse writes"),
                flag("tenantsOnly", false, OURS, PROTECTS)
                        .means(
                                "only the superuser may write outside the znodes of"
                                        + " [tenants](docs/multi-tenancy.md)"),
                number(
                                "znode.container.checkIntervalMs",
                                "ms",
                                1,
                                MAX,
                                ContainerReaperOptions.DEFAULT.checkIntervalMillis())
                        .means("how often empty containers and expired TTL nodes are removed"),
                number(
                                "znode.container.maxPerMinute",
                                "",
                                1,
                                MAX,
                                ContainerReaperOptions.DEFAULT.maxPerMinute())
                        .means("how many of them are removed in a minute at most"),
                number("znode.container.maxNeverUsedIntervalMs", "ms", 0, MAX, 0)
                        .means("containers that never had a child go after this time; 0: never"));
    }

    private static List<ConfigKey> overload() {
        return List.of(
                flag("fairShares", true, LIVE, OURS)
                        .means(
                                "a client that sends without limit [delays itself, not the"
                                        + " others](docs/fair-shares.md)"),
                number("limits.requestsPerSecond", "", 0, MAX, 0, LIVE, OURS)
                        .means(
                                "[limit](docs/fair-shares.md#limits) for each certificate, SASL"
                                        + " name or address that is not a tenant, on each member."
                                        + " Further requests are delayed; 0: no limit"),
                number("limits.bytesPerSecond", "", 0, MAX, 0, LIVE, OURS)
                        .means("the same for bytes of requests and replies"),
                number("limits.watches", "", 0, MAX, 0, LIVE, OURS)
                        .means("the same for watched paths; beyond it, 10 are added per second"),
                number("limits.connections", "", 0, MAX, 0, LIVE, OURS)
                        .means("the same for connections; further ones are served slowly"),
                number("globalOutstandingLimit", "", 1, MAX, 1000, LIVE)
                        .means(
                                "requests without an answer on one I/O thread (there is one for"
                                    + " each core); beyond it, connections with such a request are"
                                    + " not read. If an unloaded write takes more than 10 ms, the"
                                    + " limit grows in proportion"),
                number("request_throttle_max_requests", "", 0, MAX, 0, LIVE)
                        .means("lowers that limit; 0: does not"),
                number("throttled_op_wait_time", "ms", 0, MAX, 0, LIVE)
                        .means(
                                "requests that waited longer while the member did not serve are"
                                        + " answered THROTTLEDOP; 0: no limit"),
                number("largeRequestThreshold", "bytes", -1, MAX, -1)
                        .means("size from which a request is large; -1: none is"),
                number("largeRequestMaxBytes", "bytes", 1, MAX, 104_857_600, LIVE)
                        .means(
                                "size of all large requests together, from arrival to answer; a"
                                        + " connection that exceeds it is closed"),
                number("connection_throttle_tokens", "", 0, MAX, 0, LIVE)
                        .means("tokens for connecting; each connection takes one; 0: no limit"),
                number("connection_throttle_fill_time", "ms", 1, MAX, 1, LIVE)
                        .means("time between two refills"),
                number("connection_throttle_fill_count", "", 1, MAX, 1, LIVE)
                        .means("tokens of each refill"),
                number("connection_throttle_freeze_time", "ms", -1, MAX, -1, LIVE)
                        .means(
                                "time between two changes of the probability to refuse a"
                                        + " connection; -1: it stays 0"),
                key("connection_throttle_drop_increase", "0.02", SHARE, LIVE)
                        .means("its growth when tokens run out"),
                key("connection_throttle_drop_decrease", "0.002", SHARE, LIVE)
                        .means("its fall when tokens return"),
                key("connection_throttle_decrease_ratio", "0", SHARE, LIVE)
                        .means("how far it falls with the tokens that are left"),
                flag("connection_throttle_weight_enabled", false, LIVE)
                        .means("sessions take tokens by weight"),
                number("connection_throttle_global_session_weight", "", 1, MAX, 3, LIVE)
                        .means("weight of a new session"),
                number("connection_throttle_local_session_weight", "", 1, MAX, 1, LIVE)
                        .means("weight of a new local session"),
                number("connection_throttle_renew_session_weight", "", 1, MAX, 2, LIVE)
                        .means("weight of a session that reconnects"));
    }

    private static List<ConfigKey> membership() {
        return List.of(
                withoutDefault("server.N", "none", TEXT)
                        .means(
                                "`server.1=host:2888:3888[:participant|observer][;[host:]port]`; N"
                                    + " from 1 to 254. Members talk on the first port. On the"
                                    + " second they only hold a connection that shows at once when"
                                    + " a member is killed; if that port is taken, another one is"
                                    + " used. `0.0.0.0` in a member's own line: it listens on all"
                                    + " addresses, and a warning says which address counts for the"
                                    + " others. A member without a plaintext client port in its"
                                    + " file never opens one"),
                withoutDefault("group.N", "none", TEXT)
                        .means(
                                "voters of a group, for [hierarchical"
                                        + " quorums](#hierarchical-quorums)"),
                withoutDefault("weight.N", "1", TEXT).means("weight of a voter in its group"),
                number("initLimit", "ticks", 1, 1_000_000, 10)
                        .withDocumentedDefault("required with `server.N`")
                        .means("time that a member may take to connect and synchronise"),
                number("syncLimit", "ticks", 1, 1_000_000, 5)
                        .withDocumentedDefault("required with `server.N`")
                        .means(
                                "longest time for which a member may be silent, or behind the"
                                        + " others"),
                number("tickTime", "ms", 1, 86_400_000, 3000)
                        .means("length of a tick, in which other limits are counted"),
                number("heartbeatMillis", "ms", 50, 60_000, 100, OURS)
                        .means(
                                "how often leader and learners hear each other. With short sessions"
                                        + " the leader pings more often, 16 times in"
                                        + " `minSessionTimeout`"),
                withoutDefault(
                                "heartbeatTimeoutMillis",
                                "4 heartbeats",
                                new ValidValues.Whole(100, 600_000, "ms"),
                                OURS)
                        .means(
                                "silence after which a leader or a learner is dropped, at least two"
                                    + " heartbeats. On long links and on hosts short of CPU members"
                                    + " wait longer by themselves, up to `syncLimit` and two thirds"
                                    + " of `minSessionTimeout`"),
                flag("failoverWarmup", true, OURS)
                        .means(
                                "after each start the member runs failovers in memory, so that a"
                                        + " real one is fast. It takes about a second of processor"
                                        + " time; `false` saves that where members live for"
                                        + " seconds, as in tests of applications"),
                withoutDefault("ensembleId", "none", TEXT, OURS)
                        .means(
                                "name of the ensemble: up to 253 letters, digits, dots, hyphens and"
                                    + " underscores. Members with another one are refused; needed"
                                    + " for [quorum-loss"
                                    + " recovery](docs/backup.md#go-on-when-a-majority-is-lost-for-good)"),
                key(
                                "bootstrap",
                                "unanimous",
                                new ValidValues.OneOf(
                                        Arrays.stream(Config.Bootstrap.values())
                                                .map(mode -> mode.name().toLowerCase(Locale.ROOT))
                                                .toList()),
                                OURS)
                        .means("[when a new ensemble forms](#when-a-new-ensemble-forms)"),
                flag("reconfigEnabled", false).means("clients may change the membership"),
                flag("standaloneEnabled", true)
                        .means(
                                "`true`: a file with one `server.N` line runs a server alone,"
                                    + " without a port for members, where `reconfig` is"
                                    + " UNIMPLEMENTED; and `reconfig` must leave two voters."
                                    + " `false`: an ensemble of one that can grow, and may shrink"
                                    + " to one"),
                withoutDefault("dynamicConfigFile", "none", TEXT)
                        .means(
                                "file that is read for `server.N`, `group.N` and `weight.N` at the"
                                        + " start"),
                withoutDefault("version", "none", TEXT).means("of a dynamic file; accepted"),
                key(
                                "peerType",
                                "participant",
                                new ValidValues.OneOf(List.of("participant", "observer")))
                        .means("the line `server.N` decides; a contradiction is a warning"),
                key("electionAlg", "3", TEXT)
                        .withDocumentedDefault("3")
                        .means("no other value is valid"),
                flag("quorumListenOnAllIPs", false)
                        .means("the port for members listens on all addresses"),
                flag("multiAddress.enabled", false)
                        .means(
                                "allows several addresses: `server.1=a:2888:3888|b:2888:3888`."
                                    + " Others try each until one answers. With TLS, certificates"
                                    + " name the first"));
    }

    private static List<ConfigKey> monitoring() {
        return List.of(
                key(
                                "4lw.commands.whitelist",
                                "srvr",
                                new ValidValues.Text("names of commands"),
                                LIVE)
                        .means(
                                "[four-letter words](docs/monitoring.md#four-letter-words) that are"
                                        + " answered; `*`: all"),
                flag("admin.enableServer", true).means("opens the admin port"),
                key("admin.serverAddress", "0.0.0.0", TEXT).means("address on which it listens"),
                number("admin.serverPort", "", 0, 65_535, 8080)
                        .alsoWrittenAs("adminport", "admin.port", "adminserverport")
                        .means(
                                "if the default port is taken, the server starts without it and"
                                    + " warns. If this key, `admin.serverAddress`,"
                                    + " `admin.tokenFile` or `admin.operatorKeys` is set, the port"
                                    + " is required"),
                key("admin.commandURL", "/commands", TEXT)
                        .means("path of ZooKeeper's commands; it begins with `/`"),
                number("admin.idleTimeout", "ms", 0, MAX, 30_000)
                        .means("time after which an idle connection is closed"),
                withoutDefault("admin.openCommands", "none", TEXT, OURS)
                        .means(
                                "[commands](docs/monitoring.md#permissions-by-request) that"
                                        + " strangers may use, or `*`"),
                withoutDefault("admin.operatorKeys", "none", TEXT, OURS)
                        .means(
                                "file with the keys of those [who may change"
                                        + " something](docs/http-api.md#tokens)"),
                withoutDefault("admin.tokenFile", "none", TEXT, OURS)
                        .means(
                                "file to which the member writes the"
                                    + " [token](docs/http-api.md#tokens) for callers on its host"),
                withoutDefault("admin.trustedIdentities", "none", TEXT, OURS, LIVE)
                        .means(
                                "identities that may [see clients and download all"
                                        + " data](docs/monitoring.md#permissions-by-request) from"
                                        + " other hosts, separated by `;`: `digest:USER:HASH`,"
                                        + " `x509:SUBJECT` or `ip:RANGE`"),
                flag("admin.tokenMayWrite", false, OURS, LIVE)
                        .means(
                                "lets the admin token and operators [change"
                                    + " znodes](docs/console.md#who-may-see-and-change-what) and"
                                    + " issue write permits"),
                flag("admin.console", true, OURS, LIVE)
                        .means("serves the [web console](docs/console.md)"),
                withoutDefault("admin.hostNames", "none", TEXT, OURS, LIVE)
                        .means(
                                "further [names of this port](docs/console.md#host-names),"
                                    + " separated by commas; `*.example.com` and `*` are allowed"),
                flag("admin.snapshot.enabled", true, LIVE).means("the command `snapshot`"),
                number("admin.rateLimiterIntervalInMS", "ms", 0, MAX, 300, LIVE)
                        .means("least time between two snapshots"),
                withoutDefault("metricsProvider.className", "none", TEXT)
                        .means(
                                "ZooKeeper's Prometheus provider opens the metrics port; other"
                                        + " classes are refused"),
                number("metricsProvider.httpPort", "", 0, 65_535, 7000)
                        .means("setting it opens the metrics port, also without the class"),
                key("metricsProvider.httpHost", "0.0.0.0", TEXT)
                        .means("address on which it listens"),
                flag("metricsProvider.exportJvmInfo", true).means("metrics of the JVM too"),
                flag("audit.enable", false, PROTECTS)
                        .means("[audit log](docs/monitoring.md#audit-log)"),
                flag("jvm.pause.monitor", false).means("measures pauses of the process"),
                number("jvm.pause.sleep.time.ms", "ms", 1, MAX, 500)
                        .means("time between two measurements"),
                number("jvm.pause.info-threshold.ms", "ms", 0, MAX, 1000)
                        .means("longer pauses are logged"),
                number("jvm.pause.warn-threshold.ms", "ms", 0, MAX, 10_000)
                        .means("longer pauses are a warning in the log"));
    }

    private static List<ConfigKey> security() {
        return List.of(
                withoutDefault(
                                "secureClientPort",
                                "none",
                                new ValidValues.Whole(0, 65_535, ""),
                                PROTECTS)
                        .alsoWrittenAs("secureport")
                        .means(TLS_FOR_CLIENTS),
                key("secureClientPortAddress", "0.0.0.0", TEXT).means(TLS_FOR_CLIENTS),
                flag("secureClientPortOnly", false, PROTECTS).means(TLS_FOR_CLIENTS),
                flag("client.portUnification", false).means(TLS_FOR_CLIENTS),
                flag("client.certReload", false).means(TLS_FOR_CLIENTS),
                number("netty.server.outstandingHandshake.limit", "", -1, MAX, -1)
                        .means(TLS_FOR_CLIENTS),
                withoutDefault("ssl.*", "", TEXT).means(TLS_FOR_CLIENTS),
                flag("sslQuorum", false, PROTECTS).means(TLS_BETWEEN_MEMBERS),
                flag("portUnification", false).means(TLS_BETWEEN_MEMBERS),
                flag("sslQuorumReloadCertFiles", false).means(TLS_BETWEEN_MEMBERS),
                withoutDefault("ssl.quorum.*", "", TEXT).means(TLS_BETWEEN_MEMBERS),
                flag("admin.portUnification", false).means(ADMIN_HTTPS),
                flag("admin.forceHttps", false, PROTECTS).means(ADMIN_HTTPS),
                flag("admin.needClientAuth", false, PROTECTS).means(ADMIN_HTTPS),
                key("skipACL", "no", new ValidValues.OneOf(List.of("yes", "no")))
                        .means(CLIENT_IDENTITY),
                key("DigestAuthenticationProvider.digestAlg", "SHA1", TEXT).means(CLIENT_IDENTITY),
                withoutDefault("X509AuthenticationProvider.clientCertIdType", "none", TEXT)
                        .means(CLIENT_IDENTITY),
                withoutDefault(
                                "X509AuthenticationProvider.clientCertIdSanMatchType",
                                "required with `SAN`",
                                new ValidValues.Whole(0, 8, ""))
                        .means(CLIENT_IDENTITY),
                key("X509AuthenticationProvider.clientCertIdSanMatchRegex", ".*", TEXT)
                        .means(CLIENT_IDENTITY),
                key("X509AuthenticationProvider.clientCertIdSanExtractRegex", ".*", TEXT)
                        .means(CLIENT_IDENTITY),
                number(
                                "X509AuthenticationProvider.clientCertIdSanExtractMatcherGroupIndex",
                                "",
                                0,
                                99,
                                0)
                        .means(CLIENT_IDENTITY),
                withoutDefault("authProvider.N", "none", TEXT).means(CLIENT_IDENTITY),
                withoutDefault("ensembleAuthName", "none", TEXT, PROTECTS).means(CLIENT_IDENTITY),
                flag("enforce.auth.enabled", false, PROTECTS).means(CLIENT_IDENTITY),
                withoutDefault("enforce.auth.schemes", "none", TEXT, PROTECTS)
                        .means(CLIENT_IDENTITY),
                flag("sessionRequireClientSASLAuth", false, PROTECTS).means(CLIENT_IDENTITY),
                withoutDefault(
                                "java.security.auth.login.config",
                                "the Java property of that name",
                                TEXT)
                        .means(CLIENT_IDENTITY),
                key("sasl.serverconfig", "Server", TEXT).means(CLIENT_IDENTITY),
                flag("allowSaslFailedClients", false).means(CLIENT_IDENTITY),
                withoutDefault("letAnySaslUserDoX", "none", TEXT).means(CLIENT_IDENTITY),
                withoutDefault("fips-mode", "none", FLAG).means(CLIENT_IDENTITY),
                withoutDefault("DigestAuthenticationProvider.superDigest", "none", TEXT)
                        .means(SUPERUSER),
                withoutDefault("DigestAuthenticationProvider.superDigestFile", "none", TEXT)
                        .means(SUPERUSER),
                withoutDefault("DigestAuthenticationProvider.superPasswordFile", "none", TEXT)
                        .means(SUPERUSER),
                withoutDefault("X509AuthenticationProvider.superUser", "none", TEXT)
                        .means(SUPERUSER),
                withoutDefault("superUser", "none", TEXT).means(SUPERUSER),
                withoutDefault("superUser.N", "none", TEXT).means(SUPERUSER),
                withoutDefault("SASLAuthenticationProvider.superPassword", "none", TEXT)
                        .means(SUPERUSER));
    }

    private static ConfigKey number(
            String name,
            String unit,
            int least,
            int most,
            int byDefault,
            ConfigKey.Trait... traits) {
        return key(name, "" + byDefault, new ValidValues.Whole(least, most, unit), traits);
    }

    private static ConfigKey flag(String name, boolean byDefault, ConfigKey.Trait... traits) {
        return key(name, "" + byDefault, FLAG, traits);
    }
}
