package dev.ensemble.server.admin;

import dev.ensemble.server.client.ClientReports;
import dev.ensemble.server.client.stats.ClientCounter;
import dev.ensemble.server.client.stats.ClientStats;
import dev.ensemble.server.client.stats.ConnectionInfo;
import dev.ensemble.server.client.stats.ServerInfo;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.ConfigKeys;
import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.http.JsonObject;
import dev.ensemble.server.loop.Checkpointer;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.status.CompatStatus;
import dev.ensemble.server.status.Metrics;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.Peer;

import org.jspecify.annotations.Nullable;

import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.ToIntFunction;

/// Fills in the replies of [AdminCommands], with ZooKeeper's field names and formats.
public final class AdminReports {
    private final StatusSource statusSource;
    private final CompatStatus zooKeeperStatus;
    private final Metrics metrics;

    public AdminReports(StatusSource statusSource, CompatStatus zooKeeperStatus, Metrics metrics) {
        this.statusSource = statusSource;
        this.zooKeeperStatus = zooKeeperStatus;
        this.metrics = metrics;
    }

    private ClientReports clientReports() {
        return statusSource.clients().reports();
    }

    /// Returns whether the member has no leader and serves read-only clients.
    boolean isReadOnly() {
        return statusSource.clients().isReadOnly();
    }

    void configuration(JsonObject json, MemberStatus status) {
        Config config = statusSource.config();
        json.put("client_port", CompatStatus.port(config.clients().endpoint()))
                .put("data_dir", String.valueOf(zooKeeperStatus.settings().get("dataDir")))
                .put("data_log_dir", String.valueOf(zooKeeperStatus.settings().get("dataLogDir")))
                .put("tick_time", config.timing().tickMillis())
                .put("max_client_cnxns", config.clients().port().maxPerAddress())
                .put("min_session_timeout", config.timing().minSessionTimeoutMillis())
                .put("max_session_timeout", config.timing().maxSessionTimeoutMillis())
                .put("server_id", zooKeeperStatus.settings().get("serverId"))
                .put("client_port_listen_backlog", config.clients().port().backlog());
    }

    CompletionStage<?> connections(JsonObject json, MemberStatus status) {
        return connections(json, false);
    }

    /// @param brief whether to leave out the values of the session
    CompletionStage<?> connections(JsonObject json, boolean brief) {
        return clientReports()
                .connections()
                .thenAccept(all -> {
                    json.put("connections", views(all, false, brief));
                    json.put("secure_connections", views(all, true, brief));
                });
    }

    private static List<Map<String, @Nullable Object>> views(
            List<ConnectionInfo> all, boolean secure, boolean brief) {
        return all.stream()
                .filter(each -> each.secure() == secure)
                .map(each -> view(each, brief))
                .toList();
    }

    private static Map<String, @Nullable Object> view(ConnectionInfo from, boolean brief) {
        var json =
                new JsonObject()
                        .put("remote_socket_address", address(from.remote()))
                        .put("interest_ops", from.interest())
                        .put("outstanding_requests", from.queued())
                        .put("packets_received", from.totals().received())
                        .put("packets_sent", from.totals().sent());
        if (!brief) {
            json.put("session_id", from.session())
                    .put("last_operation", from.last().operation())
                    .put("established", from.totals().establishedMillis())
                    .put("session_timeout", from.timeoutMillis())
                    .put("last_cxid", from.last().xid())
                    .put("last_zxid", from.last().zxid())
                    .put("last_response_time", from.last().responseMillis())
                    .put("last_latency", from.last().latencyMillis())
                    .put("min_latency", from.totals().minLatency())
                    .put("avg_latency", from.totals().avgLatency())
                    .put("max_latency", from.totals().maxLatency());
        }
        return json.fields();
    }

    private static String address(InetSocketAddress address) {
        return new Endpoint(address.getAddress().getHostAddress(), address.getPort()).toString();
    }

    void digests(JsonObject json, MemberStatus status) {
        json.put(
                "digests",
                statusSource.clients().digests().stream()
                        .map(each ->
                                new JsonObject()
                                        .put("zxid", each.zxid())
                                        .put("digest", each.digest())
                                        .put("digest_version", 2)
                                        .fields())
                        .toList());
    }

