package dev.ensemble.operator.plan;

import dev.ensemble.operator.api.TlsStage;
import dev.ensemble.operator.api.VolumeKind;
import dev.ensemble.operator.plan.Facts.Diagnosis;
import dev.ensemble.operator.plan.Facts.Leadership;
import dev.ensemble.operator.plan.Facts.Member;
import dev.ensemble.operator.plan.Facts.MemberReport;
import dev.ensemble.operator.plan.Facts.PodState;
import dev.ensemble.operator.plan.Facts.VoterState;

import org.jspecify.annotations.Nullable;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/// Builds [Facts] for tests. It begins with healthy voters that are up to date, of which member 1
/// leads; each method changes one fact.
public final class FactsBuilder {
    static final long GB = 1L << 30;

    private Facts.@Nullable LeaderZone leaderZone;

    private final Map<Integer, Member> members = new TreeMap<>();
    private int survivor;
    private boolean manual;
    private boolean approved;
    private boolean transfer;
    private boolean hibernate;
    private boolean deleteVolumes;
    private @Nullable String closed;
    private int wanted;
    private int size;
    private Set<Integer> voters = new TreeSet<>();
    private Set<Integer> withClientPort = Set.of();
    private boolean pending;
    private boolean confirmed = true;
    private Map<VolumeKind, Facts.VolumeShape> template = Map.of(VolumeKind.LOG, shape(GB));
    private Map<VolumeKind, Facts.VolumeShape> replaceWith = Map.of();
    private Map<VolumeKind, Long> volumes = Map.of(VolumeKind.LOG, GB);
    private final List<Facts.VolumeState> spare = new ArrayList<>();
    private boolean bootstrapped = true;
    private boolean controllerCurrent = true;
    private Leadership leadership;
    private Facts.TlsProgress tls = Facts.TlsProgress.OFF;

    private final Map<Integer, Member> observers = new TreeMap<>();
    private final Set<Integer> configured = new TreeSet<>();
    private final List<Facts.VolumeState> spareOfObservers = new ArrayList<>();
    private int observersWanted;
    private int observersSize;

    private FactsBuilder(int replicas) {
        for (int myid = 1; myid <= replicas; myid++) {
            members.put(myid, healthy(myid));
        }
        wanted = replicas;
        size = replicas;
        voters.addAll(members.keySet());
        leadership = leaderFacts(1);
    }

    public static FactsBuilder of(int replicas) {
        return new FactsBuilder(replicas);
    }

    private static Member healthy(int myid) {
        return new Member(
                myid,
                "e-" + (myid - 1),
                new PodState("uid-" + myid, false, true, 1000, false, true, 0, "node", null),
                new VoterState(true, 0L, true, List.of()),
                null,
                new MemberReport("follower", true, "1", "hash", "0x1", List.of()),
                null,
                List.of(volume("data-e-", myid, GB, GB)));
    }

    private static Facts.VolumeState volume(
            String prefix, int myid, long requested, long capacity) {
        return volume(prefix + (myid - 1), "claim-" + myid, myid - 1, requested, capacity);
    }

    private static Facts.VolumeState volume(
            String pvc, String uid, int ordinal, long requested, long capacity) {
        return new Facts.VolumeState(
                pvc, uid, ordinal, requested, capacity, false, null, "standard", false);
    }

    private Leadership leaderFacts(int myid) {
        int configured = voters.size();
        int needed = configured / 2 + 1;
        int synced = (int) members.values().stream().filter(Member::synced).count();
        return new Leadership.Leader(
                myid,
                1,
                configured,
                needed,
                synced,
                synced - needed,
                confirmed,
                new Facts.Configuration("0x1", pending, voters, withClientPort),
                "id");
    }

    /// Adds healthy observers, which the spec asks for.
    public FactsBuilder observers(int number) {
        for (int myid = 101; myid <= 100 + number; myid++) {
            observers.put(myid, observer(myid, true));
            configured.add(myid);
        }
        observersWanted = number;
        observersSize = number;
        return this;
    }

    /// Sets the number of observers that the spec asks for.
    public FactsBuilder goalObservers(int number) {
        observersWanted = number;
        return this;
    }

