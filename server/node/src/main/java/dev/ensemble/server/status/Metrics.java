package dev.ensemble.server.status;

import com.sun.management.UnixOperatingSystemMXBean;

import dev.ensemble.server.client.stats.ClientCounter;
import dev.ensemble.server.client.stats.ClientStats;
import dev.ensemble.server.client.stats.ClientSummary;
import dev.ensemble.server.client.stats.ServerInfo.ProposalSizes;
import dev.ensemble.server.loop.MemberStatistics;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.loop.Watchdog;
import dev.ensemble.server.member.TreeUsage;
import dev.ensemble.server.memory.MemoryBudget;
import dev.ensemble.server.memory.MemoryShare;
import dev.ensemble.server.metrics.Summary;
import dev.ensemble.server.metrics.SummarySnapshot;
import dev.ensemble.server.process.PauseMonitor;
import dev.ensemble.server.store.RecoveredData;
import dev.ensemble.server.store.log.LogMetrics;
import dev.ensemble.server.zab.LookingCause;
import dev.ensemble.server.zab.Peer;

import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;

/// The metrics of a member under ZooKeeper's names, for `mntr`, the admin port and Prometheus. The
/// JVM's own metrics come from Micrometer.
///
/// This class writes Prometheus' text format itself, since Prometheus' library would append
/// `_total` to counter names, which would break ZooKeeper's dashboards.
public final class Metrics implements AutoCloseable {

    /// The statistics that only metrics show.
    ///
    /// @param pauses null if the pause monitor is off
    public record Sources(
            MemoryBudget memory,
            MemberStatistics times,
            StartupStats start,
            @Nullable PauseMonitor pauses) {}

    /// Statistics of the last startup.
    ///
    /// @param loadMicros time to load the data
    /// @param transactions number of transactions that were read from the log
    /// @param wasDamaged whether some data was unusable, and must be copied from other members
    public record StartupStats(
            SummarySnapshot loadMicros, SummarySnapshot transactions, boolean wasDamaged) {
        public static StartupStats of(long nanos, RecoveredData recovered) {
            var micros = new Summary();
            micros.add(nanos / 1000);
            var read = new Summary();
            read.add(recovered.log().size());
            return new StartupStats(
                    micros.snapshot(), read.snapshot(), recovered.hasMovedDataAside());
        }
    }

    private final StatusSource statusSource;
    private final @Nullable PrometheusMeterRegistry jvm;
    private final @Nullable JvmGcMetrics gc;

    public Metrics(StatusSource statusSource, boolean exportJvm) {
        this.statusSource = statusSource;
        if (exportJvm) {
            jvm = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
            gc = new JvmGcMetrics();
            gc.bindTo(jvm);
            new JvmMemoryMetrics().bindTo(jvm);
            new JvmThreadMetrics().bindTo(jvm);
            new ProcessorMetrics().bindTo(jvm);
            new FileDescriptorMetrics().bindTo(jvm);
            new UptimeMetrics().bindTo(jvm);
        } else {
            jvm = null;
            gc = null;
        }
    }

    /// Returns all metrics in Prometheus' text format.
    public String prometheusPage() {
        var page = new StringBuilder();
        List<Metric> all = new ArrayList<>(clientMetrics());
        all.addAll(memberMetrics());
        all.forEach(sample -> page.append(sample.prometheusLines()));
        if (jvm != null) {
            page.append(JvmMetrics.page());
            page.append(jvm.scrape());
        }
        return page.toString();
    }

    @Override
    public void close() {
        if (gc != null) {
            gc.close();
        }
        if (jvm != null) {
            jvm.close();
        }
    }

