package dev.ensemble.operator.resources;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.LiveKeys;
import dev.ensemble.operator.api.SpecRules;
import dev.ensemble.operator.api.VolumeKind;

import org.jspecify.annotations.Nullable;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;

import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/// The configuration file `zoo.cfg`, in ZooKeeper's syntax. All members of an ensemble in
/// Kubernetes share one file.
///
/// @param lines keys and values in the order of the file. `SpecRules` rejects values that a
///   properties file would read differently, such as ones with a backslash
public record ZooCfg(Map<String, String> lines) {
    private static final List<String> NOT_HASHED_PREFIXES = List.of("server.", "group.", "weight.");
    private static final List<String> NOT_HASHED = List.of("bootstrap", "ensembleId", "version");

    public ZooCfg {
        lines = Collections.unmodifiableMap(new LinkedHashMap<>(lines));
    }

    /// How the ensemble may form.
    public enum Bootstrap {
        /// The ensemble forms once each declared voter has been seen with an empty disk and the
        /// same record.
        UNANIMOUS("unanimous"),
        /// The ensemble has formed before and must never form a second time.
        BOOTSTRAPPED("bootstrapped");

        private final String text;

        Bootstrap(String text) {
            this.text = text;
        }
    }

    /// A `server.N` line.
    ///
    /// @param voter whether the member is a voter and not an observer
    /// @param clientAddress client address in the line; null if the member listens on the
    ///   `clientPort` of its file. Every client can read the line, and some connect to the address
    ///   in it
    public record Server(
            int myid,
            boolean voter,
            String host,
            int peerPort,
            int electionPort,
            @Nullable String clientAddress) {
        /// Returns a copy with a client address in the line.
        Server withClientAddress(String at) {
            return new Server(myid, voter, host, peerPort, electionPort, at);
        }

        /// Returns the value of the `server.N` line.
        public String line() {
            return host
                    + ":"
                    + peerPort
                    + ":"
                    + electionPort
                    + (voter ? ":participant" : ":observer")
                    + (clientAddress == null ? "" : ";" + clientAddress);
        }
    }

    /// Settings that depend on where the member runs.
    ///
    /// @param adminAddress address that the admin server listens on; null for all addresses
    /// @param tokenFile file to which the server writes the token that the `drain` command needs
    /// @param keysFile file with the public keys of clients that may change the membership; null if
    ///   nobody may
    public record HostSettings(
            String dataDir,
            @Nullable String adminAddress,
            int adminPort,
            int metricsPort,
            String tokenFile,
            @Nullable String keysFile) {
        /// Settings of a member in a pod.
        static final HostSettings IN_POD =
                new HostSettings(
                        VolumeKind.LOG.path(),
                        null,
                        Labels.ADMIN_PORT,
                        Labels.METRICS_PORT,
                        "/run/ensemble/token",
                        "/etc/ensemble/" + MemberConfigMap.OPERATOR_KEYS);

        HostSettings withDataDir(String directory) {
            return new HostSettings(
                    directory, adminAddress, adminPort, metricsPort, tokenFile, keysFile);
        }
    }

    /// Returns the configuration file.
    ///
    /// @param settings settings of the user; they replace the defaults
    public static ZooCfg of(
            HostSettings place,
            Map<String, String> settings,
            List<Server> servers,
            Bootstrap bootstrap,
            String ensembleId) {
        Map<String, String> lines = new LinkedHashMap<>();
        lines.put("tickTime", Integer.toString(SpecRules.DEFAULT_TICK_MILLIS));
        lines.put("initLimit", "10");
        lines.put("syncLimit", "5");
        new TreeMap<>(settings).forEach((key, value) -> lines.put(key, value.strip()));
        lines.put("dataDir", place.dataDir());
        lines.put("admin.enableServer", "true");
        if (place.adminAddress() != null) {
            lines.put("admin.serverAddress", place.adminAddress());
        }
        lines.put("admin.serverPort", Integer.toString(place.adminPort()));
        lines.put("admin.tokenFile", place.tokenFile());
        if (place.keysFile() != null) {
            lines.put("admin.operatorKeys", place.keysFile());
            // A single voter opens its peer port, too. Otherwise it would have to restart before a
            // second member could join.
            lines.put("standaloneEnabled", "false");
        }
        lines.put("metricsProvider.httpPort", Integer.toString(place.metricsPort()));
        lines.put("reconfigEnabled", "true");
        lines.put("ensembleId", ensembleId);
        lines.put("bootstrap", bootstrap.text);
        for (Server server : servers) {
            lines.put("server." + server.myid(), server.line());
        }
        return new ZooCfg(lines);
    }