    /// Takes an observer out of the configuration; it is then not ready.
    public FactsBuilder joiningObserver(int myid, boolean level) {
        configured.remove(myid);
        Member each = observer(myid, level);
        PodState pod = new PodState("uid-" + myid, false, false, 5, false, true, 0, "node", null);
        observers.put(myid, withPod(each, pod));
        return this;
    }

    /// Changes the pod of an observer.
    public FactsBuilder observer(int myid, UnaryOperator<PodState> change) {
        observers.computeIfPresent(
                myid, (_, m) -> withPod(m, m.pod() == null ? null : change.apply(m.pod())));
        return this;
    }

    FactsBuilder observerWithoutPod(int observer) {
        observers.computeIfPresent(observer, (_, m) -> withPod(m, null));
        return this;
    }

    FactsBuilder outdatedObservers(int... myids) {
        for (int myid : myids) {
            observer(myid, FactsBuilder::outdated);
        }
        return this;
    }

    FactsBuilder unusedObserverVolume(int ordinal) {
        spareOfObservers.add(volume("data-e-obs-" + ordinal, "claim-o", ordinal, GB, GB));
        return this;
    }

    private static Member withReport(
            Member m, @Nullable MemberReport report, @Nullable String unreachableReason) {
        return new Member(
                m.myid(),
                m.name(),
                m.pod(),
                m.voter(),
                m.learner(),
                report,
                unreachableReason,
                m.volumes());
    }

    private static Member withVolumes(Member m, List<Facts.VolumeState> volumes) {
        return new Member(
                m.myid(),
                m.name(),
                m.pod(),
                m.voter(),
                m.learner(),
                m.report(),
                m.unreachableReason(),
                volumes);
    }

    private static Facts.VolumeState withState(
            Facts.VolumeState v,
            boolean deleting,
            @Nullable String storageClass,
            boolean replacementRequested) {
        return new Facts.VolumeState(
                v.pvc(),
                v.uid(),
                v.ordinal(),
                v.requestedBytes(),
                v.capacityBytes(),
                deleting,
                null,
                storageClass,
                replacementRequested);
    }

    private static Member withPod(Member m, @Nullable PodState pod) {
        return new Member(
                m.myid(),
                m.name(),
                pod,
                m.voter(),
                m.learner(),
                m.report(),
                m.unreachableReason(),
                m.volumes());
    }

    private static Member observer(int myid, boolean level) {
        String name = "e-obs-" + (myid - 101);
        return new Member(
                myid,
                name,
                new PodState("uid-" + myid, false, true, 1000, false, true, 0, "node", null),
                null,
                new Facts.LearnerState(level, 0L),
                new MemberReport("observer", true, "1", "hash", "0x1", List.of()),
                null,
                List.of(volume("data-" + name, "claim-" + myid, myid - 101, GB, GB)));
    }

    /// Sets the number of voters that the spec asks for.
    FactsBuilder goalReplicas(int replicas) {
        wanted = replicas;
        return this;
    }

    /// Adds a member without a vote.
    FactsBuilder learner(int myid, boolean level) {
        Member each = healthy(myid);
        members.put(
                myid,
                new Member(
                        myid,
                        each.name(),
                        new PodState("uid-" + myid, false, false, 5, false, true, 0, "node", null),
                        null,
                        new Facts.LearnerState(level, 0L),
                        new MemberReport("learner", true, "1", "hash", "0x1", List.of()),
                        null,
                        each.volumes()));
        size = Math.max(size, myid);
        voters.remove(myid);
        return updateLeader();
    }

    /// Adds a client port to the `server.N` lines of members in the committed configuration.
    FactsBuilder withClientPort(Integer... myids) {
        withClientPort = Set.of(myids);
        return updateLeader();
    }

    FactsBuilder pendingConfiguration() {
        pending = true;
        return updateLeader();
    }

    FactsBuilder unconfirmed() {
        confirmed = false;
        return updateLeader();
    }

    FactsBuilder transferLeadership() {
        transfer = true;
        return this;
    }

    FactsBuilder approved() {
        approved = true;
        return this;
    }

    FactsBuilder closedWindow() {
        closed = "a maintenance window to open";
        return this;
    }

    FactsBuilder hibernate() {
        hibernate = true;
        return this;
    }

