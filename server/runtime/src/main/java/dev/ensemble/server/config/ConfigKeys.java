package dev.ensemble.server.config;

import org.jspecify.annotations.Nullable;

import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Every configuration key of ZooKeeper 3.9 and of this server, with how it is supported.
/// [DeclaredKeys] has the declarations of the keys that the server uses.
///
/// An unsupported key that protects something, such as TLS or required authentication, fails
/// startup, since running without the protection would be worse. Any other unsupported key causes a
/// warning.
public final class ConfigKeys {
    sealed interface Support {
        /// The server uses the key.
        record Read() implements Support {}

        /// The key has no effect, and this server does not need it.
        record NotNeeded(String reason) implements Support {}

        /// The key has no effect, since this server lacks the feature.
        ///
        /// @param behavior what the server does regardless of the key
        record Unsupported(String behavior) implements Support {}

        /// This server lacks the feature, and any value other than the harmless one fails startup.
        ///
        /// @param instead what the user should do instead
        record RejectedUnless(String harmless, String instead) implements Support {}
    }

    /// A key that SASL guides mention although ZooKeeper does not have it. They also set it as a
    /// system property, without the prefix.
    private static final String CLIENT_SCHEME = "requireClientAuthScheme";

    private static final Pattern OTHER_OPTIONS =
            Pattern.compile(
                    "(log|root|console|tracelog|jmx|client|sasl[.]client|disableAutoWatchReset"
                        + "|clientCnxnSocket|request[.]timeout|server[.]realm|server[.]principal)"
                        + "([.].*)?");

    /// Matches keys whose value is a secret, even if misspelled, but not keys that name a file
    /// containing the secret.
    static final Pattern SECRET =
            Pattern.compile(
                    "(?i).*(pas+w|passphrase|pwd|secret|credential|superdigest)(?!.*(path|file)$).*");

    /// Declarations by name, including each TLS key but not families such as `server.N`.
    private static final Map<String, ConfigKey> DECLARED = new HashMap<>();

    /// Name prefixes of families such as `server.N`.
    private static final List<String> FAMILIES =
            DeclaredKeys.SECTIONS.stream()
                    .flatMap(section -> section.keys().stream())
                    .map(ConfigKey::name)
                    .filter(name -> name.endsWith(".N"))
                    .map(name -> name.substring(0, name.length() - 1))
                    .toList();

    /// Maps each wrong name of a key to its correct name.
    private static final Map<String, String> BY_WRONG_NAME = new HashMap<>();

    private static final Map<String, Support> KEYS = new LinkedHashMap<>();

    static {
        for (DeclaredKeys.Section section : DeclaredKeys.SECTIONS) {
            for (ConfigKey key : section.keys()) {
                key.wrongNames().forEach(wrong -> BY_WRONG_NAME.put(wrong, key.name()));
                if (!key.name().endsWith(".N") && !key.name().endsWith(".*")) {
                    DECLARED.put(key.name(), key);
                    KEYS.put(key.name(), new Support.Read());
                }
            }
        }
        for (ConfigKey key : DeclaredKeys.TLS) {
            DECLARED.put("ssl." + key.name(), key);
            DECLARED.put("ssl.quorum." + key.name(), key);
        }
        addRejected();
        addUnsupported();
        addNotNeeded();
    }

    private ConfigKeys() {}

    private static void addRejected() {
        add(
                new Support.RejectedUnless(
                        "yes",
                        "a write is acknowledged only when it is on the disks of a"
                                + " quorum; remove the line"),
                "forceSync");
        add(
                new Support.RejectedUnless(
                        "false",
                        "members authenticate each other by TLS: set sslQuorum=true, and remove the"
                                + " line. With a JAAS file it is accepted for a migration"
                                + " (docs/kerberos.md)"),
                """
                quorum.auth.enableSasl quorum.auth.serverRequireSasl quorum.auth.learnerRequireSasl\
                """);
        add(
                new Support.RejectedUnless(
                        "org.apache.zookeeper.audit.Slf4jAuditLogger",
                        "custom classes are not loaded; remove the line, and audit"
                                + " events go to the log"),
                "audit.impl.class");
        add(
                new Support.RejectedUnless(
                        "",
                        "there is no such key; to admit only clients that"
                                + " authenticated by SASL, set"
                                + " sessionRequireClientSASLAuth=true instead"),
                CLIENT_SCHEME);
    }

    private static void addUnsupported() {
        add(new Support.Unsupported("keep-alive is always on"), "clientTcpKeepAlive");
        add(new Support.Unsupported("the directory is always created"), "datadir.autocreate");
        add(
                new Support.Unsupported(
                        "`bootstrap` decides whether an empty member may form an ensemble"),
                "db.autocreate");
        add(
                new Support.Unsupported("permissions are checked where the request is ordered"),
                "enableEagerACLCheck");
        add(
                new Support.Unsupported("the address of the connection is used"),
                "IPAuthenticationProvider.usexforwardedfor");
        add(new Support.Unsupported("no limit"), "leader.maxConcurrentDiffSyncs");
        add(new Support.Unsupported("8 snapshots at a time"), "leader.maxConcurrentSnapSyncs");
        add(new Support.Unsupported("the leader always serves clients"), "leaderServes");
        add(new Support.Unsupported("metrics are plaintext"), "metricsProvider.httpsPort");
        add(
                new Support.Unsupported("one thread serves all requests"),
                """
                metricsProvider.maxQueueSize metricsProvider.numWorkerThreads
                metricsProvider.workerShutdownTimeoutMs\
                """);
        add(
                new Support.Unsupported("observers follow the leader"),
                "observerMasterPort observerMaster.sizeLimit");
    }