    CompletionStage<?> dump(JsonObject json, MemberStatus status) {
        return zooKeeperStatus
                .sessionDeadlines()
                .thenAccept(deadlines -> {
                    json.put(
                            "expiry_time_to_session_ids",
                            deadlines == null ? Map.of() : byText(deadlines));
                    var ephemerals = new TreeMap<Long, List<String>>();
                    // The status is published only periodically, so its tree may be stale.
                    Tree tree = statusSource.tree();
                    tree.forEachSession(session -> {
                        List<String> paths = tree.ephemerals(session.id());
                        if (!paths.isEmpty()) {
                            ephemerals.put(session.id(), paths);
                        }
                    });
                    json.put("session_id_to_ephemeral_paths", byText(ephemerals));
                });
    }

    /// Converts the keys to strings, as JSON requires.
    private static <V> Map<String, V> byText(Map<?, V> map) {
        var texts = new LinkedHashMap<String, V>();
        map.forEach((key, value) -> texts.put(String.valueOf(key), value));
        return texts;
    }

    CompletionStage<?> watches(JsonObject json, MemberStatus status) {
        return clientReports()
                .watches()
                .thenAccept(report ->
                        json.put("session_id_to_watched_paths", byText(report.bySession())));
    }

    CompletionStage<?> watchesByPath(JsonObject json, MemberStatus status) {
        return clientReports()
                .watches()
                .thenAccept(report -> json.put("path_to_session_ids", report.byPath()));
    }

    CompletionStage<?> watchSummary(JsonObject json, MemberStatus status) {
        return clientReports()
                .watchSummary()
                .thenAccept(report ->
                        json.put("num_connections", report.sessions())
                                .put("num_paths", report.paths())
                                .put("num_total_watches", report.watches()));
    }

    void traceMask(JsonObject json, MemberStatus status) {
        json.put("tracemask", statusSource.clients().traceMask());
    }

    void lastSnapshot(JsonObject json, MemberStatus status) {
        Checkpointer checkpointer = statusSource.storage().checkpointer();
        json.put("zxid", Long.toHexString(checkpointer.storedZxid()))
                .put("timestamp", checkpointer.storedSeconds());
    }

    static void observers(JsonObject json, MemberStatus status) {
        json.put("synced_observers", status.leadership().learners().size())
                .put(
                        "observers",
                        status.leadership().learners().stream()
                                .map(learner ->
                                        new JsonObject().put("sid", learner.myid()).fields())
                                .toList());
    }

    void dirs(JsonObject json, MemberStatus status) {
        json.put("datadir_size", zooKeeperStatus.dataBytes())
                .put("logdir_size", zooKeeperStatus.logBytes());
    }

    void environment(JsonObject json, MemberStatus status) {
        zooKeeperStatus.environment().forEach(json::put);
    }

    void initialConfiguration(JsonObject json, MemberStatus status) {
        json.put("initial_configuration", statusSource.config().file().textWithoutSecrets());
    }

    void leader(JsonObject json, MemberStatus status) {
        if (statusSource.config().membership().standalone()) {
            json.put("error", "server is not initialized");
            return;
        }
        QuorumConfig.Server leader = status.configuration().members().get(status.leader());
        json.put("is_leader", status.isLeader())
                .put("leader_id", status.leader())
                .put("leader_ip", leader == null ? "" : leader.host());
    }

    void monitor(JsonObject json, MemberStatus status) {
        json.put("version", zooKeeperStatus.version()).put("server_state", zooKeeperStatus.mode());
        String state = zooKeeperStatus.peerState();
        if (state != null) {
            json.put("peer_state", state);
        }
        metrics.clientMetrics().forEach(sample -> sample.mntrEntries().forEach(json::put));
        metrics.memberMetrics().forEach(sample -> sample.mntrEntries().forEach(json::put));
    }

    void serverStats(JsonObject json, MemberStatus status) {
        ClientStats stats = statusSource.clients().stats();
        JsonObject sizes = sizes(stats.responses());
        json.put("version", zooKeeperStatus.version())
                .put("read_only", isReadOnly())
                .put(
                        "server_stats",
                        new JsonObject()
                                .put("packets_sent", stats.sent())
                                .put("packets_received", stats.received())
                                .put(
                                        "fsync_threshold_exceed_count",
                                        statusSource.storage().log().slowSyncs())
                                .put("client_response_stats", sizes.fields())
                                .put("provider_null", false)
                                .put("server_state", zooKeeperStatus.mode())
                                .put("outstanding_requests", stats.outstanding())
                                .put("min_latency", stats.minLatencyMillis())
                                .put("avg_latency", stats.avgLatencyMillis())
                                .put("max_latency", stats.maxLatencyMillis())
                                .put("data_dir_size", zooKeeperStatus.dataBytes())
                                .put("log_dir_size", zooKeeperStatus.logBytes())
                                .put("last_processed_zxid", status.progress().committedZxid())
                                .put("num_alive_client_connections", stats.connections())
                                .put("uptime", statusSource.uptimeMillis())
                                .put(
                                        "auth_failed_count",
                                        stats.counters()
                                                .getOrDefault(ClientCounter.AUTH_FAILED_COUNT, 0L)))
                .put("client_response", sizes);
        ServerInfo.ProposalSizes proposals = zooKeeperStatus.proposalSizes();
        if (proposals != null) {
            json.put(
                    "proposal_stats",
                    sizes(
                            new ClientStats.ResponseSizes(
                                    proposals.last(), proposals.min(), proposals.max())));
        }
        json.put("node_count", status.usage().tree().znodeCount() + 1);
    }

