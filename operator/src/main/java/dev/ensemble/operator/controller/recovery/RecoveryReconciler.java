package dev.ensemble.operator.controller.recovery;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleBackup;
import dev.ensemble.operator.api.EnsembleBackupSpec;
import dev.ensemble.operator.api.EnsembleRecovery;
import dev.ensemble.operator.api.EnsembleRecoverySpec;
import dev.ensemble.operator.api.EnsembleRecoveryStatus;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.controller.ensemble.FactsReader;
import dev.ensemble.operator.controller.ensemble.StatusEvents;
import dev.ensemble.operator.kube.ClusterDetection;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.ClusterWriter;
import dev.ensemble.operator.kube.Ensembles;
import dev.ensemble.operator.kube.Informers;
import dev.ensemble.operator.kube.JobPods;
import dev.ensemble.operator.kube.KubeWriter;
import dev.ensemble.operator.kube.PodDiagnosis;
import dev.ensemble.operator.kube.RestoreJobs;
import dev.ensemble.operator.kube.StatusPatch;
import dev.ensemble.operator.kube.UnreadableResources;
import dev.ensemble.operator.kube.VolumeTopology;
import dev.ensemble.operator.memberclient.EnsembleClient;
import dev.ensemble.operator.memberclient.EnsembleClient.StatusAnswer;
import dev.ensemble.operator.memberclient.MemberStatus;
import dev.ensemble.operator.plan.JobState;
import dev.ensemble.operator.plan.RecoveryPlan;
import dev.ensemble.operator.plan.RecoveryPlan.MemberData;
import dev.ensemble.operator.resources.InvalidSpecException;
import dev.ensemble.operator.resources.MemberVolumes;
import dev.ensemble.operator.resources.RenderContext;
import dev.ensemble.operator.resources.ZooCfg;
import dev.ensemble.operator.resources.jobs.RestoreJob;
import dev.ensemble.operator.status.ReadyConditions;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.URI;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/// Controller of `EnsembleRecovery`: plans how to recover an ensemble after a permanent loss of its
/// quorum, or how to restore a backup in place. After a person has approved the plan, it records
/// the decision on the volume claims. From there [Reconciliation] passes it to the members, the
/// chosen member first.
///
/// A restore has three steps, each visible in the cluster, so that the operator may stop between
/// any two:
///
/// 1. Annotate every claim with [Labels#RESTORING]: no member may run.
/// 2. When no pod is left, a Job replaces the data on the chosen member's volume.
/// 3. Replace that annotation by [Labels#RECOVERY] on every claim: members start with the restored
///    data.
@ControllerConfiguration(name = "ensemble-recovery")
@GradualRetry(maxAttempts = -1, initialInterval = 1000, maxInterval = 60_000)
public final class RecoveryReconciler implements Reconciler<EnsembleRecovery> {
    static final String NOT_POSSIBLE = "NotPossible";
    static final String PLANNED = "Planned";
    static final String RECOVERING = "Recovering";
    static final String RECOVERED = "Recovered";

    private static final Logger LOG = LoggerFactory.getLogger(RecoveryReconciler.class);

    /// Time between two steps of an approved recovery, unless an informer reports a change before.
    private static final Duration STEP_INTERVAL = Duration.ofSeconds(5);

    /// Time between two queries of the members while a person has to act, which may take days. An
    /// approval is reconciled at once and checked against a new plan.
    private static final Duration PLAN_INTERVAL = Duration.ofSeconds(30);

