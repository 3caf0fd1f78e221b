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

/// The declarations of all keys that the server uses. They are the source for the parser, the list
/// of reloadable keys, the hints for misspelled names, `ensemble serve --keys`, the tables in
/// `docs/configuration.md` and the operator's list of valid values; `ConfigKeysTest` checks the
/// last two. A new key needs a declaration here, and code that reads it.
///
/// [ConfigKeys] finds a declaration by name, and lists the keys without effect.
final class DeclaredKeys {
    private static final int MAX = Integer.MAX_VALUE;
    private static final ValidValues FLAG = new ValidValues.OneOf(List.of("true", "false"));
    private static final ValidValues SHARE = new ValidValues.Decimal(true);
    private static final ValidValues DECIMAL = new ValidValues.Decimal(false);
    private static final ValidValues TEXT = new ValidValues.Text("");

    /// The keys of one table in the documentation.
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

    /// The TLS keys without their prefix, which is `ssl.` for clients and `ssl.quorum.` for members
    /// and the admin port. `docs/tls.md` describes them.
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
                                "directory for `myid` and for `data/`, which holds the log"
                                        + " and the checkpoint. Startup fails if it contains only"
                                        + " ZooKeeper's data (`version-2`): see"
                                        + " [migration](docs/migrate.md)"),
                withoutDefault("dataLogDir", "`dataDir`", TEXT)
                        .alsoWrittenAs("logdir")
                        .means(
                                "separate volume for the log and the member's epochs; the"
                                        + " checkpoint stays in `dataDir`. To switch, see"
                                        + " [below](#move-the-log-to-its-own-volume)"),
                flag("dataLogDir.trust.empty", false, OURS)
                        .means(
                                "what an empty `dataLogDir` means when a checkpoint exists. `true`:"
                                    + " the log is lost, and the member copies all data from the"
                                    + " others. `false`: startup fails, because a volume may not be"
                                    + " mounted"),
                number("log.retainSegments", "", 0, 1_000_000, 1, LIVE, OURS)
                        .means(
                                "number of full log segments (64 MiB each) to keep although the"
                                    + " checkpoint covers them, so that returning members need no"
                                    + " snapshot"),
                number("log.retainMegabytes", "MiB", 0, MAX, 0, LIVE, OURS)
                        .means("log to keep in the same way, by size"),
                number("log.retainHours", "hours", 0, 1_000_000, 0, LIVE, OURS)
                        .means("log to keep in the same way, by age"),
                number("history.megabytes", "MiB", -1, MAX, -1, LIVE, OURS)
                        .means(
                                "disk space for [history and undo](docs/history.md). -1: an eighth"
                                        + " of the volume, at most 1024 (32 on a tmpfs). 0: no"
                                        + " history"),
                number("history.hours", "hours", 0, 1_000_000, 72, LIVE, OURS)
                        .means("how long old values stay readable in history"),
                number("scrub.intervalHours", "hours", 0, 1_000_000, 6, LIVE, OURS)
                        .means(
                                "time between [scrubbing](docs/monitoring.md#scrubbing) passes,"
                                        + " which verify and repair the stored files. 0: only on"
                                        + " request"),
                key("snapshotSizeFactor", "0.33", DECIMAL, LIVE)
                        .means(
                                "a lagging member is sent the log if the missing part is at"
                                        + " most this fraction of the checkpoint's size, or 32 MiB;"
                                        + " otherwise it gets a snapshot. 0: always a snapshot"),
                number("disk.lowWaterMegabytes", "MiB", -1, MAX, -1, LIVE, OURS)
                        .means(
                                "free space below which the [disk counts as"
                                    + " full](docs/troubleshooting.md#a-disk-is-full). -1: 256, or"
                                    + " an eighth of the volume if that is less"),
                number("fsync.warningthresholdms", "ms", 0, MAX, 1000, LIVE)
                        .means("log syncs that take longer are logged as a warning"));
    }

    private static List<ConfigKey> clients() {
        return List.of(
                withoutDefault("clientPort", "none", new ValidValues.IntRange(0, 65_535, ""))
                        .means(
                                "port for plaintext clients. 0: any free port. A `reconfig`"
                                        + " that gives the member another client address moves it"),
                key("clientPortAddress", "0.0.0.0", TEXT).means("listen address of `clientPort`"),
                number("clientPortListenBacklog", "", -1, MAX, -1)
                        .means("accept backlog of the client port; -1: the system's maximum"),
                number("maxClientCnxns", "", 0, MAX, 60, LIVE)
                        .alsoWrittenAs("maxclientconnections")
                        .means(
                                "maximum connections from one address; 0: no limit. Lowering"
                                        + " it closes no connection"),
                number("maxCnxns", "", 0, MAX, 0, LIVE)
                        .means("maximum connections from all addresses; 0: no limit"),
                number("nio.sessionlessCnxnTimeout", "ms", 1, MAX, 10_000, LIVE)
                        .means("time after which a connection without a session is closed"),
                number("minSessionTimeout", "ms", -1, MAX, -1, LIVE)
                        .means(
                                "shortest session timeout; -1: two ticks. A change applies to"
                                        + " new and reconnecting sessions"),
                number("maxSessionTimeout", "ms", -1, MAX, -1, LIVE)
                        .means(
                                "longest session timeout; -1: twenty ticks. 0 is invalid, and with"
                                        + " `server.N` anything below 200"),
                flag("localSessionsEnabled", false)
                        .means(
                                "new sessions are [local sessions](docs/clients.md#local-sessions),"
                                        + " known only to their member"),
                flag("localSessionsUpgradingEnabled", false)
                        .means(
                                "creating an ephemeral znode upgrades a local session to a global"
                                        + " one"),
                flag("readonlymode.enabled", false)
                        .means(
                                "a member without a leader serves [read-only"
                                        + " clients](docs/clients.md#read-only-clients)"),
                flag("DigestAuthenticationProvider.enabled", true)
                        .means(
                                "enables the authentication scheme"
                                        + " [`digest`](docs/security.md#client-authentication)"),
                flag("watches.resume", true, OURS)
                        .means(
                                "after a reconnect, persistent watches get the events that they"
                                        + " missed; false: they do not, as in ZooKeeper"),
                flag("linearizableReads", false, OURS)
                        .means(
                                "[linearizable reads](docs/clients.md#linearizable-reads) for all"
                                        + " clients of this member"));
    }

    private static List<ConfigKey> requests() {
        return List.of(
                number("jute.maxbuffer", "bytes", 1024, 1_073_741_824, 1_048_575)
                        .means(
                                "maximum request size. May differ between members and change in a"
                                    + " rolling restart. A transaction may be 4 times as large plus"
                                    + " 64 kB, at most 256 MiB; a larger one fails with"
                                    + " MARSHALLINGERROR"),
                flag("extendedTypesEnabled", false)
                        .means(
                                "allows znodes with a TTL; otherwise such requests are"
                                        + " UNIMPLEMENTED"),
                flag("enforceQuota", false, PROTECTS)
                        .means("writes that exceed a hard quota are rejected"),
                flag("tenantsOnly", false, OURS, PROTECTS)
                        .means(
                                "only the superuser may write outside the znodes of"
                                        + " [tenants](docs/multi-tenancy.md)"),
                flag("quotaOvercommit", true, OURS)
                        .means(
                                "the quotas of tenants may [add"
                                        + " up](docs/multi-tenancy.md#overcommitted-quotas) to more"
                                        + " than the tree holds"),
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
                        .means("maximum number of them removed per minute"),
                number("znode.container.maxNeverUsedIntervalMs", "ms", 0, MAX, 0)
                        .means(
                                "containers that never had a child are removed after this"
                                        + " time; 0: never"));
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
                        .means("lowers `globalOutstandingLimit`; 0: no effect"),
                number("throttled_op_wait_time", "ms", 0, MAX, 0, LIVE)
                        .means(
                                "requests that waited longer while the member was not serving"
                                        + " fail with THROTTLEDOP; 0: no limit"),
                number("largeRequestThreshold", "bytes", -1, MAX, -1)
                        .means("size from which a request counts as large; -1: disabled"),
                number("largeRequestMaxBytes", "bytes", 1, MAX, 104_857_600, LIVE)
                        .means(
                                "maximum total size of pending large requests; a connection"
                                        + " that exceeds it is closed"),
                number("connection_throttle_tokens", "", 0, MAX, 0, LIVE)
                        .means(
                                "size of the token bucket for new connections, each of which"
                                        + " takes one token; 0: no limit"),
                number("connection_throttle_fill_time", "ms", 1, MAX, 1, LIVE)
                        .means("interval between refills of that bucket"),
                number("connection_throttle_fill_count", "", 1, MAX, 1, LIVE)
                        .means("tokens added by each refill"),
                number("connection_throttle_freeze_time", "ms", -1, MAX, -1, LIVE)
                        .means(
                                "interval between changes of the probability of dropping a"
                                        + " new connection; -1: it stays 0"),
                key("connection_throttle_drop_increase", "0.02", SHARE, LIVE)
                        .means("increase of that probability when tokens run out"),
                key("connection_throttle_drop_decrease", "0.002", SHARE, LIVE)
                        .means("decrease of that probability when tokens return"),
                key("connection_throttle_decrease_ratio", "0", SHARE, LIVE)
                        .means("how much the decrease depends on the remaining tokens"),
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
                                "`server.1=host:2888:3888[:participant|observer][;[host:]port]`,"
                                        + " with N from 1 to 254: see [member"
                                        + " addresses](#member-addresses)"),
                withoutDefault("group.N", "none", TEXT)
                        .means(
                                "voters of a group, for [hierarchical"
                                        + " quorums](#hierarchical-quorums)"),
                withoutDefault("weight.N", "1", TEXT).means("weight of a voter in its group"),
                number("initLimit", "ticks", 1, 1_000_000, 10)
                        .withDocumentedDefault("required with `server.N`")
                        .means("time that a member may take to connect and synchronize"),
                number("syncLimit", "ticks", 1, 1_000_000, 5)
                        .withDocumentedDefault("required with `server.N`")
                        .means(
                                "longest time for which a member may be silent, or behind the"
                                        + " others"),
                number("tickTime", "ms", 1, 86_400_000, 3000)
                        .means("length of a tick, the unit of several other limits"),
                number("heartbeatMillis", "ms", 50, 60_000, 100, OURS)
                        .means(
                                "interval between heartbeats of the leader. With short sessions it"
                                    + " is shorter: a sixteenth of `minSessionTimeout`. While only"
                                    + " reads and pings arrive, it grows to 1 s at most"),
                withoutDefault(
                                "heartbeatTimeoutMillis",
                                "4 heartbeats",
                                new ValidValues.IntRange(100, 600_000, "ms"),
                                OURS)
                        .means(
                                "silence after which a leader or a follower is considered failed,"
                                    + " at least two heartbeats. On slow links and busy hosts it is"
                                    + " extended automatically, up to `syncLimit` and two thirds of"
                                    + " `minSessionTimeout`"),
                number("preferredLeader", "", 0, 254, 0, OURS, LIVE)
                        .means(
                                "myid of the [member that should"
                                    + " lead](docs/multi-zone.md#preferred-leader); 0 for none"),
                flag("failoverWarmup", true, OURS)
                        .means(
                                "at startup the member runs failovers in memory to warm up the JVM,"
                                    + " so that a real one is fast. This takes about a second of"
                                    + " CPU time; set `false` for short-lived members, as in"
                                    + " application tests"),
                withoutDefault("ensembleId", "none", TEXT, OURS)
                        .means(
                                "name of the ensemble: up to 253 letters, digits, dots, hyphens and"
                                    + " underscores. Members with a different name are rejected;"
                                    + " required for [quorum-loss recovery](docs/recovery.md)"),
                key(
                                "bootstrap",
                                "unanimous",
                                new ValidValues.OneOf(
                                        Arrays.stream(Config.Bootstrap.values())
                                                .map(mode -> mode.name().toLowerCase(Locale.ROOT))
                                                .toList()),
                                OURS)
                        .means("[when a new ensemble forms](#when-a-new-ensemble-forms)"),
                flag("reconfigEnabled", false)
                        .means("clients may change the membership with `reconfig`"),
                flag("standaloneEnabled", true)
                        .means(
                                "`true`: a file with one `server.N` line runs a standalone server,"
                                    + " where `reconfig` is UNIMPLEMENTED, and `reconfig` must"
                                    + " leave two voters. `false`: an ensemble of one can grow, and"
                                    + " an ensemble may shrink to one"),
                withoutDefault("dynamicConfigFile", "none", TEXT)
                        .means(
                                "file that is read for `server.N`, `group.N` and `weight.N` at"
                                        + " startup"),
                withoutDefault("version", "none", TEXT)
                        .means("version line of a dynamic configuration file; ignored"),
                key(
                                "peerType",
                                "participant",
                                new ValidValues.OneOf(List.of("participant", "observer")))
                        .means(
                                "the role in `server.N` takes precedence; a contradiction"
                                        + " causes a warning"),
                key("electionAlg", "3", TEXT)
                        .withDocumentedDefault("3")
                        .means("no other value is valid"),
                flag("quorumListenOnAllIPs", false).means("the peer port listens on all addresses"),
                flag("multiAddress.enabled", false)
                        .means(
                                "allows several addresses: `server.1=a:2888:3888|b:2888:3888`."
                                        + " See [member addresses](#member-addresses)"));
    }

    private static List<ConfigKey> monitoring() {
        return List.of(
                key(
                                "4lw.commands.whitelist",
                                "srvr",
                                new ValidValues.Text("names of commands"),
                                LIVE)
                        .means(
                                "enabled [four-letter"
                                        + " words](docs/admin-commands.md#four-letter-words); `*`:"
                                        + " all"),
                flag("admin.enableServer", true).means("opens the admin port"),
                key("admin.serverAddress", "0.0.0.0", TEXT)
                        .means("listen address of the admin port"),
                number("admin.serverPort", "", 0, 65_535, 8080)
                        .alsoWrittenAs("adminport", "admin.port", "adminserverport")
                        .means(
                                "if the default port is in use, the server starts without it and"
                                    + " warns. If this key, `admin.serverAddress`,"
                                    + " `admin.tokenFile` or `admin.operatorKeys` is set, the port"
                                    + " is required"),
                key("admin.commandURL", "/commands", TEXT)
                        .means("URL path of ZooKeeper's admin commands; it starts with `/`"),
                number("admin.idleTimeout", "ms", 0, MAX, 30_000)
                        .means("time after which an idle connection is closed"),
                withoutDefault("admin.openCommands", "none", TEXT, OURS)
                        .means(
                                "[commands](docs/admin-commands.md#permissions) that"
                                        + " unauthenticated remote clients may use, or `*`"),
                withoutDefault("admin.operatorKeys", "none", TEXT, OURS)
                        .means(
                                "file with the public keys that [authorize administrative"
                                        + " requests](docs/http-api.md#tokens)"),
                withoutDefault("admin.tokenFile", "none", TEXT, OURS)
                        .means(
                                "file to which the member writes the"
                                    + " [token](docs/http-api.md#tokens) for callers on its host"),
                withoutDefault("admin.trustedIdentities", "none", TEXT, OURS, LIVE)
                        .means(
                                "identities that may [see clients and download all"
                                        + " data](docs/admin-commands.md#permissions) from"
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
                flag("admin.snapshot.enabled", true, LIVE).means("enables the `snapshot` command"),
                number("admin.rateLimiterIntervalInMS", "ms", 0, MAX, 300, LIVE)
                        .means("minimum time between two snapshots"),
                withoutDefault("metricsProvider.className", "none", TEXT)
                        .means(
                                "ZooKeeper's Prometheus provider opens the metrics port;"
                                        + " other classes are rejected"),
                number("metricsProvider.httpPort", "", 0, 65_535, 7000)
                        .means("setting it opens the metrics port, also without the class"),
                key("metricsProvider.httpHost", "0.0.0.0", TEXT)
                        .means("listen address of the metrics port"),
                flag("metricsProvider.exportJvmInfo", true).means("also export JVM metrics"),
                flag("audit.enable", false, PROTECTS)
                        .means("[audit log](docs/monitoring.md#audit-log)"),
                flag("jvm.pause.monitor", false).means("measures pauses of the process"),
                number("jvm.pause.sleep.time.ms", "ms", 1, MAX, 500)
                        .means("interval between two measurements"),
                number("jvm.pause.info-threshold.ms", "ms", 0, MAX, 1000)
                        .means("longer pauses are logged"),
                number("jvm.pause.warn-threshold.ms", "ms", 0, MAX, 10_000)
                        .means("longer pauses are logged as a warning"));
    }

    private static List<ConfigKey> security() {
        return List.of(
                withoutDefault(
                                "secureClientPort",
                                "none",
                                new ValidValues.IntRange(0, 65_535, ""),
                                PROTECTS)
                        .alsoWrittenAs("secureport")
                        .means(
                                "port for [TLS clients](docs/tls.md#tls-for-clients); `clientPort`"
                                        + " may then be omitted"),
                key("secureClientPortAddress", "0.0.0.0", TEXT)
                        .means("listen address of `secureClientPort`"),
                flag("secureClientPortOnly", false, PROTECTS)
                        .means(
                                "opens no plaintext port, regardless of `clientPort` and"
                                        + " `server.N`"),
                flag("client.portUnification", false).means("`clientPort` accepts TLS too"),
                flag("client.certReload", false)
                        .means("reloads changed `ssl.*` stores without a restart"),
                number("netty.server.outstandingHandshake.limit", "", -1, MAX, -1)
                        .means(
                                "maximum concurrent TLS handshakes; further connections are closed."
                                        + " -1: no limit"),
                withoutDefault("ssl.*", "", TEXT)
                        .means(
                                "[stores and protocols](docs/tls.md#key-and-trust-stores) for"
                                        + " client connections"),
                flag("sslQuorum", false, PROTECTS)
                        .means(
                                "members use [TLS between each"
                                        + " other](docs/tls.md#tls-between-members)"),
                flag("portUnification", false)
                        .means("the peer port accepts both plaintext and TLS"),
                flag("sslQuorumReloadCertFiles", false)
                        .means("reloads changed `ssl.quorum.*` stores without a restart"),
                withoutDefault("ssl.quorum.*", "", TEXT)
                        .means(
                                "[stores and protocols](docs/tls.md#tls-between-members) for"
                                        + " members and the admin port"),
                flag("admin.portUnification", false)
                        .means(
                                "the admin port accepts both HTTP and"
                                        + " [HTTPS](docs/tls.md#https-for-the-admin-port)"),
                flag("admin.forceHttps", false, PROTECTS)
                        .means("the admin port accepts only HTTPS"),
                flag("admin.needClientAuth", false, PROTECTS)
                        .means("HTTPS callers must present a trusted certificate"),
                key("skipACL", "no", new ValidValues.OneOf(List.of("yes", "no")))
                        .means("`yes`: ACLs are not checked"),
                key("DigestAuthenticationProvider.digestAlg", "SHA1", TEXT)
                        .means("hash algorithm of the scheme `digest`"),
                withoutDefault("X509AuthenticationProvider.clientCertIdType", "none", TEXT)
                        .means(
                                "`SAN`: a client's identity is a subject alternative name instead"
                                        + " of its subject"),
                withoutDefault(
                                "X509AuthenticationProvider.clientCertIdSanMatchType",
                                "required with `SAN`",
                                new ValidValues.IntRange(0, 8, ""))
                        .means("type of that name: 1 email, 2 DNS, 6 URI, 7 IP address"),
                key("X509AuthenticationProvider.clientCertIdSanMatchRegex", ".*", TEXT)
                        .means("pattern that exactly one name of that type must match"),
                key("X509AuthenticationProvider.clientCertIdSanExtractRegex", ".*", TEXT)
                        .means("pattern that extracts the identity from the name"),
                number(
                                "X509AuthenticationProvider.clientCertIdSanExtractMatcherGroupIndex",
                                "",
                                0,
                                99,
                                0)
                        .means("group of that pattern that is the identity"),
                withoutDefault("authProvider.N", "none", TEXT)
                        .means(
                                "enables a built-in"
                                    + " [scheme](docs/security.md#client-authentication) by"
                                    + " ZooKeeper's class name: `ip`, `digest`, `x509`, `sasl` or"
                                    + " `ensemble`"),
                withoutDefault("ensembleAuthName", "none", TEXT, PROTECTS)
                        .means(
                                "with the provider `ensemble`: names that a client may expect;"
                                        + " other clients are disconnected"),
                flag("enforce.auth.enabled", false, PROTECTS)
                        .means(
                                "rejects clients that have not authenticated with one of"
                                        + " `enforce.auth.schemes`"),
                withoutDefault("enforce.auth.schemes", "none", TEXT, PROTECTS)
                        .means("comma-separated schemes for `enforce.auth.enabled`"),
                flag("sessionRequireClientSASLAuth", false, PROTECTS)
                        .means("rejects clients that have not authenticated with SASL"),
                withoutDefault(
                                "java.security.auth.login.config",
                                "the Java property of that name",
                                TEXT)
                        .means("JAAS file for [SASL](docs/security.md#client-authentication)"),
                key("sasl.serverconfig", "Server", TEXT)
                        .means("name of the server's section in the JAAS file"),
                flag("allowSaslFailedClients", false)
                        .means(
                                "a client that fails SASL keeps its connection without an identity,"
                                        + " unless SASL is required"),
                withoutDefault("letAnySaslUserDoX", "none", TEXT)
                        .means(
                                "every SASL user gets the permissions that an ACL grants to this"
                                        + " name"),
                withoutDefault("fips-mode", "none", FLAG)
                        .means(
                                "`true` is rejected together with DIGEST-MD5, which FIPS does not"
                                        + " allow"),
                withoutDefault("kerberos.principal", "none", TEXT, OURS)
                        .means(
                                "[Kerberos](docs/kerberos.md) service principal, instead of a JAAS"
                                        + " section"),
                withoutDefault("kerberos.keytab", "none", TEXT, OURS)
                        .means("keytab of `kerberos.principal`"),
                withoutDefault("java.security.krb5.conf", "`/etc/krb5.conf`", TEXT)
                        .means("Kerberos configuration file"),
                withoutDefault("java.security.krb5.realm", "none", TEXT)
                        .means("default Kerberos realm, instead of that file"),
                withoutDefault("java.security.krb5.kdc", "none", TEXT).means("KDC of that realm"),
                flag("requireKerberosConfig", false)
                        .means("startup fails if the default realm cannot be determined"),
                key("security.auth_to_local", "DEFAULT", TEXT)
                        .means("rules that map principals to [short names](docs/kerberos.md)"),
                flag("kerberos.removeHostFromPrincipal", false)
                        .means("removes the host from a client's identity"),
                flag("kerberos.removeRealmFromPrincipal", false)
                        .means("removes the realm from a client's identity"),
                key("quorum.auth.learner.saslLoginContext", "QuorumLearner", TEXT)
                        .means(
                                "JAAS section with which a mirror [authenticates to"
                                        + " ZooKeeper](docs/kerberos.md)"),
                key("quorum.auth.kerberos.servicePrincipal", "zkquorum/localhost", TEXT)
                        .means("service principal of the ZooKeeper servers that a mirror follows"),
                flag("quorum.auth.mirrorOnly", false, OURS)
                        .means(
                                "`quorum.auth.*` apply only to the mirror in a"
                                    + " [migration](docs/kerberos.md#migrate-from-zookeeper), and"
                                    + " members do not reject them"),
                withoutDefault("DigestAuthenticationProvider.superDigest", "none", TEXT)
                        .means("`user:hash` of the [superuser](docs/security.md#superuser)"),
                withoutDefault("DigestAuthenticationProvider.superDigestFile", "none", TEXT)
                        .means("file with one superuser `user:hash` per line"),
                withoutDefault("DigestAuthenticationProvider.superPasswordFile", "none", TEXT)
                        .means("file with the password of the user `super`"),
                withoutDefault("X509AuthenticationProvider.superUser", "none", TEXT)
                        .means("`x509` identity of the superuser"),
                withoutDefault("superUser", "none", TEXT).means("SASL name of the superuser"),
                withoutDefault("superUser.N", "none", TEXT)
                        .means("SASL names of further superusers"),
                withoutDefault("SASLAuthenticationProvider.superPassword", "none", TEXT)
                        .means("DIGEST-MD5 password of the user `super`"));
    }

    private static ConfigKey number(
            String name,
            String unit,
            int least,
            int most,
            int defaultValue,
            ConfigKey.Trait... traits) {
        return key(name, "" + defaultValue, new ValidValues.IntRange(least, most, unit), traits);
    }

    private static ConfigKey flag(String name, boolean defaultValue, ConfigKey.Trait... traits) {
        return key(name, "" + defaultValue, FLAG, traits);
    }
}