    /// Returns the metrics that `mntr` shows first; empty while the member starts.
    public List<Metric> clientMetrics() {
        MemberStatus status = statusSource.latest();
        if (status == null) {
            return List.of();
        }
        ClientStats stats = statusSource.clients().stats();
        var to = new MetricList();
        to.gauge("avg_latency", "Average latency of requests in ms", stats.avgLatencyMillis());
        to.gauge("min_latency", "Lowest latency of a request in ms", stats.minLatencyMillis());
        to.gauge("max_latency", "Highest latency of a request in ms", stats.maxLatencyMillis());
        to.gauge("packets_received", "Requests received", stats.received());
        to.gauge("packets_sent", "Replies and events sent", stats.sent());
        to.gauge("num_alive_connections", "Client connections", stats.connections());
        to.gauge("outstanding_requests", "Pending requests", stats.outstanding());
        to.gauge(
                "znode_count",
                "Znodes, with the root counted twice as in ZooKeeper",
                status.usage().tree().znodeCount() + 1);
        to.gauge("watch_count", "Watches of all kinds", stats.watches());
        to.gauge("ephemerals_count", "Ephemeral znodes", status.usage().tree().ephemeralCount());
        to.gauge(
                "approximate_data_size",
                "Bytes of paths and data",
                status.usage().tree().approximateDataSize());
        to.gauge("global_sessions", "Sessions", status.usage().tree().sessionCount());
        to.gauge("local_sessions", "Local sessions", status.usage().localSessions());
        return to.metrics;
    }

    /// Returns the metrics that `mntr` shows after those of [#clientMetrics].
    public List<Metric> memberMetrics() {
        MemberStatus status = statusSource.latest();
        if (status == null) {
            return List.of();
        }
        Sources sources = statusSource.metricSources();
        StorageStatus storage = statusSource.storage();
        var to = new MetricList();
        to.gauge("uptime", "Uptime in ms", statusSource.uptimeMillis());
        UnixOperatingSystemMXBean process = JvmMetrics.process();
        if (process != null) {
            long open = process.getOpenFileDescriptorCount();
            to.gauge("open_file_descriptor_count", "Open files and sockets", open);
            long most = process.getMaxFileDescriptorCount();
            to.gauge("max_file_descriptor_count", "Limit of open files and sockets", most);
        }
        addTraffic(to, statusSource.clients().stats());
        addMemory(to, sources.memory());
        addReplication(to, status);
        to.add(roundTrips());
        addTimes(to, sources.times());
        addLog(to, storage.log());
        to.gauge(
                "history_bytes",
                "Disk space that history uses",
                storage.historyBytes().getAsLong());
        addSpace(to, storage.space().get(), status);
        ScrubReport.addMetrics(to, storage.scrubber().status());
        to.flag(
                "former_zookeeper_leads",
                "1 if the ZooKeeper ensemble that this member replaced still has a leader",
                statusSource.formerZooKeeperWarning() != null);
        to.time(
                "snapshottime",
                "Time to write a checkpoint in ms",
                storage.checkpointer().flushMicros());
        addStartup(to, sources.start());
        PauseMonitor pauses = sources.pauses();
        if (pauses != null) {
            to.add(
                    new Metric.Distribution(
                            "jvm_pause_time_ms",
                            true,
                            1,
                            "Pauses of the whole process in ms",
                            pauses.millis()));
        }
        return to.metrics;
    }

    private static void addTraffic(MetricList to, ClientStats stats) {
        ClientStats.ResponseSizes sizes = stats.responses();
        to.gauge("last_client_response_size", "Bytes of the last reply", sizes.last());
        to.gauge("min_client_response_size", "Bytes of the smallest reply", sizes.min());
        to.gauge("max_client_response_size", "Bytes of the largest reply", sizes.max());
        for (ClientCounter each : ClientCounter.values()) {
            Number value = stats.counters().getOrDefault(each, 0L);
            if (each == ClientCounter.AUTH_FAILED_COUNT) {
                to.gauge(name(each), each.help(), value); // ZooKeeper has it as a gauge too.
            } else {
                to.counter(name(each), each.help(), value);
            }
        }
        for (ClientSummary each : ClientSummary.values()) {
            to.add(
                    new Metric.Distribution(
                            name(each),
                            each.isAdvanced(),
                            each.scale(),
                            each.help(),
                            stats.reading(each)));
        }
    }

