package dev.ensemble.server.loop;

import dev.ensemble.server.member.Member;
import dev.ensemble.server.member.TreeUsage;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.transport.BackgroundLog;
import dev.ensemble.server.zab.Peer;

import org.jspecify.annotations.Nullable;
import org.slf4j.event.KeyValuePair;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/// Tracks the role of a member, and builds the [MemberStatus] that other threads see. Used by the
/// peer thread only.
final class StatusPublisher {
    private static final BackgroundLog LOG = new BackgroundLog(StatusPublisher.class);
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(150);

    private record LoggedRole(Peer.RoleName role, int leader, long epoch) {}

    private final Member member;
    private final MemberStatistics statistics;
    private final RecentWarnings warnings;
    private final TreeUsageLog treeUsageLog = new TreeUsageLog();
    private @Nullable LoggedRole loggedRole;
    private long lookingSinceNanos;

    /// 0 while this member does not lead.
    private long leaderSinceNanos;

    private long lastInSyncNanos;
    private boolean everInSync;
    private long publishedNanos;

    StatusPublisher(
            Member member, MemberStatistics statistics, RecentWarnings warnings, long nowNanos) {
        this.member = member;
        this.statistics = statistics;
        this.warnings = warnings;
        this.lastInSyncNanos = nowNanos;
        this.lookingSinceNanos = nowNanos;
    }

    /// Returns whether this member leads, as of its last change of role.
    boolean isLeader() {
        return leaderSinceNanos != 0;
    }

    /// Returns whether the last status is so old that a new one is due.
    boolean isDue(long nowNanos) {
        return nowNanos - publishedNanos >= INTERVAL_NANOS;
    }

    /// Logs and counts a change of role, leader or epoch.
    ///
    /// @return false if none of them has changed
    boolean roleChanged(long nowNanos) {
        Peer peer = member.peer();
        Peer.RoleName role = peer.role();
        var current = new LoggedRole(role, peer.leader(), peer.epoch());
        if (current.equals(loggedRole)) {
            return false;
        }
        boolean wasLooking = loggedRole == null || loggedRole.role() == Peer.RoleName.LOOKING;
        if (role == Peer.RoleName.LOOKING && !wasLooking) {
            lookingSinceNanos = nowNanos;
            statistics.leaderSearchBegan(peer.lookingCause());
        } else if (role != Peer.RoleName.LOOKING && wasLooking) {
            statistics.elected(nowNanos - lookingSinceNanos);
        }
        loggedRole = current;
        statistics.roleChanged(role, nowNanos);
        if (role == Peer.RoleName.LEADER) {
            leaderSinceNanos = leaderSinceNanos == 0 ? nowNanos : leaderSinceNanos;
        } else {
            leaderSinceNanos = 0;
        }
        List<KeyValuePair> values = new ArrayList<>();
        values.add(new KeyValuePair("role", role.name().toLowerCase(Locale.ROOT)));
        values.add(new KeyValuePair("leader", peer.leader()));
        values.add(new KeyValuePair("epoch", peer.epoch()));
        values.add(new KeyValuePair("logged", Zxid.text(peer.history().lastZxid())));
        if (peer.leader() == 0 && !peer.lookingReason().isEmpty()) {
            values.add(new KeyValuePair("reason", peer.lookingReason()));
        }
        LOG.info("role changed", values);
        return true;
    }

    /// Returns the current status, for publication.
    MemberStatus next(long nowNanos) {
        publishedNanos = nowNanos;
        Peer peer = member.peer();
        if (peer.isInSync()) {
            lastInSyncNanos = nowNanos;
            everInSync = true;
        }
        TreeUsage treeUsage = member.treeUsage();
        treeUsageLog.update(treeUsage, nowNanos);
        return new MemberStatus(
                nowNanos,
                peer.role(),
                peer.leader(),
                member.isServing(),
                peer.configuration(),
                new MemberStatus.Progress(
                        peer.identity(),
                        peer.currentEpoch(),
                        peer.acceptedEpoch(),
                        peer.history().committedZxid(),
                        peer.history().lastZxid(),
                        peer.durableZxid(),
                        peer.isConfigurationPending(),
                        lastInSyncNanos,
                        everInSync),
                new MemberStatus.Leadership(
                        leaderSinceNanos,
                        peer.lookingReason(),
                        peer.voters(),
                        peer.learners(),
                        peer.reasonsNotToStop()),
                new MemberStatus.Usage(
                        member.tree(),
                        treeUsage,
                        member.localSessionCount(),
                        member.replicationBytes(),
                        peer.isPaused(),
                        peer.isOutOfSpace()),
                new MemberStatus.Health(
                        peer.reasonUnhealthy(),
                        peer.unsyncedNanos(),
                        peer.roundTripNanos(),
                        peer.isLogDamaged(),
                        peer.electionObstacle(),
                        peer.cuts(),
                        warnings.texts(nowNanos)),
                statistics.counts(member.expiredSessions(), peer.earlyCommits()));
    }
}
