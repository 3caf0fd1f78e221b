package dev.ensemble.server.status;

import dev.ensemble.server.admin.api.RebalanceReport;
import dev.ensemble.server.admin.api.StatusJson;
import dev.ensemble.server.admin.api.StatusJson.SuperUser;
import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.client.ClientServer;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.link.Links;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.loop.Watchdog;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.liveness.IdleLimit;
import dev.ensemble.server.zab.liveness.Liveness;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// The source of a member's status for the admin port, four-letter words and metrics: the newest
/// [MemberStatus], and the parts that keep their own statistics. Thread-safe.
///
/// [#started] sets the parts once, at the end of startup; until then the member counts as starting.
public final class StatusSource {
    /// Questions to the threads of a member.
    ///
    /// @param stuckAt returns which thread is stuck at a monotonic time; null if none is
    /// @param sessionDeadlines asks the peer thread for its sessions, by monotonic deadline
    public record MemberThreads(
            LongFunction<@Nullable String> stuckAt,
            Supplier<CompletionStage<@Nullable SortedMap<Long, List<Long>>>> sessionDeadlines) {}

    private static final long STALE_NANOS = IdleLimit.MAX_NANOS + 1_000_000_000L;
    private static final long STUCK_NANOS = 10_000_000_000L;
    private static final long READY_NANOS = 10_000_000_000L;
    private static final int MAX_COMMIT_COUNTS = 11;

    private record Rebalancing(RebalanceReport report, long updatedNanos) {}

    private record CommitCount(long nanos, long commits) {}

    private volatile Config config;
    private final QuorumConfig declaredAtStart;
    private final LongSupplier nanoClock;
    private final long startNanos;
    private final Object commitCountLock = new Object();
    private final ArrayList<CommitCount> commitCounts = new ArrayList<>();

    // Written once, before `isStarted`, which publishes them.
    private @Nullable ClientServer clients;
    private @Nullable Links links;
    private @Nullable StorageStatus storage;
    private @Nullable SecurityStatus security;
    private Metrics.@Nullable Sources metricSources;
    private @Nullable MemberThreads threads;
    private List<String> startWarnings = List.of();
    private volatile boolean isStarted;

    private volatile @Nullable MemberStatus latest;
    private volatile boolean draining;
    private volatile @Nullable String formerZooKeeperWarning;
    private volatile ReloadStatus reloadStatus;
    private volatile @Nullable Rebalancing rebalancing;

    /// @param clock monotonic time in ns
    public StatusSource(Config config, LongSupplier clock) {
        this.config = config;
        this.declaredAtStart = config.membership().declared();
        this.reloadStatus = new ReloadStatus(List.of(), null, config.warnings());
        this.nanoClock = clock;
        this.startNanos = clock.getAsLong();
    }

    /// @param links null for a standalone server
    public void started(
            ClientServer clients,
            @Nullable Links links,
            StorageStatus storage,
            SecurityStatus security,
            Metrics.Sources metricSources,
            MemberThreads threads,
            List<String> startWarnings) {
        this.clients = clients;
        this.links = links;
        this.storage = storage;
        this.security = security;
        this.metricSources = metricSources;
        this.threads = threads;
        this.startWarnings = startWarnings;
        isStarted = true;
    }

    /// Called by the peer thread with each new status.
    public void update(MemberStatus status) {
        latest = status;
        synchronized (commitCountLock) {
            if (commitCounts.isEmpty()
                    || status.takenNanos() - commitCounts.getLast().nanos() >= 1_000_000_000L) {
                commitCounts.add(
                        new CommitCount(
                                status.takenNanos(), status.counts().replication().commits()));
                if (commitCounts.size() > MAX_COMMIT_COUNTS) {
                    commitCounts.removeFirst();
                }
            }
        }
    }

    /// Returns a warning while the ZooKeeper ensemble that this member replaced has a leader.
    public @Nullable String formerZooKeeperWarning() {
        return formerZooKeeperWarning;
    }

    public void formerZooKeeperWarning(@Nullable String warning) {
        formerZooKeeperWarning = warning;
    }

    public void rebalanced(RebalanceReport report) {
        rebalancing = new Rebalancing(report, nanoClock.getAsLong());
    }

    StatusJson.Rebalance rebalance() {
        Rebalancing last = rebalancing;
        return last == null
                ? new StatusJson.Rebalance("none", null, null, 0)
                : new StatusJson.Rebalance(
                        last.report().state(),
                        last.report().id(),
                        last.report().message(),
                        (nanoClock.getAsLong() - last.updatedNanos()) / 1_000_000_000);
    }

    public void beginDrain() {
        draining = true;
    }

    /// Returns the configuration in use.
    public Config config() {
        return config;
    }

    /// Returns the committed members or, before there are any, those that this member would form a
    /// new ensemble with.
    public QuorumConfig members(MemberStatus status) {
        return status.configuration().version() == 0 ? declaredAtStart : status.configuration();
    }