    FactsBuilder size(int members) {
        size = members;
        return this;
    }

    FactsBuilder volumes(long wantedBytes, long templateBytes) {
        volumes = Map.of(VolumeKind.LOG, wantedBytes);
        template = Map.of(VolumeKind.LOG, shape(templateBytes));
        return this;
    }

    /// Gives each member a second volume for snapshots.
    FactsBuilder snapshotVolumes(long wantedBytes, long templateBytes) {
        volumes = Map.of(VolumeKind.LOG, GB, VolumeKind.SNAPSHOTS, wantedBytes);
        template = Map.of(VolumeKind.LOG, shape(GB), VolumeKind.SNAPSHOTS, shape(templateBytes));
        List.copyOf(members.keySet()).forEach(myid -> snapshotVolumes(myid, GB, GB));
        return this;
    }

    FactsBuilder snapshotVolumes(int myid, long requested, long capacity) {
        return volumes(
                myid,
                List.of(
                        volume("data-e-", myid, GB, GB),
                        volume("snapshots-e-", myid, requested, capacity)));
    }

    FactsBuilder volume(int myid, long requested, long capacity) {
        return volumes(myid, List.of(volume("data-e-", myid, requested, capacity)));
    }

    private FactsBuilder volumes(int myid, List<Facts.VolumeState> those) {
        members.computeIfPresent(myid, (_, m) -> withVolumes(m, those));
        return this;
    }

    FactsBuilder unusedVolume(int ordinal) {
        spare.add(volume("data-e-", ordinal + 1, GB, GB));
        return this;
    }

    FactsBuilder deleteVolumes() {
        deleteVolumes = true;
        return this;
    }

    private FactsBuilder updateLeader() {
        if (leadership instanceof Leadership.Leader known) {
            leadership = leaderFacts(known.myid());
        }
        return this;
    }

    public FactsBuilder leader(int myid) {
        leadership = leaderFacts(myid);
        return this;
    }

    public FactsBuilder noLeader() {
        leadership = new Leadership.None("too few run");
        members.replaceAll((_, each) -> voter(each, null));
        return this;
    }

    public FactsBuilder unknownLeader() {
        leadership = new Leadership.Unknown("nobody answers");
        members.replaceAll((_, each) -> voter(each, null));
        return this;
    }

    public FactsBuilder needsApproval() {
        manual = true;
        return this;
    }

    public FactsBuilder notBootstrapped() {
        bootstrapped = false;
        return this;
    }

    FactsBuilder staleTemplate() {
        controllerCurrent = false;
        return this;
    }

    public FactsBuilder outdated(int... myids) {
        for (int myid : myids) {
            pod(myid, FactsBuilder::outdated);
        }
        return this;
    }

    private static PodState outdated(PodState p) {
        return new PodState(
                p.uid(),
                p.terminating(),
                p.ready(),
                p.readinessAgeSeconds(),
                p.stuck(),
                false,
                p.restarts(),
                p.node(),
                p.diagnosis());
    }

    public static PodState notReady(PodState p) {
        return new PodState(
                p.uid(), p.terminating(), false, 1000, p.stuck(), p.upToDate(), 0, "node", null);
    }

    public FactsBuilder missingPod(int myid) {
        members.computeIfPresent(
                myid,
                (_, m) ->
                        new Member(
                                m.myid(),
                                m.name(),
                                null,
                                m.voter(),
                                null,
                                null,
                                "no pod",
                                m.volumes()));
        return outOfSync(myid);
    }

    FactsBuilder terminating(int myid) {
        return pod(
                myid,
                p ->
                        new PodState(
                                p.uid(),
                                true,
                                p.ready(),
                                1000,
                                false,
                                p.upToDate(),
                                0,
                                "node",
                                null));
    }

    public FactsBuilder notReady(int myid) {
        return pod(myid, FactsBuilder::notReady);
    }

    public FactsBuilder stuck(int myid) {
        return pod(
                myid,
                p ->
                        new PodState(
                                p.uid(),
                                false,
                                false,
                                1000,
                                true,
                                p.upToDate(),
                                3,
                                "node",
                                new Diagnosis(ConditionReason.CrashLooping, "it crashes")));
    }