    private static JsonObject sizes(ClientStats.ResponseSizes sizes) {
        return new JsonObject()
                .put("last_buffer_size", sizes.last())
                .put("min_buffer_size", sizes.min())
                .put("max_buffer_size", sizes.max());
    }

    static void properties(JsonObject json, MemberStatus status) {
        var sorted = new TreeMap<String, String>();
        System.getProperties()
                .forEach((key, value) ->
                        sorted.put("" + key, ConfigKeys.isSecret("" + key) ? "***" : "" + value));
        sorted.forEach(json::put);
    }

    void votingView(JsonObject json, MemberStatus status) {
        var view = new TreeMap<String, Object>();
        if (!statusSource.config().membership().standalone()) {
            status.configuration().members().values().stream()
                    .filter(member -> member.role() == QuorumConfig.Role.PARTICIPANT)
                    .forEach(member -> view.put("" + member.myid(), view(member)));
        }
        json.put("current_config", view);
    }

    private static Map<String, @Nullable Object> view(QuorumConfig.Server member) {
        return new JsonObject()
                .put("server_addresses", shown(member, QuorumConfig.Server.Address::port))
                .put("election_addresses", shown(member, QuorumConfig.Server.Address::electionPort))
                .put("client_address", member.client() == null ? "" : member.client())
                .put("learner_type", member.role().text())
                .fields();
    }

    private static List<String> shown(
            QuorumConfig.Server member, ToIntFunction<QuorumConfig.Server.Address> port) {
        return member.addresses().stream()
                .map(each -> new Endpoint(each.host(), port.applyAsInt(each)).toString())
                .toList();
    }

    void zabState(JsonObject json, MemberStatus status) {
        if (statusSource.config().membership().standalone()) {
            json.put("voting", false).put("zabstate", "");
            return;
        }
        QuorumConfig.Server self =
                status.configuration().members().get(statusSource.config().myid());
        json.put("myid", statusSource.config().myid())
                .put("is_leader", status.isLeader())
                .put(
                        "quorum_address",
                        self == null ? null : addresses(self, QuorumConfig.Server.Address::port))
                .put(
                        "election_address",
                        self == null
                                ? null
                                : addresses(self, QuorumConfig.Server.Address::electionPort))
                .put("client_address", self == null ? null : self.client())
                .put("voting", status.configuration().isVoter(statusSource.config().myid()))
                .put("last_zxid", Zxid.text(status.progress().committedZxid()))
                .put("zab_epoch", Zxid.epoch(status.progress().committedZxid()))
                .put("zab_counter", Zxid.counter(status.progress().committedZxid()))
                .put("zabstate", phase(status.role()));
    }

    private static JsonObject addresses(
            QuorumConfig.Server member, ToIntFunction<QuorumConfig.Server.Address> port) {
        List<String> all = shown(member, port);
        List<Integer> ports = member.addresses().stream().map(port::applyAsInt).distinct().toList();
        return new JsonObject()
                .put("empty", false)
                .put("all_addresses", all)
                .put("wildcard_addresses", ports.stream().map(each -> "0.0.0.0:" + each).toList())
                .put("all_ports", ports)
                .put(
                        "all_host_strings",
                        all.stream().map(each -> each.substring(0, each.lastIndexOf(':'))).toList())
                .put("reachable_address", all.getFirst())
                .put("all_reachable_addresses", all)
                .put("all_reachable_addresses_or_all", all)
                .put("reachable_or_one", all.getFirst())
                .put("one", all.getFirst());
    }

    private static String phase(Peer.RoleName role) {
        return switch (role) {
            case LOOKING -> "election";
            case LEARNER -> "synchronization";
            case LEADER, FOLLOWER, OBSERVER -> "broadcast";
        };
    }
}