    public ReloadStatus reloadStatus() {
        return reloadStatus;
    }

    /// Records the result of a configuration reload.
    public void reloaded(Config inForce, ReloadStatus status) {
        config = inForce;
        reloadStatus = status;
    }

    /// Returns the newest status; null until the member has started.
    public @Nullable MemberStatus latest() {
        return isStarted ? latest : null;
    }

    private <T> T whenStarted(Supplier<@Nullable T> field) {
        T value = isStarted ? field.get() : null;
        if (value == null) {
            throw new IllegalStateException("the member has not started");
        }
        return value;
    }

    public ClientServer clients() {
        return whenStarted(() -> clients);
    }

    /// Returns the tree that clients see, which may be newer than that of the status.
    public Tree tree() {
        return clients().tree();
    }

    public AuthSchemes schemes() {
        return security().schemes();
    }

    public StorageStatus storage() {
        return whenStarted(() -> storage);
    }

    SecurityStatus security() {
        return whenStarted(() -> security);
    }

    public Metrics.Sources metricSources() {
        return whenStarted(() -> metricSources);
    }

    MemberThreads threads() {
        return whenStarted(() -> threads);
    }

    /// Returns the linked members whose round trip has been measured, by myid.
    SortedMap<Integer, Liveness.OfMember> measuredLinks() {
        var measured = new TreeMap<>((links == null ? Liveness.NONE : links.liveness()).members());
        measured.values().removeIf(link -> link.roundTripNanos() == 0);
        return measured;
    }

    boolean isDraining() {
        return draining;
    }

    public long uptimeMillis() {
        return (nanoClock.getAsLong() - startNanos) / 1_000_000;
    }

    /// Returns which thread is stuck; null if none is, or they have not started yet.
    public @Nullable String stuckThread() {
        MemberStatus status = latest;
        long nanos = nanoClock.getAsLong();
        if (status != null && nanos - status.takenNanos() >= STUCK_NANOS) {
            return "the peer thread is stuck";
        }
        return isStarted ? threads().stuckAt().apply(nanos) : null;
    }

    /// Returns how long the member has been out of sync with a leader; 0 if it is in sync.
    long outOfSyncMillis(MemberStatus status) {
        return outOfSyncNanos(status) / 1_000_000;
    }

    private long outOfSyncNanos(MemberStatus status) {
        long nanos = nanoClock.getAsLong();
        boolean fresh = nanos - status.takenNanos() < STALE_NANOS;
        return fresh && status.isInSync() ? 0 : nanos - status.progress().inSyncNanos();
    }

    /// Returns why the member is not ready for clients; null if it is.
    public @Nullable String reasonNotReady() {
        MemberStatus status = latest();
        if (status == null) {
            return "starting";
        }
        if (draining) {
            return "draining";
        }
        if (status.configuration().version() == 0
                || !status.configuration().members().containsKey(config.myid())) {
            return "not a member of a committed configuration" + withReason(status);
        }
        if (status.usage().paused()) {
            return "the disk is nearly full";
        }
        if (status.health().problem() != null) {
            return status.health().problem();
        }
        if (!status.progress().everInSync()) {
            return "not in sync yet" + withReason(status);
        }
        if (clients().isStalled()) {
            return "requests of clients are waiting for memory";
        }
        if (outOfSyncNanos(status) >= READY_NANOS) {
            return "out of sync for " + outOfSyncMillis(status) + " ms" + withReason(status);
        }
        return null;
    }

    /// Returns a lower bound on how long the member has been unready.
    public long unreadyMillis() {
        MemberStatus status = latest();
        return status == null || !status.progress().everInSync()
                ? uptimeMillis()
                : Math.max(0, outOfSyncNanos(status) - READY_NANOS) / 1_000_000;
    }

    private String withReason(MemberStatus status) {
        var reasons = new ArrayList<>(status.health().cutTexts());
        Optional.ofNullable(reasonWithoutLeader(status)).ifPresent(reasons::add);
        return reasons.isEmpty() ? "" : ": " + String.join("; ", reasons);
    }

    /// Returns why this member has no leader, with the members that are missing; null if it has a
    /// leader.
    @Nullable String reasonWithoutLeader(MemberStatus status) {
        if (status.health().electionObstacle() != null) {
            return status.health().electionObstacle();
        }
        if (links == null || status.leader() != 0 || status.serving()) {
            return null;
        }
        QuorumConfig known = members(status);
        var missing = new TreeMap<Integer, String>(links.unlinked());
        links.warnings().forEach(missing::putIfAbsent);
        missing.keySet().retainAll(known.voters());
        if (missing.isEmpty()) {
            return "looking for a leader among members " + known.voters();
        }
        boolean forms =
                status.configuration().version() == 0
                        && config.membership().bootstrap() == Config.Bootstrap.UNANIMOUS;
        return (forms ? "a new ensemble needs all of its voters; waiting for " : "waiting for ")
                + missing.entrySet().stream()
                        .map(each -> "member " + each.getKey() + " (" + each.getValue() + ")")
                        .collect(Collectors.joining(", "))
                + (forms ? "" : missingWeight(known, missing.keySet()));
    }