    FactsBuilder readyFor(int myid, long seconds) {
        return pod(
                myid,
                p ->
                        new PodState(
                                p.uid(),
                                false,
                                p.ready(),
                                seconds,
                                false,
                                p.upToDate(),
                                0,
                                "node",
                                null));
    }

    public FactsBuilder outOfSync(int myid) {
        members.computeIfPresent(
                myid,
                (_, m) -> voter(m, new VoterState(false, null, true, List.of("out of sync"))));
        updateLeader();
        // The leader lets no synced voter stop while another one is out of sync.
        members.replaceAll((_, m) ->
                m.synced()
                        ? voter(m, new VoterState(true, 0L, false, List.of("a voter is out")))
                        : m);
        return this;
    }

    FactsBuilder notSafeToStop(int myid, String why) {
        members.computeIfPresent(
                myid, (_, m) -> voter(m, new VoterState(true, 0L, false, List.of(why))));
        return this;
    }

    FactsBuilder withoutData(int myid) {
        members.computeIfPresent(
                myid,
                (_, m) ->
                        withReport(
                                m,
                                new MemberReport("looking", false, "1", "hash", "0x1", List.of()),
                                null));
        return this;
    }

    /// Makes two followers warn that they cannot reach each other.
    FactsBuilder partitioned(int lower, int higher) {
        var warnings = List.of("member " + lower + " cannot reach member " + higher);
        var report = new MemberReport("follower", true, "1", "hash", "0x1", warnings);
        for (int myid : List.of(lower, higher)) {
            members.computeIfPresent(myid, (_, m) -> withReport(m, report, null));
        }
        return this;
    }

    private FactsBuilder pod(int myid, UnaryOperator<PodState> change) {
        members.computeIfPresent(
                myid, (_, m) -> withPod(m, m.pod() == null ? null : change.apply(m.pod())));
        return this;
    }

    private static Member voter(Member m, @Nullable VoterState voter) {
        return new Member(
                m.myid(),
                m.name(),
                m.pod(),
                voter,
                m.learner(),
                m.report(),
                m.unreachableReason(),
                m.volumes());
    }

    /// Makes the ensemble recover with the data of this member, which does not have the decision
    /// yet.
    FactsBuilder survivor(int myid) {
        survivor = myid;
        return this;
    }

    /// Sets the current TLS stage and the one that the spec asks for.
    public FactsBuilder tls(String is, String target) {
        tls =
                new Facts.TlsProgress(
                        Objects.requireNonNull(TlsStage.parse(is)),
                        Objects.requireNonNull(TlsStage.parse(target)));
        return this;
    }

    /// Gives a member a peer certificate that expires at this time.
    public FactsBuilder withPeerCertificate(
            int myid, String fingerprint, String notAfter, @Nullable String rejected) {
        Member m = Objects.requireNonNull(members.get(myid));
        MemberReport said = Objects.requireNonNull(m.report());
        members.put(
                myid,
                withReport(
                        m,
                        new MemberReport(
                                said.role(),
                                said.formed(),
                                said.version(),
                                said.configHash(),
                                said.incarnation(),
                                new Facts.Health(said.health().warnings(), null, null, List.of()),
                                new Facts.Certificates(
                                        new Facts.CertificateInUse(
                                                fingerprint,
                                                Instant.parse(notAfter),
                                                List.of(),
                                                rejected),
                                        null),
                                null,
                                null,
                                null),
                        m.unreachableReason()));
        return this;
    }

    /// Makes a member run with a configuration that differs from the spec.
    public FactsBuilder withConfigHash(
            int myid, String hash, Facts.@Nullable ConfigFileState file) {
        return report(myid, hash, file, null, null, null);
    }

    public FactsBuilder withSuperUser(int myid, Facts.SuperUserState superUser) {
        return report(myid, "hash", null, superUser, null, null);
    }

    /// Makes a member report how much memory the tree uses.
    public FactsBuilder withTree(int myid, int percent, boolean full) {
        return report(myid, "hash", null, null, new Facts.TreeUsage(percent, full, false, 0), null);
    }

    public FactsBuilder withHeapNeeded(int myid, long bytes) {
        return report(myid, "hash", null, null, new Facts.TreeUsage(50, false, false, bytes), null);
    }

