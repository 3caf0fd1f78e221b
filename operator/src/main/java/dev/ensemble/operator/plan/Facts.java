package dev.ensemble.operator.plan;

import dev.ensemble.operator.api.TlsStage;
import dev.ensemble.operator.api.VolumeKind;

import org.jspecify.annotations.Nullable;

import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/// All facts that decisions are based on, read at the start of one reconciliation. A fact that
/// could not be read is unknown, and unknown never counts as "no".
///
/// The voters and the observers are kept apart, so that no decision about the quorum can count an
/// observer.
///
/// @param goal what the spec asks for
/// @param bootstrapped whether the ensemble has formed before, as recorded on its objects
/// @param size replicas of the voters' StatefulSet while the ensemble does not hibernate. It
///   follows `goal.replicas` step by step: on the way from 3 to 7 voters it is 5 for a while
/// @param volumeTemplates size and class of the volumes that the StatefulSet creates; empty if
///   there is no StatefulSet
/// @param tls progress of the transition from plaintext to TLS or back
/// @param members one entry for each ordinal up to the highest one that has a pod, is a voter or is
///   wanted
/// @param observers members that never vote
/// @param unusedVolumes PVCs with ordinals of `size` and above, which no member uses anymore
public record Facts(
        Goal goal,
        boolean bootstrapped,
        int size,
        Rollout rollout,
        Map<VolumeKind, VolumeShape> volumeTemplates,
        Leadership leadership,
        TlsProgress tls,
        List<Member> members,
        ObserverFacts observers,
        List<VolumeState> unusedVolumes) {

    public Facts {
        members = List.copyOf(members);
        unusedVolumes = List.copyOf(unusedVolumes);
    }

    /// What the members should run.
    ///
    /// @param targetRevision hash of the pod template that all pods should have
    /// @param targetImage image that the pods should run
    /// @param targetConfigHash hash of the configuration that members should have loaded
    /// @param templateObserved whether the StatefulSet controller has observed the newest pod
    ///   template. Before that it could recreate a deleted pod from the old one
    public record Rollout(
            String targetRevision,
            String targetImage,
            String targetConfigHash,
            boolean templateObserved) {}

    /// Facts about the observers.
    ///
    /// @param goalCount number of observers that the spec asks for
    /// @param firstMyid myid of the observer with ordinal 0
    /// @param size replicas of the observers' StatefulSet while the ensemble does not hibernate;
    ///   follows `goalCount`
    /// @param volumeTemplates size and class of the volumes that their StatefulSet creates; empty
    ///   if there is no StatefulSet
    /// @param configuredMyids myids of the observers in the committed configuration; empty without
    ///   a leader
    /// @param members one entry for each ordinal up to the highest one that has a pod or is wanted
    /// @param unusedVolumes PVCs that no observer uses anymore
    public record ObserverFacts(
            int goalCount,
            int firstMyid,
            int size,
            Map<VolumeKind, VolumeShape> volumeTemplates,
            Set<Integer> configuredMyids,
            List<Member> members,
            List<VolumeState> unusedVolumes) {
        /// An ensemble without observers.
        public static final ObserverFacts NONE =
                new ObserverFacts(0, 101, 0, Map.of(), Set.of(), List.of(), List.of());

        public ObserverFacts {
            configuredMyids = Collections.unmodifiableSet(new TreeSet<>(configuredMyids));
            members = List.copyOf(members);
            unusedVolumes = List.copyOf(unusedVolumes);
        }

        /// Returns the observers that should exist now.
        List<Member> expected() {
            return members.stream().filter(each -> each.myid() < firstMyid + size).toList();
        }

        /// Returns whether an observer is in the committed configuration and has all data. It may
        /// then serve clients even if kubelet reports it as not ready.
        public boolean isInSync(Member member) {
            return configuredMyids.contains(member.myid())
                    && member.learner() != null
                    && member.learner().caughtUp();
        }

        boolean isWanted(int myid) {
            return myid >= firstMyid && myid < firstMyid + goalCount;
        }
    }

    /// Progress of the members from plaintext to TLS or back.
    ///
    /// @param current stage that the members are configured for
    /// @param target stage that the spec asks for
    public record TlsProgress(TlsStage current, TlsStage target) {
        public static final TlsProgress OFF = new TlsProgress(TlsStage.OFF, TlsStage.OFF);
    }

    /// The part of the spec that decisions depend on.
    ///
    /// @param replicas number of voters
    /// @param firstMyid myid of the member with ordinal 0
    /// @param hibernate whether no member should run
    /// @param volumeBytes size of each volume of a member; a kind is missing if its volumes must
    ///   not grow now
    /// @param deleteUnusedVolumes whether to delete the volumes of removed members
    /// @param recoverySurvivor myid of the member whose data the ensemble continues with after a
    ///   quorum-loss recovery, until its pod has the decision; 0 if there is none
    /// @param replaceWith what each volume must be replaced with if it is larger or has another
    ///   class; empty unless `spec.storage.allowReplacement` is set
    /// @param leaderZone null if the spec prefers no zone for the leader
    public record Goal(
            int replicas,
            int firstMyid,
            RestartPolicy restarts,
            boolean hibernate,
            Map<VolumeKind, Long> volumeBytes,
            boolean deleteUnusedVolumes,
            int recoverySurvivor,
            Map<VolumeKind, VolumeShape> replaceWith,
            @Nullable LeaderZone leaderZone) {
        /// Returns the wanted size of such a volume in bytes; 0 if it must not grow now.
        long bytes(VolumeKind kind) {
            return volumeBytes.getOrDefault(kind, 0L);
        }
    }

    /// When and how outdated members may be restarted.
    ///
    /// @param needsApproval whether a user must approve the restart of outdated members
    ///   (`spec.update.strategy: Manual`)
    /// @param approved whether a user has approved it for the target revision
    /// @param closedWindow text that names the maintenance windows while all of them are closed;
    ///   null if healthy members may be restarted now
    /// @param transferFirst whether the leader transfers leadership before it is restarted
    /// @param minReadySeconds how long all members must have been ready before the next one is
    ///   restarted
    /// @param memberTimeoutSeconds time after which a restarted member that is not ready is
    ///   reported as failed
    public record RestartPolicy(
            boolean needsApproval,
            boolean approved,
            @Nullable String closedWindow,
            boolean transferFirst,
            int minReadySeconds,
            long memberTimeoutSeconds) {}

    /// The zone in which the leader should run.
    ///
    /// @param nodes the members' nodes that are known to be in it
    /// @param mayMove false soon after a leadership transfer, so that leadership is not moved
    ///   repeatedly into a zone where it does not last
    public record LeaderZone(String name, Set<String> nodes, boolean mayMove) {
        public boolean contains(Member member) {
            PodState pod = member.pod();
            return pod != null && pod.node() != null && nodes.contains(pod.node());
        }
    }

    /// What is known about the leader.
    public sealed interface Leadership {
        /// One member leads and has a quorum.
        ///
        /// @param voterCount number of voters in the committed configuration
        /// @param quorumSize number of voters that a quorum needs
        /// @param syncedVoters number of voters in sync, the leader included
        /// @param canLose number of synced voters that may fail without loss of the quorum
        /// @param confirmed whether a majority of the voters report that they follow this leader in
        ///   this epoch. Without that it may be a leader that was replaced and does not know it yet
        record Leader(
                int myid,
                long epoch,
                int voterCount,
                int quorumSize,
                int syncedVoters,
                int canLose,
                boolean confirmed,
                Configuration configuration,
                @Nullable String ensembleId)
                implements Leadership {}

        /// There is no leader: enough members responded to rule one out.
        record None(String reason) implements Leadership {}

        /// Too few members responded to know whether there is a leader.
        record Unknown(String reason) implements Leadership {}
    }

    /// The committed configuration as the leader reports it.
    ///
    /// @param version version to send with a change; the leader rejects the change if its
    ///   configuration has a different one by then. Null if the leader reports none
    /// @param pending whether a newer configuration is proposed and not committed yet
    /// @param voters myids of the voters
    /// @param withClientPort myids of the members whose `server.N` line names a client port
    public record Configuration(
            @Nullable String version,
            boolean pending,
            Set<Integer> voters,
            Set<Integer> withClientPort) {
        public Configuration {
            withClientPort = Collections.unmodifiableSet(new TreeSet<>(withClientPort));
            voters = Collections.unmodifiableSet(new TreeSet<>(voters));
        }
    }

    /// A member's pod as Kubernetes reports it.
    ///
    /// @param terminating whether the pod is being deleted
    /// @param readinessAgeSeconds time since the pod last became ready or not ready
    /// @param stuck whether the container is not running and, according to kubelet or the
    ///   scheduler, cannot run
    /// @param upToDate whether the pod has the target revision
    /// @param diagnosis what Kubernetes reports to be wrong with the pod; null if nothing
    public record PodState(
            String uid,
            boolean terminating,
            boolean ready,
            long readinessAgeSeconds,
            boolean stuck,
            boolean upToDate,
            int restarts,
            @Nullable String node,
            @Nullable Diagnosis diagnosis) {}

    /// The leader's view of a voter.
    ///
    /// @param lag number of transactions that it is behind the leader; null if unknown
    /// @param safeToStop whether the quorum survives a stop of this voter
    /// @param reasons why it is not safe to stop
    public record VoterState(
            boolean synced, @Nullable Long lag, boolean safeToStop, List<String> reasons) {}

    /// The leader's view of a connected member without a vote.
    ///
    /// @param caughtUp whether its log is close enough to the leader's to make it a voter now
    /// @param lag number of transactions that it is behind the leader; null if unknown
    public record LearnerState(boolean caughtUp, @Nullable Long lag) {}

    /// A member's report on itself.
    ///
    /// @param formed whether the member holds data of a formed ensemble
    /// @param configHash hash of the active configuration
    /// @param incarnation random id of the data on its disk; a different one means that the disk
    ///   was lost
    /// @param configFile how its configuration file differs from the active configuration; null for
    ///   a server that reads the file only at startup
    /// @param superUser whether it knows the superuser from files; null if its configuration names
    ///   no such files
    /// @param roundTripToLeaderMillis null on the leader, and if it is unknown
    public record MemberReport(
            String role,
            boolean formed,
            @Nullable String version,
            @Nullable String configHash,
            @Nullable String incarnation,
            Health health,
            Certificates certificates,
            @Nullable ConfigFileState configFile,
            @Nullable SuperUserState superUser,
            @Nullable Double roundTripToLeaderMillis) {
        /// A report of a member without TLS.
        public MemberReport(
                String role,
                boolean formed,
                @Nullable String version,
                @Nullable String configHash,
                @Nullable String incarnation,
                List<String> warnings) {
            this(
                    role,
                    formed,
                    version,
                    configHash,
                    incarnation,
                    new Health(warnings, null, null, List.of()),
                    new Certificates(null, null),
                    null,
                    null,
                    null);
        }
    }

    /// The problems that a member reports.
    ///
    /// @param tree null for a server without a limit for the tree
    /// @param lastingDamage why damaged logs keep it from electing a leader; null if they do not
    /// @param unrepairedFiles corrupt files whose good copy is only in its memory
    public record Health(
            List<String> warnings,
            @Nullable TreeUsage tree,
            @Nullable String lastingDamage,
            List<String> unrepairedFiles) {}

    /// The certificates that a member uses.
    ///
    /// @param peerCertificate certificate that it presents to other members; null without TLS
    /// @param clientCertificate certificate that it presents to clients; null without TLS
    public record Certificates(
            @Nullable CertificateInUse peerCertificate,
            @Nullable CertificateInUse clientCertificate) {}

    /// Memory that the tree uses, in percent of its limit.
    ///
    /// @param full whether writes that grow the tree are rejected
    /// @param overcommitted whether the tenants' quotas add up to more than the limit
    /// @param heapNeededBytes the smallest heap in which the tree is not full; 0 if unknown
    public record TreeUsage(
            int percent, boolean full, boolean overcommitted, long heapNeededBytes) {}

    /// Comparison of a member's configuration file with the active configuration.
    ///
    /// @param needRestart changed keys that take effect at the next start
    /// @param rejection why the member rejected the whole file; null if it accepted the file
    public record ConfigFileState(List<String> needRestart, @Nullable String rejection) {}

    /// A member's report on the superuser, which it reads from files.
    ///
    /// @param problem what is wrong with the files now; null if nothing
    public record SuperUserState(boolean known, @Nullable String problem) {}

    /// A certificate that a member uses, and the CAs that it trusts.
    ///
    /// @param trustedFingerprints fingerprints of the trusted CAs
    /// @param rejection why the member rejects the current files; null if it uses them
    public record CertificateInUse(
            String fingerprint,
            Instant notAfter,
            List<String> trustedFingerprints,
            @Nullable String rejection) {}

    /// Size and StorageClass of a volume.
    ///
    /// @param storageClass null for the cluster's default
    public record VolumeShape(long bytes, @Nullable String storageClass) {}

    /// A PVC.
    ///
    /// @param ordinal ordinal of the member that the PVC belongs to
    /// @param requestedBytes size that the PVC requests
    /// @param capacityBytes size of the volume; 0 if the PVC is not bound
    /// @param resizeProblem why the volume does not have the requested size yet, as Kubernetes
    ///   reports it; null if it reports nothing
    /// @param replacementRequested whether a user has annotated the PVC to have it replaced
    public record VolumeState(
            String pvc,
            String uid,
            int ordinal,
            long requestedBytes,
            long capacityBytes,
            boolean deleting,
            @Nullable String resizeProblem,
            @Nullable String storageClass,
            boolean replacementRequested) {
        /// Returns whether the member must get a new volume instead of this one. If the spec names
        /// no StorageClass, any class matches, because the operator does not know the default.
        boolean needsReplacement(Goal goal) {
            VolumeShape wanted = goal.replaceWith().get(kind());
            return replacementRequested
                    || (wanted != null
                            && (requestedBytes > wanted.bytes()
                                    || (wanted.storageClass() != null
                                            && !wanted.storageClass().equals(storageClass))));
        }

        public VolumeKind kind() {
            return VolumeKind.of(pvc);
        }

        /// Returns whether the PVC requests less than the spec does.
        public boolean isTooSmall(Goal wish) {
            return requestedBytes < wish.bytes(kind());
        }
    }

    /// A member that exists or should exist.
    ///
    /// @param pod null if there is none
    /// @param voter the leader's view; null if this is not a voter or there is no leader
    /// @param learner the leader's view; null if this member is not connected without a vote, or
    ///   there is no leader
    /// @param report null if the member does not respond
    /// @param unreachableReason why the member does not respond
    /// @param volumes the PVCs that exist
    public record Member(
            int myid,
            String name,
            @Nullable PodState pod,
            @Nullable VoterState voter,
            @Nullable LearnerState learner,
            @Nullable MemberReport report,
            @Nullable String unreachableReason,
            List<VolumeState> volumes) {

        /// Returns whether it has a pod with an old revision that is not being deleted already.
        public boolean outdated() {
            return pod != null && !pod.terminating() && !pod.upToDate();
        }

        public boolean upToDate() {
            return pod != null && !pod.terminating() && pod.upToDate();
        }

        public boolean ready() {
            return pod != null && !pod.terminating() && pod.ready();
        }

        public boolean synced() {
            return voter != null && voter.synced();
        }

        /// Returns how many running members this one cannot reach, according to its own warnings.
        long unreachedMembers() {
            String cut =
                    "member (%d cannot reach member \\d+|\\d+ cannot reach member %<d)"
                            .formatted(myid);
            return report == null
                    ? 0
                    : report.health().warnings().stream().filter(each -> each.matches(cut)).count();
        }

        /// Kubernetes keeps a deleted PVC while a pod uses it. Such a member may be in sync, but
        /// loses its data with its pod.
        boolean isLosingVolume() {
            return volumes.stream().anyMatch(VolumeState::deleting);
        }
    }

    /// A reason, as Kubernetes reports it, why a member, an object or the operator cannot work.
    ///
    /// @param message names what is missing or denied
    public record Diagnosis(ConditionReason reason, String message) {}

    /// Returns the leader; null if there is none or it is not known.
    public Leadership.@Nullable Leader leader() {
        return leadership instanceof Leadership.Leader known ? known : null;
    }

    /// Returns the members that must be healthy: the voters of the committed configuration; without
    /// a leader all voters that should exist.
    public List<Member> voters() {
        Leadership.Leader leader = leader();
        return leader == null
                ? expectedVoters()
                : members.stream()
                        .filter(each -> leader.configuration().voters().contains(each.myid()))
                        .toList();
    }

    /// Returns the members that the voters' StatefulSet should run now, with or without a vote.
    public List<Member> expectedVoters() {
        return members.stream().filter(each -> ordinal(each) < size).toList();
    }

    /// Returns the members that should exist now, observers last.
    public List<Member> expectedMembers() {
        return Stream.concat(expectedVoters().stream(), observers.expected().stream()).toList();
    }

    /// Returns the members that exist or should exist, observers last.
    public List<Member> allMembers() {
        return Stream.concat(members.stream(), observers.members().stream()).toList();
    }

    int ordinal(Member member) {
        return member.myid() - goal.firstMyid();
    }

    /// Returns the myids of the voters that the spec asks for.
    public Set<Integer> goalVoters() {
        Set<Integer> myids = new TreeSet<>();
        for (int i = 0; i < goal.replicas(); i++) {
            myids.add(goal.firstMyid() + i);
        }
        return myids;
    }
}
