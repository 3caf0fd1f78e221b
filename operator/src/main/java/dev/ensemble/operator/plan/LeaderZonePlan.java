package dev.ensemble.operator.plan;

import dev.ensemble.operator.plan.Facts.Leadership;
import dev.ensemble.operator.plan.Facts.Member;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Moves leadership into the preferred zone. It is the last of all plans, so it never competes with
/// a restart or a membership change.
final class LeaderZonePlan {
    /// How long every voter must have been ready. Consecutive node drains are closer together than
    /// this, so leadership moves only once, after the last one.
    static final long QUIET_SECONDS = 120;

    private LeaderZonePlan() {}

    /// Returns null if the leader stays.
    static @Nullable Step next(Facts facts) {
        Facts.LeaderZone zone = facts.goal().leaderZone();
        Leadership.Leader leader = facts.leader();
        if (zone == null
                || !zone.mayMove()
                || leader == null
                || !leader.confirmed()
                || leader.configuration().pending()
                || !facts.voters().stream().allMatch(LeaderZonePlan::isQuiet)) {
            return null;
        }
        List<Member> inZone = facts.voters().stream().filter(zone::contains).toList();
        if (inZone.stream().anyMatch(each -> each.myid() == leader.myid())) {
            return null;
        }
        return inZone.stream()
                .min(RestartPlan.BEST_SUCCESSOR)
                .map(to ->
                        new Step.TransferLeadership(
                                leader.myid(),
                                to.myid(),
                                "zone " + zone.name() + " is preferred for the leader"))
                .orElse(null);
    }

    private static boolean isQuiet(Member voter) {
        Facts.PodState pod = voter.pod();
        return pod != null
                && voter.ready()
                && voter.synced()
                && voter.unreachedMembers() == 0
                && pod.readinessAgeSeconds() >= QUIET_SECONDS;
    }
}