    /// Returns the `server.N` lines of an ensemble's voters, with their host names in the headless
    /// Service.
    public static List<Server> voters(String name, String namespace, int firstMyid, int replicas) {
        return servers(name, name, namespace, firstMyid, replicas, true);
    }

    /// Returns the `server.N` lines of an ensemble's observers.
    public static List<Server> observers(
            String name, String namespace, int firstMyid, int replicas) {
        return servers(name, Labels.observers(name), namespace, firstMyid, replicas, false);
    }

    private static List<Server> servers(
            String name, String set, String namespace, int firstMyid, int replicas, boolean vote) {
        return IntStream.range(0, replicas)
                .mapToObj(ordinal ->
                        new Server(
                                firstMyid + ordinal,
                                vote,
                                "%s.%s.%s.svc"
                                        .formatted(
                                                Labels.pod(set, ordinal),
                                                Labels.peers(name),
                                                namespace),
                                Labels.PEER_PORT,
                                Labels.ELECTION_PORT,
                                null))
                .toList();
    }

    /// Returns the text of the file.
    public String text() {
        StringBuilder text = new StringBuilder();
        lines.forEach((key, value) -> text.append(key).append('=').append(value).append('\n'));
        return text.toString();
    }

    /// Returns the hash that a member reports once it has loaded this file. Secrets are left out,
    /// because they could be guessed from the hash.
    public String hash() {
        return hash(key -> isHashed(key) && !LiveKeys.isSecret(key));
    }

    /// Hashes by which members report that they have loaded this file. Servers of the first release
    /// include secrets in their hash, and run alongside newer ones during an upgrade.
    public record MemberHashes(String current, String withSecrets) {
        /// Returns the hash that a current server would report instead of the given one.
        public @Nullable String toCurrent(@Nullable String reported) {
            return withSecrets.equals(reported) ? current : reported;
        }
    }

    public MemberHashes memberHashes() {
        return new MemberHashes(hash(), hash(ZooCfg::isHashed));
    }

    /// Returns the hash of the settings that take effect only after a restart.
    public String restartHash() {
        return hash(ZooCfg::needsRestart);
    }

    /// Returns the hash of the settings that take effect only after a restart, in a form that is
    /// safe to show to anyone who can read the pods.
    ///
    /// @param key mixed into the value of each secret, so that nobody without the key can guess a
    ///   secret from the hash
    String restartHash(String key) {
        Map<String, String> visible = new LinkedHashMap<>(lines);
        visible.replaceAll((name, value) -> LiveKeys.isSecret(name) ? hmac(key, value) : value);
        return new ZooCfg(visible).restartHash();
    }

    /// Returns whether a secret is among the settings that take effect only after a restart.
    public boolean hasSecretForRestart() {
        return lines.keySet().stream().anyMatch(key -> needsRestart(key) && LiveKeys.isSecret(key));
    }

    private static boolean needsRestart(String key) {
        return isHashed(key) && !LiveKeys.contain(key);
    }

    private String hash(Predicate<String> which) {
        StringBuilder text = new StringBuilder();
        new TreeMap<>(lines)
                .forEach((key, value) -> {
                    if (which.test(key)) {
                        text.append(key).append('=').append(value).append('\n');
                    }
                });
        return sha256(text.toString());
    }

    private static boolean isHashed(String key) {
        return !NOT_HASHED.contains(key) && NOT_HASHED_PREFIXES.stream().noneMatch(key::startsWith);
    }

    private static String hmac(String key, String text) {
        try {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(key.getBytes(UTF_8), mac.getAlgorithm()));
            return HexFormat.of().formatHex(mac.doFinal(text.getBytes(UTF_8)));
        } catch (GeneralSecurityException e) {
            throw new AssertionError("every JDK has HmacSHA256", e);
        }
    }

    /// Returns the SHA-256 hash of a text in lower-case hexadecimal.
    public static String sha256(String text) {
        try {
            return HexFormat.of()
                    .formatHex(MessageDigest.getInstance("SHA-256").digest(text.getBytes(UTF_8)));
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }
}
