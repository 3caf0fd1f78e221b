package dev.ensemble.server.config;

import dev.ensemble.server.auth.SaslScheme;
import dev.ensemble.server.auth.X509Scheme;
import dev.ensemble.server.auth.kerberos.KerberosSettings;
import dev.ensemble.server.auth.login.SaslLogin;
import dev.ensemble.server.client.ClientLimits;
import dev.ensemble.server.client.PortLimits;
import dev.ensemble.server.member.ContainerReaperOptions;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Declaration;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.store.disk.HistoryLimits;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.tls.TlsDialer;
import dev.ensemble.server.tls.TlsSettings;
import dev.ensemble.server.zab.liveness.FailureDetector;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/// The configuration of a member: one file in ZooKeeper's `zoo.cfg` syntax, and the member's id. It
/// is read and validated once, before anything starts, and then passed to constructors.
/// [dev.ensemble.server.node.ConfigReloader] applies later changes to the file.
///
/// @param dataLogDir equals `dataDir` unless the file sets it
/// @param warnings one line each: keys without effect, and questionable values
public record Config(
        int myid,
        Path dataDir,
        Path dataLogDir,
        Auth auth,
        Tls tls,
        Features features,
        Monitoring monitoring,
        Reloadable reloadable,
        List<String> warnings,
        ConfigFile file) {

    /// The groups with values that may change while a member runs.
    ///
    /// @param hash of the values in use, as `/v1/status` shows it (`docs/http-api.md`)
    public record Reloadable(
            Timing timing,
            Clients clients,
            Storage storage,
            Membership membership,
            Admin admin,
            String hash) {}

    /// Optional behavior of the tree and of sessions.
    public record Features(Znodes znodes, Sessions sessions) {}

    /// @param metrics null if there is no metrics port
    /// @param pauses null if the pause monitor is off
    public record Monitoring(@Nullable Metrics metrics, @Nullable Pauses pauses) {}

    /// Intervals and timeouts.
    ///
    /// @param tickMillis the unit of the limits that are given in ticks
    /// @param initLimitTicks maximum time for a member to connect and synchronize
    /// @param syncLimitTicks maximum silence of a member that is known to be late, and maximum
    ///   stall of a member's own work
    /// @param heartbeatMillis interval between a leader's heartbeats
    /// @param heartbeatTimeoutMillis maximum silence of a leader or learner, if members are never
    ///   late
    public record Timing(
            int tickMillis,
            int initLimitTicks,
            int syncLimitTicks,
            int minSessionTimeoutMillis,
            int maxSessionTimeoutMillis,
            int heartbeatMillis,
            int heartbeatTimeoutMillis) {
        /// Renewing a session lease takes about three pings, and reports take an eighth of the
        /// session timeout. The sum must be less than a third of the timeout.
        private static final int PINGS_PER_SESSION_TIMEOUT = 16;

        /// The member loop does not tick more often.
        private static final int MIN_PING_MILLIS = 25;

        /// A follower cannot keep a shorter session alive, even at the highest ping rate.
        static final int MIN_LEASED_SESSION_MILLIS = 8 * MIN_PING_MILLIS;

        /// Returns the interval of the leader's pings: `heartbeatMillis`, or less if the shortest
        /// session needs that.
        public int pingMillis() {
            return Math.clamp(
                    minSessionTimeoutMillis / PINGS_PER_SESSION_TIMEOUT,
                    Math.min(MIN_PING_MILLIS, heartbeatMillis),
                    heartbeatMillis);
        }

        /// Returns the timeouts after which other members are considered failed.
        ///
        /// An isolated member serves its clients until it considers the others failed. That must
        /// happen before the others expire even the shortest session, or a lock could have two
        /// owners.
        public FailureDetector.Timing heartbeats() {
            long syncMillis = (long) syncLimitTicks * tickMillis;
            return new FailureDetector.Timing(
                    TimeUnit.MILLISECONDS.toNanos(heartbeatMillis),
                    TimeUnit.MILLISECONDS.toNanos(heartbeatTimeoutMillis),
                    TimeUnit.MILLISECONDS.toNanos(
                            Math.min(syncMillis, minSessionTimeoutMillis * 2L / 3)),
                    TimeUnit.MILLISECONDS.toNanos(syncMillis));
        }
    }

    /// Settings of client connections.
    ///
    /// @param endpoint null if there is no plaintext port
    /// @param fourLetterWords the enabled words
    /// @param audit whether each change is logged with its author
    /// @param linearizableReads whether the reads of all connections are linearizable
    /// @param resumesWatches whether persistent watches catch up after a reconnect
    public record Clients(
            @Nullable Endpoint endpoint,
            PortLimits port,
            Set<String> fourLetterWords,
            ClientLimits limits,
            boolean audit,
            boolean linearizableReads,
            boolean resumesWatches) {}

    /// Authentication and authorization.
    ///
    /// @param skipAcl whether every request is allowed regardless of ACLs
    /// @param x509 null if that scheme is off
    /// @param sasl null if that scheme is off
    /// @param ensembles names that clients may expect of this ensemble, where empty allows any;
    ///   null if that scheme is off
    /// @param enforced every connection must use one of these schemes; empty if none is required
    /// @param kerberos null unless Kerberos is the mechanism of `sasl`
    /// @param mirrorLogin how a mirror logs in to ZooKeeper's leader; null if it does not use SASL
    public record Auth(
            boolean skipAcl,
            Digest digest,
            @Nullable X509Scheme x509,
            @Nullable SaslScheme sasl,
            @Nullable Set<String> ensembles,
            Set<String> enforced,
            @Nullable KerberosSettings kerberos,
            @Nullable SaslLogin mirrorLogin) {}

    /// The scheme `digest`.
    ///
    /// @param superDigest `user:base64` of the superuser, who bypasses ACLs; null if the file has
    ///   none
    /// @param superUser files with additional superuser credentials; null if there are none
    /// @param algorithm a name that [MessageDigest] supports
    public record Digest(
            boolean enabled,
            @Nullable String superDigest,
            @Nullable SuperUser superUser,
            String algorithm) {}

    /// Files with the superuser's credentials, which may change while the member runs.
    ///
    /// @param digests one `user:base64` per line; null if there is no such file
    /// @param password of the user `super`; null if there is no such file
    public record SuperUser(@Nullable Path digests, @Nullable Path password) {
        @Override
        public String toString() {
            return digests == null
                    ? "" + password
                    : password == null ? "" + digests : digests + " or " + password;
        }
    }

    /// Protocols of the admin port: HTTP, both, or HTTPS.
    public enum Https {
        NONE,
        BOTH,
        ONLY
    }

    /// The ports that use TLS, and their keys.
    ///
    /// @param secureEndpoint TLS-only client port; null for none
    /// @param clientPortUnification whether the plaintext client port accepts TLS too
    /// @param clients null if no client port uses TLS
    /// @param sslQuorum whether members connect to each other over TLS
    /// @param portUnification whether members accept both TLS and plaintext
    /// @param members null if neither the links between members nor the admin port use TLS
    /// @param adminNeedsClientCertificate whether callers of the admin port must present a
    ///   certificate over HTTPS
    public record Tls(
            @Nullable Endpoint secureEndpoint,
            boolean clientPortUnification,
            @Nullable TlsSettings clients,
            boolean sslQuorum,
            boolean portUnification,
            @Nullable TlsSettings members,
            Https admin,
            boolean adminNeedsClientCertificate) {}

    /// Settings of the tree.
    ///
    /// @param extendedTypes whether TTL znodes are enabled
    /// @param enforceQuota whether a write that exceeds a hard quota is rejected
    /// @param tenantsOnly whether only the superuser may write outside the znodes of tenants
    /// @param quotaOvercommit whether the tenants' quotas may add up to more than the tree's
    ///   capacity
    public record Znodes(
            boolean extendedTypes,
            boolean enforceQuota,
            boolean tenantsOnly,
            boolean quotaOvercommit,
            ContainerReaperOptions reaping) {}

    /// Disk settings (`docs/configuration.md`).
    ///
    /// @param lowWaterMegabytes with less free space the disk is considered full; -1 for 256, or an
    ///   eighth of a smaller volume
    /// @param snapshotSizeFactor a lagging learner gets the log from disk if that is at most this
    ///   many times as large as the state, and otherwise a snapshot
    /// @param tail how much log is kept although the checkpoint covers it
    /// @param scrubIntervalMillis time between scrubbing passes; 0 for passes only on request
    /// @param trustEmptyLog whether startup accepts the loss of the log if there is a checkpoint
    ///   but `dataLogDir` is empty
    /// @param fsyncWarningMillis a log sync that takes longer causes a warning
    public record Storage(
            int lowWaterMegabytes,
            double snapshotSizeFactor,
            StoreOptions.LogRetention tail,
            HistoryLimits history,
            long scrubIntervalMillis,
            boolean trustEmptyLog,
            int fsyncWarningMillis) {
        public static final long LOW_WATER_BYTES = 256L << 20;

        /// Returns the low-water mark in bytes; negative if it depends on the volume.
        public long lowWaterBytes() {
            return lowWaterMegabytes < 0 ? -1 : (long) lowWaterMegabytes << 20;
        }
    }

    /// Local sessions, which only the client's member knows, and read-only mode, in which a member
    /// without a leader serves reads.
    ///
    /// @param upgradesLocal whether a local session becomes global when it creates an ephemeral
    ///   znode
    public record Sessions(boolean local, boolean upgradesLocal, boolean readOnlyMode) {}

    /// When members with empty disks may form a new ensemble.
    public enum Bootstrap {
        /// When every declared voter is connected, has an empty disk and declares the same
        /// ensemble.
        UNANIMOUS,
        /// Never. The ensemble exists already, so a member with an empty disk learns from the
        /// others.
        BOOTSTRAPPED,
        /// When a majority of the voters is connected, as in ZooKeeper.
        MAJORITY
    }

    /// The ensemble as the file declares it. A member uses it to find others and to form a new
    /// ensemble; a committed configuration takes precedence over every file.
    ///
    /// @param declared the declared members and the ensemble's id, which is empty if the file has
    ///   none; a standalone server has one member with peer port 0. A reload updates the members
    /// @param standalone whether this server has no peer port, and reports its mode as `standalone`
    /// @param reconfigEnabled whether clients may change the membership
    /// @param listenOnAllAddresses whether to listen for members on every address instead of the
    ///   declared one
    /// @param minVoters minimum number of voters after a client's change; 0 for a standalone server
    /// @param multiAddress whether a member may have more than one address
    /// @param failoverWarmup whether to run [dev.ensemble.server.node.FailoverWarmup] after startup
    /// @param preferredLeader myid of the member that should lead; 0 for none
    /// @param provisional this member's myid if its own line has `0.0.0.0`, otherwise 0. Its host
    ///   in `declared` then resolves to this machine, but may differ from the one that the others
    ///   use
    public record Membership(
            QuorumConfig declared,
            boolean standalone,
            Bootstrap bootstrap,
            boolean reconfigEnabled,
            boolean listenOnAllAddresses,
            int minVoters,
            boolean multiAddress,
            boolean failoverWarmup,
            int preferredLeader,
            int provisional) {
        Membership withPreferredLeader(int myid) {
            return new Membership(
                    declared,
                    standalone,
                    bootstrap,
                    reconfigEnabled,
                    listenOnAllAddresses,
                    minVoters,
                    multiAddress,
                    failoverWarmup,
                    myid,
                    provisional);
        }

        /// Returns a hash that is equal on all members that declare the same ensemble, in
        /// hexadecimal.
        public String bootstrapRecord() {
            return hash(true);
        }

        /// Returns the members as the file declares them, without a provisional host.
        public Declaration declaration() {
            var hosts = new TreeMap<Integer, String>();
            declared.members().forEach((myid, member) -> hosts.put(myid, member.host()));
            hosts.remove(provisional);
            return new Declaration(hash(false), hosts);
        }

        /// Returns whether the provisional host certainly differs from the one in the other files,
        /// because it is an IP address and the other hosts are names.
        public boolean lacksOwnName() {
            QuorumConfig.Server self = declared.members().get(provisional);
            return self != null
                    && (OwnAddress.isWildcard(self.host())
                            || (OwnAddress.isLiteral(self.host())
                                    && declaration().hosts().values().stream()
                                            .noneMatch(OwnAddress::isLiteral)));
        }

        private String hash(boolean coversFirstHosts) {
            var record = new StringBuilder(declared.id()).append('\n');
            for (QuorumConfig.Server member : declared.members().values()) {
                record.append(member.myid()).append('=');
                for (QuorumConfig.Server.Address each :
                        (coversFirstHosts ? member : member.withHost("*")).addresses()) {
                    record.append(new Endpoint(each.host(), each.port())).append('\n');
                }
            }
            if (declared.groups().areDefined()) {
                record.append(declared.groups().groupByMyid())
                        .append(declared.groups().weightByMyid());
            }
            return sha256(record.toString());
        }
    }

    /// The admin port.
    ///
    /// @param commandUrl path of ZooKeeper's admin commands
    /// @param snapshotIntervalMillis minimum time between two snapshots
    /// @param required whether the file sets the port, so that the member does not start without it
    /// @param console whether the web console is served
    public record Admin(
            boolean enabled,
            Endpoint endpoint,
            String commandUrl,
            int idleTimeoutMillis,
            boolean snapshotEnabled,
            int snapshotIntervalMillis,
            boolean required,
            boolean console,
            Access access) {
        /// Commands that expose client activity or are expensive. Callers on other hosts need a
        /// trusted identity for them.
        public static final Set<String> SENSITIVE_COMMANDS =
                new TreeSet<>(
                        Set.of(
                                "connections",
                                "dump",
                                "shed_connections",
                                "snapshot",
                                "stats",
                                "watches",
                                "watches_by_path"));
    }

    /// Who may do what on the admin port.
    ///
    /// @param tokenFile where the process writes the token that a drain must present; null if there
    ///   is no drain over HTTP
    /// @param operatorKeys file with the public keys of operators, which may change the ensemble
    ///   from any host; null for none
    /// @param openCommands commands that expose data or are expensive, but are open to everyone
    /// @param hostNames additional names allowed in the `Host` header, in lowercase; each may begin
    ///   with `*`
    /// @param tokenMayWrite whether the admin token and permits may change znodes
    /// @param trusted an ACL that grants everything to the identities that this port trusts, in
    ///   addition to the superuser
    public record Access(
            @Nullable Path tokenFile,
            @Nullable Path operatorKeys,
            Set<String> openCommands,
            Set<String> hostNames,
            boolean tokenMayWrite,
            List<Acl> trusted) {}

    /// The port for Prometheus.
    ///
    /// @param exportJvm whether it also exports JVM metrics
    /// @param required whether the file sets the port, so that the member does not start without it
    public record Metrics(Endpoint endpoint, boolean exportJvm, boolean required) {}

    /// Settings of the [dev.ensemble.server.process.PauseMonitor].
    ///
    /// @param sleepMillis time between two measurements
    /// @param infoMillis a longer pause is logged
    /// @param warnMillis a longer pause is logged as a warning
    public record Pauses(int sleepMillis, int infoMillis, int warnMillis) {}

    public Config {
        warnings = List.copyOf(warnings);
    }

    /// Reads the file.
    ///
    /// @param myid from the command line; if empty, it is read from the file `myid` in the data
    ///   directory
    /// @throws InvalidConfig if the member cannot start with this configuration
    public static Config load(Path file, OptionalInt myid) throws InvalidConfig {
        return load(file, myid, Map.of());
    }

    /// Reads the file and the options of the JVM.
    ///
    /// @param options system properties by name; a key of the file takes precedence over its system
    ///   property
    public static Config load(Path file, OptionalInt myid, Map<String, String> options)
            throws InvalidConfig {
        return ConfigParser.load(file, myid, options);
    }

    /// Returns whether ZooKeeper reads this system property as a key of its configuration.
    public static boolean isServerOption(String property) {
        return ConfigKeys.isServerOption(property);
    }

    /// Returns the TLS settings in a client's file, as `zkCli.sh -client-configuration` reads it;
    /// null if the file does not enable TLS.
    ///
    /// @throws InvalidConfig if the file cannot be read or a value is invalid
    public static TlsDialer.@Nullable Settings loadClient(Path file) throws InvalidConfig {
        return ConfigParser.loadClient(file);
    }

    /// Returns the TLS settings of a mirror for its connections with ZooKeeper.
    ///
    /// @param keys values of keys `ssl.quorum.*`
    /// @throws InvalidConfig if a key is unknown, a value invalid, or a store missing
    public static TlsSettings mirrorTls(Map<String, String> keys) throws InvalidConfig {
        return TlsConfig.mirrorSettings(keys);
    }

    /// Returns a copy with new values for everything that may change while a member runs.
    Config with(Reloadable other) {
        return new Config(
                myid, dataDir, dataLogDir, auth, tls, features, monitoring, other, warnings, file);
    }

    public Timing timing() {
        return reloadable.timing();
    }

    public Clients clients() {
        return reloadable.clients();
    }

    public Storage storage() {
        return reloadable.storage();
    }

    public Membership membership() {
        return reloadable.membership();
    }

    public Admin admin() {
        return reloadable.admin();
    }

    public String hash() {
        return reloadable.hash();
    }

    /// Returns this member as the file declares it.
    public QuorumConfig.Server self() {
        QuorumConfig.Server self = membership().declared().members().get(myid);
        if (self == null) {
            throw new IllegalStateException("member " + myid + " is not declared");
        }
        return self;
    }

    public static String sha256(String text) {
        try {
            byte[] digest =
                    MessageDigest.getInstance("SHA-256")
                            .digest(text.getBytes(StandardCharsets.UTF_8));
            return HexFormat.of().formatHex(digest);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
    }
}