    private static void addNotNeeded() {
        add(
                new Support.NotNeeded(
                        "there is one checkpoint, and older log segments are deleted"
                                + " unless log.retain... keeps them"),
                "autopurge.purgeInterval autopurge.snapRetainCount");
        add(
                new Support.NotNeeded("the log and the checkpoint use Ensemble's own formats"),
                """
                snapCount snapSizeLimitInKb txnLogSizeLimitInKb preAllocSize commitLogCount
                snapshot.compression.method snapshot.trust.empty serializeLastProcessedZxid.enabled
                closeSessionTxn.enabled jute.maxbuffer.extrasize\
                """);
        add(new Support.NotNeeded("members always compare digests"), "digest.enabled");
        add(new Support.NotNeeded("TTLs have the format of 3.6 and later"), "emulate353TTLNodes");
        add(
                new Support.NotNeeded("requests are batched as they arrive"),
                """
                flushDelay maxWriteQueuePollTime maxBatchSize commitProcessor.numWorkerThreads
                commitProcessor.maxReadBatchSize commitProcessor.maxCommitBatchSize\
                """);
        add(
                new Support.NotNeeded(
                        "there is one network layer, with an I/O thread for each core and flow"
                                + " control that is always on"),
                """
                nio.numSelectorThreads nio.numWorkerThreads nio.directBufferBytes serverCnxnFactory
                netty.advancedFlowControl.enabled netty.server.earlyDropSecureConnectionHandshakes\
                """);
        add(
                new Support.NotNeeded("responses are not cached"),
                "maxResponseCacheSize maxGetChildrenResponseCacheSize");
        add(new Support.NotNeeded("there is one implementation of watches"), "watchManagerName");
        add(
                new Support.NotNeeded(
                        "a connection is not read while too many of its requests wait"),
                """
                request_throttle_stall_time request_throttle_drop_stale request_stale_connection_check
                request_stale_latency_check\
                """);
        add(
                new Support.NotNeeded(
                        "two members share one connection for everything, and elections do not"
                                + " wait"),
                """
                quorum.cnxn.threads.size fastleader.minNotificationInterval
                fastleader.maxNotificationInterval cnxTimeout quorumCnxnTimeoutMs
                electionPortBindRetry tcpKeepAlive leader.maxTimeToWaitForEpoch
                leader.closeSocketAsync learner.closeSocketAsync learner.asyncSending
                connectToLearnerMasterLimit observer.reconnectDelayMs observer.election.DelayMs\
                """);
        add(new Support.NotNeeded("observers always keep a log"), "syncEnabled");
        add(
                new Support.NotNeeded(
                        "an unreachable address costs one attempt of at most a second"),
                """
                multiAddress.reachabilityCheckEnabled multiAddress.reachabilityCheckTimeoutMs\
                """);
        add(
                new Support.NotNeeded("a member accepts Kerberos tickets and has none to renew"),
                "jaasLoginRenew kerberos.minReLoginTimeMs kinit");
        add(
                new Support.NotNeeded("no server logs in to a mirror or a member by SASL"),
                "quorum.auth.server.saslLoginContext");
        add(
                new Support.NotNeeded(
                        "the restore command always returns 503; restore a backup instead"),
                "admin.restore.enabled");
    }

    private static void add(Support support, String keys) {
        for (String key : keys.strip().split("\\s+", -1)) {
            KEYS.put(key, support);
        }
    }

    /// Returns whether a key, with or without prefix, is reloadable.
    static boolean isLive(String key) {
        ConfigKey declared = DECLARED.get(ConfigValues.withoutPrefix(key));
        return declared != null && declared.is(ConfigKey.Trait.LIVE);
    }

    /// Returns all known keys, except those of families such as `server.N` and `ssl.*`.
    static Map<String, Support> all() {
        return Collections.unmodifiableMap(KEYS);
    }

    /// Returns the names of all known keys, including each TLS key, sorted.
    static List<String> names() {
        return Stream.concat(KEYS.keySet().stream(), DECLARED.keySet().stream())
                .distinct()
                .sorted()
                .toList();
    }

    /// Returns the declaration of a key that the server uses.
    ///
    /// @param key without the prefix `zookeeper.`
    static ConfigKey declaration(String key) {
        ConfigKey declared = DECLARED.get(key);
        if (declared == null) {
            throw new IllegalArgumentException("no declaration of " + key);
        }
        return declared;
    }

    /// Returns the key for a wrong name in lowercase; null if no declaration lists that name.
    static @Nullable String byWrongName(String name) {
        return BY_WRONG_NAME.get(name);
    }

    /// Returns whether misspelling this key fails startup.
    static boolean protects(String key) {
        ConfigKey declared = DECLARED.get(key);
        return declared == null
                ? key.startsWith("quorum.auth.") && KEYS.get(key) instanceof Support.RejectedUnless
                : declared.is(ConfigKey.Trait.PROTECTS);
    }

    /// Returns how the key is supported; null if it is unknown.
    static @Nullable Support support(String key) {
        Support support = KEYS.get(key);
        if (support != null) {
            return support;
        }
        if (DECLARED.containsKey(key) || FAMILIES.stream().anyMatch(key::startsWith)) {
            return new Support.Read();
        }
        return key.startsWith("metricsProvider.")
                ? new Support.Unsupported("only the Prometheus provider is supported")
                : null;
    }

    /// Returns whether a system property is meant for the server's configuration. Logging and
    /// client properties have the same prefix.
    static boolean isServerOption(String property) {
        String key = ConfigValues.withoutPrefix(property);
        return property.equals(key)
                ? (key.contains(".") && KEYS.containsKey(key)) || key.equals(CLIENT_SCHEME)
                : support(key) != null || !OTHER_OPTIONS.matcher(key).matches();
    }

    public static boolean isSecret(String key) {
        return SECRET.matcher(key).matches();
    }
}
