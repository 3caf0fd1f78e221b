package dev.ensemble.server.container;

import dev.ensemble.server.config.InvalidConfig;

import org.jspecify.annotations.Nullable;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// The configuration that the variables of the official `zookeeper` image or Bitnami's describe,
/// with that image's defaults. Reading it writes nothing.
public final class ImageConfig {
    private static final String PROMETHEUS =
            "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";

    /// Variables of either image whose value is that of a key.
    private static final Map<String, String> KEYS =
            Map.ofEntries(
                    Map.entry("ZOO_DATA_LOG_DIR", "dataLogDir"),
                    Map.entry("ZOO_TICK_TIME", "tickTime"),
                    Map.entry("ZOO_INIT_LIMIT", "initLimit"),
                    Map.entry("ZOO_SYNC_LIMIT", "syncLimit"),
                    Map.entry("ZOO_MAX_CNXNS", "maxCnxns"),
                    Map.entry("ZOO_MAX_CLIENT_CNXNS", "maxClientCnxns"),
                    Map.entry("ZOO_MAX_SESSION_TIMEOUT", "maxSessionTimeout"),
                    Map.entry("ZOO_4LW_COMMANDS_WHITELIST", "4lw.commands.whitelist"),
                    Map.entry("ZOO_ADMIN_SERVER_PORT_NUMBER", "admin.serverPort"),
                    Map.entry("ZOO_PEER_TYPE", "peerType"),
                    Map.entry("ZOO_AUTOPURGE_INTERVAL", "autopurge.purgeInterval"),
                    Map.entry("ZOO_AUTOPURGE_PURGEINTERVAL", "autopurge.purgeInterval"),
                    Map.entry("ZOO_AUTOPURGE_RETAIN_COUNT", "autopurge.snapRetainCount"),
                    Map.entry("ZOO_AUTOPURGE_SNAPRETAINCOUNT", "autopurge.snapRetainCount"));

    /// Variables of either image that switch a key on or off.
    private static final Map<String, String> SWITCHES =
            Map.of(
                    "ZOO_STANDALONE_ENABLED", "standaloneEnabled",
                    "ZOO_ADMINSERVER_ENABLED", "admin.enableServer",
                    "ZOO_ENABLE_ADMIN_SERVER", "admin.enableServer",
                    "ZOO_RECONFIG_ENABLED", "reconfigEnabled",
                    "ZOO_LISTEN_ALLIPS_ENABLED", "quorumListenOnAllIPs");

    private final Variables variables;
    private final Path root;
    private final boolean isBitnami;
    private final Path dataDir;
    private final @Nullable Path mountedFile;
    private final String myid;
    private final Map<String, String> keys = new LinkedHashMap<>();
    private @Nullable String jaas;

    /// @param root the container's root directory
    public ImageConfig(Variables variables, Path root) throws InvalidConfig {
        this.variables = variables;
        this.root = root;
        // Bitnami's image does not start without one of the first two.
        isBitnami =
                variables.get("ALLOW_ANONYMOUS_LOGIN") != null
                        || variables.get("ZOO_ENABLE_AUTH") != null
                        || variables.get("ZOO_SERVER_ID") != null;
        dataDir = directory("ZOO_DATA_DIR", isBitnami ? "bitnami/zookeeper/data" : "data");
        Path file =
                directory("ZOO_CONF_DIR", isBitnami ? "opt/bitnami/zookeeper/conf" : "conf")
                        .resolve("zoo.cfg");
        mountedFile = Files.exists(file) ? file : null;
        myid = variables.get("ZOO_MY_ID", variables.get("ZOO_SERVER_ID", "1"));
        if (mountedFile == null) {
            readKeys();
        }
    }

    public Path dataDir() {
        return dataDir;
    }

    /// Returns the mounted `zoo.cfg`, or where [#text] belongs if there is none.
    public Path file() {
        return mountedFile == null ? dataDir.resolve("generated-zoo.cfg") : mountedFile;
    }

    /// Returns the content of [#file], or null if the file is mounted.
    public @Nullable String text() {
        return mountedFile != null
                ? null
                : keys.entrySet().stream()
                        .map(key ->
                                key.getKey()
                                        + "="
                                        + key.getValue()
                                                .replace("\\", "\\\\")
                                                .replace("\n", "\\n")
                                                .replace("\r", "\\r")
                                        + "\n")
                        .collect(
                                Collectors.joining(
                                        "",
                                        "# Generated from environment variables at every start.\n",
                                        ""));
    }

    public Path jaasFile() {
        return dataDir.resolve("generated-jaas.conf");
    }

    /// Returns the content of [#jaasFile], or null if SASL is off.
    public @Nullable String jaas() {
        return jaas;
    }

    /// Returns the id for a data directory that has no file `myid` yet.
    public String myid() {
        return myid;
    }

    /// Returns the replaced image's default directory for ZooKeeper's transaction logs.
    ///
    /// Ensemble's own log does not go there: the official image declares it as a volume, which many
    /// deployments do not persist, and a member that has lost its log does not start.
    public Path defaultLogDirOfZooKeeper() {
        return isBitnami ? dataDir : root.resolve("datalog");
    }

    private Path directory(String variable, String defaultValue) throws InvalidConfig {
        String value = variables.get(variable);
        return value == null ? root.resolve(defaultValue) : Path.of(value);
    }