    private static void addMemory(MetricList to, MemoryBudget memory) {
        for (MemoryShare share : memory.shares()) {
            String name = "memory_" + share.name();
            to.gauge(name + "_bytes", "Used " + share.description(), share.usedBytes());
            to.gauge(name + "_limit_bytes", "Limit of " + share.description(), share.limitBytes());
        }
    }

    private static String name(Enum<?> metric) {
        return metric.name().toLowerCase(Locale.ROOT);
    }

    private static void addReplication(MetricList to, MemberStatus status) {
        MemberStatus.Counts counts = status.counts();
        MemberStatus.Replication replication = counts.replication();
        to.gauge("quorum_size", "Voting members", status.configuration().voters().size());
        to.counter(
                "looking_count",
                "Elections that this member has started or joined",
                counts.leaderSearches());
        var losses = new TreeMap<String, Long>();
        for (LookingCause each : LookingCause.values()) {
            losses.put(name(each), counts.leaderSearchesByCause().getOrDefault(each, 0L));
        }
        to.add(
                new Metric.Labeled(
                        "looking_count_per_reason",
                        true,
                        "How often this member lost its leader or its leadership, by reason",
                        "key",
                        losses));
        to.counter("commit_count", "Transactions committed", replication.commits());
        to.counter(
                "early_commit_count",
                "Transactions that this follower committed before the leader's commit message",
                replication.earlyCommits());
        to.counter(
                "proposal_count", "Transactions proposed by this member", replication.proposals());
        to.counter("snap_count", "Snapshots promised to learners", replication.snapshotsPromised());
        to.counter(
                "diff_count", "Learners synchronized without a snapshot", replication.diffsSent());
        to.counter(
                "learner_proposal_received_count",
                "Proposals received from the leader",
                replication.proposalsReceived());
        to.counter(
                "learner_commit_received_count",
                "Commit messages received from the leader",
                replication.commitsReceived());
        to.counter(
                "stale_sessions_expired",
                "Sessions that expired because their client was silent",
                counts.expiredSessions());
        to.counter(
                "failed_requests",
                "Requests that failed because of an error in this member",
                counts.failedRequests());
        to.counter(
                "long_turns",
                "Iterations of the member's main loop that took more than 100 ms",
                counts.longTurns());
        to.gauge(
                "unsynced_write_age_ms",
                "Age of the oldest write that is not on this member's disk, in ms",
                status.health().unsyncedNanos() / 1_000_000);
        to.flag(
                "log_damaged",
                "1 while the log may lack acknowledged writes, and awaits repair by other members",
                status.health().isLogDamaged());
        to.gauge(
                "partitioned_pairs",
                "Pairs of running members that cannot reach each other",
                status.health().cuts().size());
        to.gauge(
                "voter_round_trip_ms",
                "Round trip to the most distant voter, in ms",
                status.health().roundTripNanos() / 1_000_000);
        if (status.isLeader()) {
            addLeader(to, status);
        }
    }

    private Metric roundTrips() {
        var millis = new TreeMap<Integer, Double>();
        statusSource
                .measuredLinks()
                .forEach((myid, link) -> millis.put(myid, fractionalMillis(link.roundTripNanos())));
        return new Metric.Labeled(
                "peer_round_trip_ms", false, "Round trip to another member, in ms", "peer", millis);
    }

    /// Rounds to a hundredth of a millisecond.
    static double fractionalMillis(long nanos) {
        return Math.round(nanos / 1e4) / 100.0;
    }