    public FactsBuilder withOvercommittedTree(int myid, int percent) {
        return report(myid, "hash", null, null, new Facts.TreeUsage(percent, false, true, 0), null);
    }

    /// Makes a member report that damaged logs block the election.
    public FactsBuilder withLastingDamage(int myid, String obstacle) {
        return report(myid, "hash", null, null, null, obstacle);
    }

    /// Makes a member report a corrupt file that it has not repaired.
    public FactsBuilder withUnrepaired(int myid, String file) {
        return report(myid, "hash", null, null, null, null, file);
    }

    private FactsBuilder report(
            int myid,
            String hash,
            Facts.@Nullable ConfigFileState file,
            Facts.@Nullable SuperUserState superUser,
            Facts.@Nullable TreeUsage tree,
            @Nullable String lastingDamage,
            String... unrepaired) {
        Member m = Objects.requireNonNull(members.get(myid));
        members.put(
                myid,
                withReport(
                        m,
                        new MemberReport(
                                "follower",
                                true,
                                "1",
                                hash,
                                "0x1",
                                new Facts.Health(
                                        List.of(), tree, lastingDamage, List.of(unrepaired)),
                                new Facts.Certificates(null, null),
                                file,
                                superUser,
                                null),
                        m.unreachableReason()));
        return this;
    }

    /// Makes a member unreachable for the operator.
    public FactsBuilder unreachable(int myid) {
        members.computeIfPresent(myid, (_, m) -> withReport(m, null, "no response"));
        return this;
    }

    /// Prefers zone `a` for the leader, and puts these members there.
    FactsBuilder inLeaderZone(boolean mayMove, Integer... myids) {
        leaderZone = new Facts.LeaderZone("a", Set.of("node-a"), mayMove);
        for (int myid : myids) {
            var pod =
                    new PodState("uid-" + myid, false, true, 1000, false, true, 0, "node-a", null);
            members.computeIfPresent(myid, (_, m) -> withPod(m, pod));
        }
        return this;
    }

    public Facts build() {
        return new Facts(
                new Facts.Goal(
                        wanted,
                        1,
                        new Facts.RestartPolicy(manual, approved, closed, transfer, 10, 600),
                        hibernate,
                        volumes,
                        deleteVolumes,
                        survivor,
                        replaceWith,
                        leaderZone),
                bootstrapped,
                size,
                new Facts.Rollout("revision", "image:1", "hash", controllerCurrent),
                template,
                leadership,
                tls,
                new ArrayList<>(members.values()),
                new Facts.ObserverFacts(
                        observersWanted,
                        101,
                        observersSize,
                        observers.isEmpty() ? Map.of() : template,
                        leadership instanceof Leadership.Leader ? configured : Set.of(),
                        new ArrayList<>(observers.values()),
                        spareOfObservers),
                spare);
    }

    private static Facts.VolumeShape shape(long bytes) {
        return new Facts.VolumeShape(bytes, null);
    }

    /// Allows replacement, and asks for volumes of this size and class. Existing ones have 1 GB and
    /// the class `standard`.
    public FactsBuilder replaceWith(long bytes, @Nullable String storageClass) {
        replaceWith = Map.of(VolumeKind.LOG, new Facts.VolumeShape(bytes, storageClass));
        template = replaceWith;
        volumes = Map.of(VolumeKind.LOG, bytes);
        return this;
    }

    /// Gives a member a volume of another class.
    FactsBuilder storageClass(int myid, String name) {
        return changeVolumes(myid, v -> withState(v, v.deleting(), name, v.replacementRequested()));
    }

    /// Annotates the PVCs of a member to have them replaced.
    public FactsBuilder replacementRequested(int myid) {
        return changeVolumes(myid, v -> withState(v, v.deleting(), v.storageClass(), true));
    }

    FactsBuilder volumeDeleting(int myid) {
        return changeVolumes(
                myid, v -> withState(v, true, v.storageClass(), v.replacementRequested()));
    }

    private FactsBuilder changeVolumes(int myid, UnaryOperator<Facts.VolumeState> change) {
        (myid > 100 ? observers : members)
                .computeIfPresent(
                        myid, (_, m) -> withVolumes(m, m.volumes().stream().map(change).toList()));
        return this;
    }
}