    /// Describes the weight of the reachable voters, if weights are in use and it is too low for a
    /// quorum.
    private static String missingWeight(QuorumConfig ensemble, Set<Integer> missing) {
        if (!ensemble.groups().areDefined()
                || ensemble.isQuorum(voter -> !missing.contains(voter))) {
            return "";
        }
        long all = 0;
        long inSight = 0;
        for (int voter : ensemble.voters()) {
            int weight = ensemble.groups().weight(voter);
            all += weight;
            inSight += missing.contains(voter) ? 0 : weight;
        }
        return "; reachable voters have weight " + inSight + " of " + all;
    }

    /// Returns committed transactions per second, over the last ten seconds.
    double writesPerSecond() {
        synchronized (commitCountLock) {
            if (commitCounts.size() < 2) {
                return 0;
            }
            CommitCount first = commitCounts.getFirst();
            CommitCount last = commitCounts.getLast();
            return (last.commits() - first.commits()) * 1e9 / (last.nanos() - first.nanos());
        }
    }

    /// Returns everything that an administrator should know or repair.
    public List<String> warnings(MemberStatus status) {
        var warnings = new ArrayList<>(status.health().cutTexts());
        warnings.addAll(startWarnings);
        String reason = reasonWithoutLeader(status);
        if (reason != null) {
            warnings.add("not serving: " + reason);
        }
        if (status.health().problem() != null) {
            warnings.add(status.health().problem());
        }
        if (status.health().isLogDamaged()) {
            warnings.add("the log is damaged, and awaits repair by other members");
        }
        addConfigWarnings(warnings);
        Optional.ofNullable(formerZooKeeperWarning).ifPresent(warnings::add);
        if (links != null) {
            if (!config.tls().sslQuorum()) {
                warnings.add("links between members are plaintext");
            } else if (config.tls().portUnification()) {
                warnings.add("links between members are TLS, but plaintext is still accepted");
            }
            warnings.addAll(links.listenWarnings());
            links.warnings()
                    .forEach((id, text) -> warnings.add("link with member " + id + ": " + text));
        }
        SuperUser superUser = security().superUser().get();
        if (superUser != null && superUser.problem() != null) {
            warnings.add("superuser: " + superUser.problem());
        }
        warnings.addAll(MembershipWarnings.of(config, status.configuration()));
        if (status.configuration().version() == 0
                && !config.membership().declared().equals(declaredAtStart)) {
            warnings.add(
                    "the server.N lines have changed: to form a new ensemble with them, restart"
                            + " this member");
        }
        addSpaceWarnings(status, storage().space().get(), warnings);
        String treeWarning = status.usage().treeUsage().warning();
        if (treeWarning != null) {
            warnings.add(treeWarning);
        }
        String quotaWarning = status.usage().treeUsage().quotaWarning();
        if (quotaWarning != null) {
            warnings.add(quotaWarning);
        }
        Optional.ofNullable(clients().memoryWarning()).ifPresent(warnings::add);
        String postponed = storage().checkpointer().postponedReason();
        if (postponed != null) {
            warnings.add(
                    "the checkpoint cannot be written, and the log keeps growing: " + postponed);
        }
        warnings.addAll(ScrubReport.warnings(storage().scrubber().status()));
        warnings.addAll(status.health().warnings());
        return warnings;
    }

    private void addConfigWarnings(List<String> warnings) {
        ReloadStatus status = reloadStatus;
        if (status.rejectionReason() != null) {
            warnings.add("the changed configuration is not used: " + status.rejectionReason());
        }
        if (!status.waitingForRestart().isEmpty()) {
            warnings.add(
                    "changed in the file, but used only after a restart of this member: "
                            + String.join(", ", status.waitingForRestart()));
        }
        warnings.addAll(0, status.warnings());
    }

    private static void addSpaceWarnings(
            MemberStatus status, Watchdog.DiskSpace space, List<String> warnings) {
        if (space.low()) {
            warnings.add(
                    String.format(
                            "the disk is nearly full: %d MiB are free, but %d are needed%s",
                            space.freeBytes() >> 20,
                            space.lowWaterBytes() >> 20,
                            status.usage().paused() ? "; this member is paused until then" : ""));
        }
        if (status.usage().rejectsGrowth()) {
            warnings.add(
                    "no quorum has space on its disks: writes that need space are"
                            + " rejected with QuotaExceeded; delete data or enlarge the"
                            + " volumes");
        }
    }
}