    private void readKeys() throws InvalidConfig {
        keys.put("dataDir", dataDir.toString());
        keys.put("tickTime", "2000");
        keys.put("initLimit", isBitnami ? "10" : "5");
        keys.put("syncLimit", isBitnami ? "5" : "2");
        if (isBitnami) {
            keys.put("4lw.commands.whitelist", "srvr, mntr");
        }
        for (var each : KEYS.entrySet()) {
            copy(each.getKey(), each.getValue());
        }
        for (var each : SWITCHES.entrySet()) {
            if (variables.get(each.getKey()) != null) {
                keys.put(each.getValue(), String.valueOf(variables.isOn(each.getKey(), false)));
            }
        }
        if (variables.isOn("ZOO_ENABLE_PROMETHEUS_METRICS", false)) {
            keys.put("metricsProvider.className", PROMETHEUS);
            copy("ZOO_PROMETHEUS_METRICS_PORT_NUMBER", "metricsProvider.httpPort");
        }
        readServers();
        readTls();
        readAuthentication();
        for (String line : variables.words("ZOO_CFG_EXTRA", "")) {
            putLine("ZOO_CFG_EXTRA", line);
        }
    }

    private void copy(String variable, String key) throws InvalidConfig {
        String value = variables.get(variable);
        if (value != null) {
            keys.put(key, value);
        }
    }

    private void putLine(String variable, String line) throws InvalidConfig {
        String[] parts = line.split("=", 2);
        if (parts.length < 2) {
            throw new InvalidConfig(
                    "invalid entry '"
                            + line
                            + "' in "
                            + variable
                            + ": expected KEY=VALUE, separated by spaces");
        }
        keys.put(parts[0], parts[1]);
    }

    /// The official image has `server.1=HOST:2888:3888;2181`. Bitnami's has `HOST:2888:3888`, with
    /// the id after `::` or else by position.
    private void readServers() throws InvalidConfig {
        List<String> servers = variables.words("ZOO_SERVERS", isBitnami ? ",;" : "");
        for (int i = 0; i < servers.size(); i++) {
            String server = servers.get(i);
            if (server.startsWith("server.")) {
                putLine("ZOO_SERVERS", server);
            } else if (server.matches(".*\\d::\\d+")) {
                int split = server.lastIndexOf("::");
                keys.put("server." + server.substring(split + 2), server.substring(0, split));
            } else {
                keys.put("server." + (i + 1), server);
            }
        }
        if (servers.stream().noneMatch(server -> server.contains(";"))) {
            keys.put(
                    "clientPort",
                    variables.get("ZOO_PORT_NUMBER", variables.get("ZOO_PORT", "2181")));
        }
        if (servers.size() > 1
                && servers.stream().anyMatch(server -> server.matches("(.*=)?0\\.0\\.0\\.0:.*"))) {
            // As in ZooKeeper. Members of earlier releases also need this with such lines.
            keys.put("bootstrap", "majority");
        }
    }

    private void readTls() throws InvalidConfig {
        if (variables.isOn("ZOO_TLS_CLIENT_ENABLE", false)) {
            keys.put("secureClientPort", variables.get("ZOO_TLS_PORT_NUMBER", "3181"));
            copyStores("ZOO_TLS_CLIENT_", "ssl.");
            copy("ZOO_TLS_CLIENT_AUTH", "ssl.clientAuth");
        }
        if (variables.isOn("ZOO_TLS_QUORUM_ENABLE", false)) {
            keys.put("sslQuorum", "true");
            copyStores("ZOO_TLS_QUORUM_", "ssl.quorum.");
            copy("ZOO_TLS_QUORUM_CLIENT_AUTH", "ssl.quorum.clientAuth");
        }
    }

    private void copyStores(String variable, String key) throws InvalidConfig {
        copy(variable + "KEYSTORE_FILE", key + "keyStore.location");
        copy(variable + "KEYSTORE_PASSWORD", key + "keyStore.password");
        copy(variable + "TRUSTSTORE_FILE", key + "trustStore.location");
        copy(variable + "TRUSTSTORE_PASSWORD", key + "trustStore.password");
    }

    private void readAuthentication() throws InvalidConfig {
        if (variables.isOn("ZOO_ENABLE_QUORUM_AUTH", false) && !keys.containsKey("sslQuorum")) {
            throw new InvalidConfig(
                    "ZOO_ENABLE_QUORUM_AUTH needs ZOO_TLS_QUORUM_ENABLE: members authenticate each"
                            + " other by TLS, not by SASL");
        }
        if (!variables.isOn("ZOO_ENABLE_AUTH", false)) {
            return;
        }
        List<String> users = variables.words("ZOO_SERVER_USERS", ",;");
        List<String> passwords = variables.words("ZOO_SERVER_PASSWORDS", ",;");
        if (users.isEmpty() || users.size() != passwords.size()) {
            throw new InvalidConfig(
                    "ZOO_ENABLE_AUTH needs one entry in ZOO_SERVER_PASSWORDS for each in ZOO_SERVER_USERS, but there are %d and %d"
                            .formatted(passwords.size(), users.size()));
        }
        var text =
                new StringBuilder(
                        "Server {\n  org.apache.zookeeper.server.auth.DigestLoginModule required");
        for (int i = 0; i < users.size(); i++) {
            text.append("\n  ")
                    .append(quoted("user_" + users.get(i)))
                    .append('=')
                    .append(quoted(passwords.get(i)));
        }
        jaas = text.append(";\n};\n").toString();
        keys.put("java.security.auth.login.config", jaasFile().toString());
    }

    private static String quoted(String text) {
        return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }
}