    private static final int HASH_LENGTH = 12;
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);

    private final KubernetesClient client;
    private final ClusterWriter cluster;
    private final EnsembleClient members;
    private final RenderContext.OperatorDefaults defaults;
    private final Clock clock;
    private final FactsReader.AdminAddress address;

    /// @param defaults default image of the server
    public RecoveryReconciler(
            KubernetesClient client,
            EnsembleClient members,
            RenderContext.OperatorDefaults defaults,
            Clock clock) {
        this(
                client,
                members,
                ClusterDetection.complete(client, defaults),
                clock,
                FactsReader.AdminAddress::inCluster);
    }

    RecoveryReconciler(
            KubernetesClient client,
            EnsembleClient members,
            RenderContext.OperatorDefaults defaults,
            Clock clock,
            FactsReader.AdminAddress address) {
        this.client = client;
        this.cluster = new KubeWriter(client);
        this.members = members;
        this.defaults = defaults;
        this.clock = clock;
        this.address = address;
    }

    @Override
    public List<EventSource<?, EnsembleRecovery>> prepareEventSources(
            EventSourceContext<EnsembleRecovery> context) {
        return List.of(
                Informers.ensembles(
                        context,
                        recovery ->
                                new ResourceID(
                                        recovery.getSpec().ensemble(),
                                        recovery.getMetadata().getNamespace())),
                Informers.labeled(
                        context,
                        Job.class,
                        "app.kubernetes.io/name=ensemble",
                        (job, recovery) ->
                                recovery.getSpec()
                                        .ensemble()
                                        .equals(
                                                job.getMetadata()
                                                        .getLabels()
                                                        .get("app.kubernetes.io/instance"))));
    }

    private static Duration interval(EnsembleRecoveryStatus status) {
        return RECOVERING.equals(status.phase()) ? STEP_INTERVAL : PLAN_INTERVAL;
    }

    @Override
    public UpdateControl<EnsembleRecovery> reconcile(
            EnsembleRecovery resource, @Nullable Context<EnsembleRecovery> context) {
        if (resource.getMetadata().getDeletionTimestamp() != null) {
            return UpdateControl.noUpdate();
        }
        if (UnreadableResources.isUnreadable(resource)) {
            return UnreadableResources.report(
                    resource, new EnsembleRecovery(), EnsembleRecoveryStatus.class, clock);
        }
        EnsembleRecoveryStatus before = resource.getStatus();
        boolean finished = before != null && RECOVERED.equals(before.phase());
        EnsembleRecoveryStatus status =
                withConditions(resource, finished ? before : nextStatus(resource, before));
        if (status.equals(before)) {
            return finished
                    ? UpdateControl.noUpdate()
                    : UpdateControl.<EnsembleRecovery>noUpdate().rescheduleAfter(interval(status));
        }
        return UpdateControl.patchStatus(StatusPatch.of(resource, new EnsembleRecovery(), status))
                .rescheduleAfter(interval(status));
    }

    /// Adds the conditions. A recovery that is not possible may become so when members answer
    /// again, and one that is planned waits for an approval: neither is stalled.
    private EnsembleRecoveryStatus withConditions(
            EnsembleRecovery resource, EnsembleRecoveryStatus status) {
        Long generation = resource.getMetadata().getGeneration();
        EnsembleRecoveryStatus before = resource.getStatus();
        return status.withConditions(
                Objects.requireNonNull(resource.getSpec()).ensemble(),
                generation,
                ReadyConditions.of(
                        RECOVERED.equals(status.phase())
                                ? ReadyConditions.Outcome.READY
                                : ReadyConditions.Outcome.IN_PROGRESS,
                        status.phase(),
                        status.message(),
                        generation,
                        before == null ? null : before.conditions(),
                        clock.instant().truncatedTo(ChronoUnit.SECONDS).toString()));
    }

    private EnsembleRecoveryStatus nextStatus(
            EnsembleRecovery resource, @Nullable EnsembleRecoveryStatus before) {
        String namespace = resource.getMetadata().getNamespace();
        EnsembleRecoverySpec spec = Objects.requireNonNull(resource.getSpec());
        Ensemble ensemble = Ensembles.get(client, namespace, spec.ensemble());
        if (ensemble == null) {
            return notPossible("there is no Ensemble %s".formatted(spec.ensemble()), List.of());
        }
        ClusterSnapshot snapshot = ClusterSnapshot.read(client, namespace, spec.ensemble());
        String decision = before == null ? null : before.decision();
        if (before == null || decision == null) {
            return plan(resource, spec, before, ensemble, snapshot);
        }
        String waiting =
                spec.fromBackup() == null
                        ? null
                        : restoreInPlace(spec.fromBackup(), before, decision, ensemble, snapshot);
        return waiting == null
                ? recordDecision(before, decision, ensemble, snapshot)
                : before.with(RECOVERING, waiting, decision);
    }

    private static EnsembleRecoveryStatus notPossible(String why, List<String> lines) {
        return new EnsembleRecoveryStatus(
                NOT_POSSIBLE, why, null, null, lines.isEmpty() ? null : lines, null, null);
    }

    private EnsembleRecoveryStatus plan(
            EnsembleRecovery resource,
            EnsembleRecoverySpec spec,
            @Nullable EnsembleRecoveryStatus before,
            Ensemble ensemble,
            ClusterSnapshot snapshot) {
        if (MemberVolumes.isEphemeral(ensemble.specOrDefaults())) {
            return notPossible(
                    "the Ensemble has ephemeral storage: delete all its pods to start again empty,"
                            + " which loses all znodes",
                    List.of());
        }
        List<String> ids = snapshot.ensembleIds(ensemble);
        if (snapshot.bootstrappedAt(ensemble) == null || ids.size() != 1) {
            return notPossible(
                    ids.size() == 1
                            ? "the ensemble has never formed: there is no data to recover"
                            : "the PVCs hold data of several ensembles",
                    List.of());
        }
        if (snapshot.restoreInProgress() != null) {
            return notPossible(
                    "recovery %s is restoring a backup".formatted(snapshot.restoreInProgress()),
                    List.of());
        }
        List<MemberData> candidates = candidates(spec.ensemble(), ensemble, snapshot);
        List<String> lines = candidates.stream().map(MemberData::describe).toList();
        for (MemberData each : candidates) {
            if (each.holdsData()
                    && snapshot.claims(spec.ensemble(), each.myid() - firstMyid(ensemble)).stream()
                            .anyMatch(PersistentVolumeClaim::isMarkedForDeletion)) {
                return notPossible(
                        "a PVC of %s was deleted, and a recovery would lose its data by stopping the pod."
                                        .formatted(each.name())
                                + " To keep the data, first set persistentVolumeReclaimPolicy:"
                                + " Retain on its PersistentVolume. Then delete the pod",
                        lines);
            }
        }
        EnsembleSpec.FromBackup source = spec.fromBackup();
        VolumeTopology.VolumeChoice volume =
                chooseVolume(spec.ensemble(), source, ensemble, snapshot);
        if (volume.problem() != null) {
            return notPossible(volume.problem(), lines);
        }
        RecoveryPlan.Choice outcome =
                source == null
                        ? RecoveryPlan.choose(ids.getFirst(), candidates)
                        : RecoveryPlan.restore(
                                ids.getFirst(),
                                candidates,
                                describeBackup(source, resource.getMetadata().getNamespace()),
                                Labels.pod(spec.ensemble(), volume.ordinal()));
        switch (outcome) {
            case RecoveryPlan.Choice.NotPossible(String why) -> {
                return notPossible(why, lines);
            }
            case RecoveryPlan.Choice.ContinueWithMember(
                            MemberData survivor,
                            String facts,
                            String description) -> {
                String hash = planId(resource, snapshot, facts);
                String zxid = "0x" + Long.toHexString(survivor.lastLogged());
                var planned =
                        new EnsembleRecoveryStatus(
                                PLANNED,
                                description,
                                hash,
                                new EnsembleRecoveryStatus.Survivor(
                                        survivor.name(), survivor.myid(), survivor.epoch(), zxid),
                                lines,
                                null,
                                null);
                if (!hash.equals(spec.approvedPlan())) {
                    return planned;
                }
                // The decision is written into the status first, so that it stays the same whatever
                // members report later.
                return planned.with(
                        RECOVERING,
                        survivor.name() + " is told to continue with its data",
                        decision(resource, survivor.myid(), zxid));
            }
            case RecoveryPlan.Choice.RestoreBackup(
                            long afterEpoch,
                            String facts,
                            String description) -> {
                String hash = planId(resource, snapshot, facts);
                if (hash.equals(spec.approvedPlan())) {
                    return new EnsembleRecoveryStatus(
                            RECOVERING,
                            "the members are being stopped",
                            hash,
                            null,
                            lines,
                            decision(resource, firstMyid(ensemble) + volume.ordinal(), "0x0"),
                            afterEpoch);
                }
                // A running ensemble's zxid changes all the time. Keep the first text, so that the
                // status stays the same.
                return before != null && hash.equals(before.plan())
                        ? before
                        : new EnsembleRecoveryStatus(
                                PLANNED, description, hash, null, lines, null, null);
            }
        }
    }

    /// Returns the id that a person approves. It is valid for this resource only, and only until
    /// the next recovery: GitOps tools and Velero recreate a resource with its approval and without
    /// its status, when all other facts may be the same again.
    private static String planId(
            EnsembleRecovery resource, ClusterSnapshot snapshot, String facts) {
        String basis =
                facts + "\n" + resource.getMetadata().getUid() + "\n" + snapshot.lastRecovery();
        return ZooCfg.sha256(basis).substring(0, HASH_LENGTH);
    }

    /// {@return the member whose volume receives the backup, among those that remain after scaling}
    private VolumeTopology.VolumeChoice chooseVolume(
            String name,
            EnsembleSpec.@Nullable FromBackup source,
            Ensemble ensemble,
            ClusterSnapshot snapshot) {
        String claim = source == null ? null : source.claim();
        if (claim == null) {
            return new VolumeTopology.VolumeChoice(0, null);
        }
        int replicas = ensemble.specOrDefaults().replicas();
        return new VolumeTopology(client, ensemble.getMetadata().getNamespace())
                .choose(
                        snapshot,
                        name,
                        Math.min(replicas, snapshot.recordedSize(name, replicas)),
                        claim);
    }

    private String decision(EnsembleRecovery resource, int myid, String zxid) {
        return "%s.%s,%d,%s"
                .formatted(
                        TIME.format(clock.instant()), resource.getMetadata().getUid(), myid, zxid);
    }

    private static int firstMyid(Ensemble ensemble) {
        return ensemble.specOrDefaults().firstMyid();
    }

    /// {@return the backup with the contents that its EnsembleBackup reports, if there is one}
    private RecoveryPlan.BackupSource describeBackup(
            EnsembleSpec.FromBackup source, String namespace) {
        String holds =
                client
                        .resources(EnsembleBackup.class)
                        .inNamespace(namespace)
                        .list()
                        .getItems()
                        .stream()
                        .filter(each -> isBackupFrom(each, source))
                        .map(EnsembleBackup::getStatus)
                        .map(each ->
                                "which holds ensemble %s up to %s, as of %s"
                                        .formatted(each.ensembleId(), each.zxid(), each.time()))
                        .findFirst()
                        .orElse(null);
        return new RecoveryPlan.BackupSource(source.text(), holds);
    }

    private static boolean isBackupFrom(EnsembleBackup backup, EnsembleSpec.FromBackup source) {
        if (backup.getStatus() == null
                || backup.getSpec() == null
                || !source.file().equals(backup.getStatus().file())) {
            return false;
        }
        EnsembleBackupSpec.Destination destination = backup.getSpec().destination();
        return source.s3() != null
                ? destination.s3() != null
                        && source.s3().bucket().equals(destination.s3().bucket())
                        && Objects.equals(source.s3().endpoint(), destination.s3().endpoint())
                : destination.claim() != null && destination.claim().name().equals(source.claim());
    }

    /// Restores the backup in place, one step at each call.
    ///
    /// @return what to wait for; null once the members may start with the restored data
    private @Nullable String restoreInPlace(
            EnsembleSpec.FromBackup source,
            EnsembleRecoveryStatus before,
            String decision,
            Ensemble ensemble,
            ClusterSnapshot snapshot) {
        String bootstrapped = snapshot.bootstrappedAt(ensemble);
        if (bootstrapped == null) {
            return "the PVCs were deleted: there is no volume to restore to";
        }
        String since = ensemble.getMetadata().getCreationTimestamp();
        if (since != null && TIME.format(Instant.parse(since)).compareTo(decision) > 0) {
            return "the Ensemble was created again after this decision: nothing is done";
        }
        String last = snapshot.lastRecovery();
        if (last != null && last.compareTo(decision) > 0) {
            return "the later recovery %s replaces this one: nothing is done".formatted(last);
        }

        if (!decision.equals(last)) {
            String waiting =
                    restoreVolume(source, before, decision, ensemble, snapshot, bootstrapped);
            if (waiting != null) {
                return waiting;
            }
        }
        // Both annotations change in one write. If a claim lost the first without getting the
        // second, its member could start with the replaced data.
        boolean changed = false;
        for (PersistentVolumeClaim claim : snapshot.claims().values()) {
            if (!decision.equals(ClusterSnapshot.annotation(claim, Labels.RECOVERY))
                    || decision.equals(ClusterSnapshot.annotation(claim, Labels.RESTORING))) {
                cluster.annotateClaim(
                        claim, Map.of(Labels.RECOVERY, decision, Labels.RESTORING, ""));
                changed = true;
            }
        }
        return changed ? "the backup is restored; the members are being started" : null;
    }

    private @Nullable String restoreVolume(
            EnsembleSpec.FromBackup source,
            EnsembleRecoveryStatus before,
            String decision,
            Ensemble ensemble,
            ClusterSnapshot snapshot,
            String bootstrapped) {
        boolean changed = false;
        for (PersistentVolumeClaim claim : snapshot.claims().values()) {
            if (!decision.equals(ClusterSnapshot.annotation(claim, Labels.RESTORING))) {
                cluster.annotateClaim(claim, Map.of(Labels.RESTORING, decision));
                changed = true;
            }
        }
        if (changed || !snapshot.pods().isEmpty() || !snapshot.isScaledToZero()) {
            return "waiting for members to stop: " + String.join(", ", snapshot.pods().keySet());
        }
        RenderContext context = snapshot.renderContext(ensemble, bootstrapped, defaults);
        String[] parts = decision.split(",", -1);
        int ordinal = Integer.parseInt(parts[1]) - firstMyid(ensemble);
        Job job;
        try {
            job =
                    RestoreJob.inPlace(
                            context,
                            source,
                            ordinal,
                            parts[0],
                            Objects.requireNonNullElse(before.afterEpoch(), 0L));
        } catch (InvalidSpecException e) {
            return e.problem().toString();
        }
        cluster.startJob(RestoreJob.claims(context, ordinal), job);
        JobState state = RestoreJobs.state(client, job);
        return switch (state.phase()) {
            case MISSING, LEFTOVER, RUNNING ->
                    "the backup is being restored: "
                            + state.describe()
                            + explainUnschedulable(source, context, parts[0], ordinal);
            case FAILED ->
                    "the restore of the backup failed: "
                            + state.describe()
                            + ". Fix this problem and delete the Job to retry the restore";
            case COMPLETE -> null;
        };
    }

    private String explainUnschedulable(
            EnsembleSpec.FromBackup source, RenderContext context, String recovery, int ordinal) {
        String claim = source.claim();
        if (claim == null) {
            return "";
        }
        Pod pod =
                JobPods.newestPod(
                        client,
                        context.namespace(),
                        RestoreJob.LABEL,
                        RestoreJob.inPlace(context.name(), recovery));
        return pod == null || !JobPods.isUnschedulable(pod)
                ? ""
                : "; "
                        + new VolumeTopology(client, context.namespace())
                                .explainUnschedulable(
                                        claim,
                                        context.spec().storage().volumes().keySet().stream()
                                                .map(each -> each.claim(context.name(), ordinal))
                                                .toList());
    }

    private List<MemberData> candidates(String name, Ensemble ensemble, ClusterSnapshot snapshot) {
        EnsembleSpec spec = ensemble.specOrDefaults();
        int size = snapshot.recordedSize(name, spec.replicas());
        Map<Integer, URI> asked = new TreeMap<>();
        for (int i = 0; i < size; i++) {
            Pod pod = snapshot.pods().get(Labels.pod(name, i));
            URI root = pod == null || !PodDiagnosis.mayRun(pod) ? null : address.of(pod);
            if (root != null) {
                asked.put(spec.firstMyid() + i, root);
            }
        }
        Map<Integer, StatusAnswer> answers = members.askStatus(asked);
        List<MemberData> candidates = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            int myid = spec.firstMyid() + i;
            MemberStatus status =
                    answers.get(myid) instanceof StatusAnswer.Known(MemberStatus known)
                            ? known
                            : null;
            candidates.add(candidate(myid, Labels.pod(name, i), status));
        }
        return candidates;
    }

    private static MemberData candidate(int myid, String name, @Nullable MemberStatus status) {
        if (status == null || status.identity() == null || status.zxid() == null) {
            return new MemberData(myid, name, false, false, false, 0, 0, 0, null, false, false);
        }
        String incarnation = status.identity().incarnation();
        List<MemberStatus.Member> voters =
                status.configuration() == null || status.configuration().members() == null
                        ? List.of()
                        : status.configuration().members().stream()
                                .filter(each -> !"observer".equals(each.role()))
                                .toList();
        boolean holds =
                "member".equals(status.identity().state())
                        && voters.stream().anyMatch(each -> each.myid() == myid);
        // A member that has lost only its promises keeps its data, which may be the newest.
        boolean votes =
                voters.stream()
                        .anyMatch(each ->
                                each.myid() == myid
                                        && Objects.equals(each.incarnation(), incarnation));
        MemberStatus.Quorum quorum = status.quorum();
        return new MemberData(
                myid,
                name,
                true,
                holds,
                status.leads() && quorum != null && quorum.synced() >= quorum.needed(),
                voters.size(),
                status.epoch(),
                Long.parseUnsignedLong(status.zxid().logged().substring(2), 16),
                incarnation,
                votes,
                status.lastingDamage() != null);
    }

    /// Records the decision on every claim. The ensemble's own reconciliation does the rest.
    private EnsembleRecoveryStatus recordDecision(
            EnsembleRecoveryStatus before,
            String decision,
            Ensemble ensemble,
            ClusterSnapshot snapshot) {

        boolean changed = false;
        for (PersistentVolumeClaim claim : snapshot.claims().values()) {
            String there = ClusterSnapshot.annotation(claim, Labels.RECOVERY);
            if (there == null || there.compareTo(decision) < 0) {
                cluster.annotateClaim(claim, Map.of(Labels.RECOVERY, decision));
                changed = true;
            }
        }
        if (changed) {
            LOG.atInfo()
                    .addKeyValue("namespace", ensemble.getMetadata().getNamespace())
                    .addKeyValue("name", ensemble.getMetadata().getName())
                    .addKeyValue("decision", decision)
                    .log("the recovery was approved");
            return before;
        }
        boolean ready =
                ensemble.getStatus() != null
                        && decision.equals(
                                ClusterSnapshot.annotation(snapshot.members(), Labels.RECOVERY))
                        && StatusEvents.conditions(ensemble.getStatus())
                                .anyMatch(each ->
                                        each.getType().equals("Ready")
                                                && "True".equals(each.getStatus()));
        return ready
                ? before.with(
                        RECOVERED,
                        "all members are running; replaced data was kept on their volumes",
                        decision)
                : before.with(
                        RECOVERING, "see the status of the Ensemble for the progress", decision);
    }
}