    private static void addLeader(MetricList to, MemberStatus status) {
        ProposalSizes sizes = status.counts().replication().proposalSizes();
        long voters =
                status.leadership().voters().stream()
                        .filter(voter -> isFollowerInSync(status, voter))
                        .count();
        long behind =
                status.leadership().voters().stream()
                        .filter(voter -> voter.connected() && !voter.inSync())
                        .count();
        to.gauge("synced_followers", "Followers in sync", voters);
        to.gauge(
                "learners",
                "Connected learners",
                voters + behind + status.leadership().learners().size());
        to.gauge(
                "synced_observers",
                "Connected members that do not vote",
                status.leadership().learners().size());
        to.gauge("pending_syncs", "Connected voters that are not in sync yet", behind);
        long led = (status.takenNanos() - status.leadership().sinceNanos()) / 1_000_000;
        to.gauge("leader_uptime", "Time as leader in ms", led);
        to.gauge("last_proposal_size", "Bytes of the last proposal", sizes.last());
        to.gauge("min_proposal_size", "Bytes of the smallest proposal", sizes.min());
        to.gauge("max_proposal_size", "Bytes of the largest proposal", sizes.max());
    }

    private static boolean isFollowerInSync(MemberStatus status, Peer.VoterInfo voter) {
        return voter.inSync() && voter.myid() != status.progress().identity().myid();
    }

    private static void addTimes(MetricList to, MemberStatistics statistics) {
        to.time("election_time", "Time of each election in ms", statistics.electionTime.snapshot());
        to.time(
                "unavailable_time",
                "Time without service in ms",
                statistics.unavailableTime.snapshot());
        to.time(
                "leader_unavailable_time",
                "Time without service in ms that ended with this member as the leader",
                statistics.leaderUnavailableTime.snapshot());
        to.time(
                "follower_sync_time",
                "Time of each synchronization as a follower in ms",
                statistics.followerSyncTime.snapshot());
        to.time(
                "observer_sync_time",
                "Time of each synchronization as an observer in ms",
                statistics.observerSyncTime.snapshot());
        to.add(
                new Metric.Distribution(
                        "quorum_ack_latency",
                        true,
                        MetricList.MICROS,
                        "Time from a proposal of this leader to its commit in ms",
                        statistics.quorumAckLatency.snapshot()));
    }

    private static void addSpace(MetricList to, Watchdog.DiskSpace space, MemberStatus status) {
        to.gauge("disk_free_bytes", "Free bytes of the data directory's disk", space.freeBytes());
        to.flag("disk_low", "1 if less than the low-water mark is free", space.low());
        to.flag(
                "disk_resting",
                "1 if this member is paused because its disk is full",
                status.usage().paused());
        to.flag(
                "disk_growth_refused",
                "1 if this leader rejects writes that need space, since no quorum has space",
                status.usage().rejectsGrowth());
        addTreeUsage(to, status.usage().treeUsage());
    }

    private static void addTreeUsage(MetricList to, TreeUsage usage) {
        to.gauge("tree_heap_bytes", "Estimated heap size of the tree", usage.bytes());
        to.gauge(
                "tree_quota_bytes",
                "Heap size of the tenants if each uses up its quota",
                usage.quotaBytes());
        to.gauge(
                "tree_capacity_bytes",
                "Size of the tree that this member can hold",
                usage.capacityBytes());
        to.gauge(
                "tree_limit_bytes",
                "Size of the tree that the smallest voter can hold",
                usage.limitBytes());
        to.gauge("tree_used_percent", "Size of the tree in percent of its limit", usage.percent());
        to.flag(
                "tree_growth_refused",
                "1 if writes that grow the tree are rejected",
                usage.isFull());
    }

    private static void addLog(MetricList to, LogMetrics log) {
        to.time("fsynctime", "Time of each sync of the log in ms", log.syncMicros());
        to.summary(
                "sync_processor_batch_size",
                "Transactions in each sync of the log",
                log.batchEntries());
        to.counter("log_bytes", "Bytes written to the log", log.bytes());
    }

    private static void addStartup(MetricList to, StartupStats start) {
        to.flag(
                "data_put_aside",
                "1 if corrupt data was moved aside at startup, to be copied from other members",
                start.wasDamaged());
        to.time("dbinittime", "Time to load the data at startup in ms", start.loadMicros());
        to.summary(
                "startup_txns_loaded",
                "Transactions replayed from the log at startup",
                start.transactions());
    }
}
