package dev.ensemble.operator.kube;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.VolumeKind;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Remembers rejected requests, so that the operator does not retry them immediately. Safety does
/// not depend on this: after an operator restart each is sent once more. Thread-safe.
public final class RetryBackoff {
    private static final Duration BACKOFF = Duration.ofMinutes(1);
    private static final Duration LEADER_MOVE_INTERVAL = Duration.ofMinutes(10);

    private final Map<String, Rejections> rejections = new ConcurrentHashMap<>();

    /// Rejections for one ensemble. Used by one reconciliation at a time.
    public static final class Rejections {
        private volatile Instant nextTransfer = Instant.MIN;
        private final NodeZones nodeZones = new NodeZones();
        private volatile Instant nextLeaderMove = Instant.MIN;
        private volatile Instant nextRebalance = Instant.MIN;
        private volatile Instant nextPods = Instant.MIN;
        private volatile Instant nextFinalizer = Instant.MIN;
        private volatile boolean policyDeletionForbidden;
        private final Map<VolumeKind, GrowthRejection> growth = new ConcurrentHashMap<>();

        public boolean isTransferRejected(Instant now) {
            return now.isBefore(nextTransfer);
        }

        /// Returns whether the leadership may be moved into the preferred zone again.
        public boolean mayMoveLeader(Instant now) {
            return !now.isBefore(nextLeaderMove);
        }

        /// Records a leadership transfer into that zone, whatever its outcome.
        public void recordLeaderMove(Instant now) {
            nextLeaderMove = now.plus(LEADER_MOVE_INTERVAL);
        }

        public boolean mayRebalance(Instant now) {
            return !now.isBefore(nextRebalance);
        }

        public void postponeRebalance(Instant now) {
            nextRebalance = now.plus(BACKOFF);
        }

        public NodeZones nodeZones() {
            return nodeZones;
        }

        public void recordTransferRejection(Instant now) {
            nextTransfer = now.plus(BACKOFF);
        }

        /// Returns whether the operator lacks the permission to delete NetworkPolicies. It tries
        /// again after its next start.
        public boolean isPolicyDeletionForbidden() {
            return policyDeletionForbidden;
        }

        public void recordPolicyDeletionForbidden() {
            policyDeletionForbidden = true;
        }

        public boolean isFinalizerDenied(Instant now) {
            return now.isBefore(nextFinalizer);
        }

        public void recordFinalizerDenial(Instant now) {
            nextFinalizer = now.plus(BACKOFF);
        }

        public boolean isPodRetryDue(Instant now) {
            return !now.isBefore(nextPods);
        }

        public void recordPodRetry(Instant now) {
            nextPods = now.plus(BACKOFF);
        }

        /// Returns why volumes of this kind cannot grow; null if the operator may try.
        public @Nullable String growthRejection(VolumeKind kind, Instant now) {
            GrowthRejection last = growth.get(kind);
            return last != null && now.isBefore(last.retryAt()) ? last.reason() : null;
        }

        /// Records a rejection for one kind of volume. Each kind has its own StorageClass, so the
        /// other kind may still grow.
        public void recordGrowthRejection(VolumeKind kind, Instant now, String why) {
            growth.put(kind, new GrowthRejection(why, now.plus(BACKOFF)));
        }
    }

    private record GrowthRejection(String reason, Instant retryAt) {}

    /// Drops the rejections of a deleted Ensemble.
    public void forget(Ensemble resource) {
        rejections.remove(resource.getMetadata().getUid());
    }

    public Rejections rejectionsOf(Ensemble resource) {
        return rejections.computeIfAbsent(resource.getMetadata().getUid(), _ -> new Rejections());
    }
}
