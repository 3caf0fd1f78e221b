package dev.ensemble.operator.controller.migration;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleMigration;
import dev.ensemble.operator.api.EnsembleMigrationSpec;
import dev.ensemble.operator.api.EnsembleMigrationStatus;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.controller.ensemble.FactsReader;
import dev.ensemble.operator.controller.ensemble.StatusEvents;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.Ensembles;
import dev.ensemble.operator.kube.EventRecorder;
import dev.ensemble.operator.kube.Informers;
import dev.ensemble.operator.kube.KubeWriter;
import dev.ensemble.operator.kube.Migrations;
import dev.ensemble.operator.kube.PodDiagnosis;
import dev.ensemble.operator.kube.RecreatedResources;
import dev.ensemble.operator.kube.StatusPatch;
import dev.ensemble.operator.kube.UnreadableResources;
import dev.ensemble.operator.memberclient.Audience;
import dev.ensemble.operator.memberclient.EnsembleClient.RequestOutcome;
import dev.ensemble.operator.memberclient.MirrorClient;
import dev.ensemble.operator.memberclient.MirrorClient.MirrorAnswer;
import dev.ensemble.operator.memberclient.MirrorStatus;
import dev.ensemble.operator.plan.ConditionReason;
import dev.ensemble.operator.plan.MigrationPlan;
import dev.ensemble.operator.plan.MigrationPlan.Phase;
import dev.ensemble.operator.resources.ZooCfg;
import dev.ensemble.operator.status.ReadyConditions;
import dev.ensemble.operator.status.StatusReport;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;

import org.jspecify.annotations.Nullable;

import java.net.HttpURLConnection;
import java.net.URI;
import java.time.Clock;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Controller of `EnsembleMigration`: lets an Ensemble take the place of a running ZooKeeper.
///
/// 1. It writes the ZooKeeper servers into the status. [Reconciliation] reads them there and starts
///    the Ensemble's first member as their mirror.
/// 2. Once the mirror is in sync, the status has a plan. ZooKeeper does not change before a person
///    approves it, and the deletion of the resource ends the mirror.
/// 3. After the approval it asks the mirror to cut, again and again: the mirror refuses while
///    ZooKeeper has clients of its own.
/// 4. The member reports that it has formed, and [Reconciliation] adds the others.
/// 5. Once ZooKeeper is stopped, the names of its pods lead to the members ([ZooKeeperPodNames]),
///    for as long as the resource exists.
///
/// From the approval on the resource has a finalizer. A mirror that was stopped in the middle of a
/// cut would finish it at its next start, so a deletion waits until the outcome is known.
@ControllerConfiguration(name = "ensemble-migration", triggerReconcilerOnAllEvents = true)
@GradualRetry(maxAttempts = -1, initialInterval = 1000, maxInterval = 60_000)
public final class MigrationReconciler implements Reconciler<EnsembleMigration> {

    /// Time between two queries of a mirror that is starting, copying or cutting. No informer
    /// reports its progress.
    private static final Duration INTERVAL = Duration.ofSeconds(3);

    /// The same while a person has to act, which may take days. An approval or a change of the
    /// Ensemble is reconciled at once.
    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(30);

    /// Interval after the migration, in which only the names of ZooKeeper's pods are kept up to
    /// date. It may last for years, and each look takes three requests to the API server.
    private static final Duration NAMES_INTERVAL = Duration.ofSeconds(10);

    private static final int HASH_LENGTH = 12;

    private final KubernetesClient client;
    private final MirrorClient mirrors;
    private final Clock clock;
    private final FactsReader.AdminAddress address;
    private final EventRecorder events;

    /// Result of one reconciliation, from which the status is made.
    ///
    /// @param servers the ZooKeeper servers to mirror; null if no mirror may run
    /// @param mirror status of the mirror; null if unknown
    private record Outcome(
            Phase phase,
            String message,
            @Nullable List<String> servers,
            @Nullable String plan,
            @Nullable MirrorStatus mirror) {
        static Outcome without(Phase phase, String message) {
            return new Outcome(phase, message, null, null, null);
        }
    }

    public MigrationReconciler(KubernetesClient client, MirrorClient mirrors, Clock clock) {
        this(client, mirrors, clock, FactsReader.AdminAddress::inCluster);
    }

    MigrationReconciler(
            KubernetesClient client,
            MirrorClient mirrors,
            Clock clock,
            FactsReader.AdminAddress address) {
        this.client = client;
        this.mirrors = mirrors;
        this.clock = clock;
        this.address = address;
        this.events = new EventRecorder(clock);
    }

    @Override
    public List<EventSource<?, EnsembleMigration>> prepareEventSources(
            EventSourceContext<EnsembleMigration> context) {
        return List.of(
                new RecreatedResources<>(context.getPrimaryCache()),
                Informers.ensembles(
                        context,
                        migration ->
                                new ResourceID(
                                        migration.getSpec().ensembleRef().name(),
                                        migration.getMetadata().getNamespace())));
    }

    @Override
    public UpdateControl<EnsembleMigration> reconcile(
            EnsembleMigration resource, Context<EnsembleMigration> context) {
        if (context.isPrimaryResourceDeleted()) {
            return UpdateControl.noUpdate();
        }
        if (UnreadableResources.isUnreadable(resource)) {
            return UnreadableResources.report(
                    resource, new EnsembleMigration(), EnsembleMigrationStatus.class, clock);
        }
        if (resource.getMetadata().getDeletionTimestamp() != null) {
            return deleted(context, resource);
        }
        EnsembleMigrationStatus before = resource.getStatus();
        if (before != null && Migrations.isMoved(before)) {
            context.resourceOperations().removeFinalizer(Migrations.FINALIZER);
            return serveOldNames(resource, before);
        }
        return report(resource, look(context, resource, before));
    }

    private UpdateControl<EnsembleMigration> serveOldNames(
            EnsembleMigration resource, EnsembleMigrationStatus before) {
        String ensemble = Objects.requireNonNull(resource.getSpec()).ensembleRef().name();
        List<String> servers = Objects.requireNonNullElse(before.servers(), List.of());
        ZooKeeperPodNames.State names;
        try {
            names = new ZooKeeperPodNames(client).update(resource, ensemble, servers);
        } catch (KubernetesClientException e) {
            // An installation may forbid the operator to write EndpointSlices.
            if (e.getCode() == HttpURLConnection.HTTP_FORBIDDEN) {
                return UpdateControl.noUpdate();
            }
            throw e;
        }
        return names == ZooKeeperPodNames.State.NONE
                ? UpdateControl.noUpdate()
                : report(
                                resource,
                                moved(resource, servers, names == ZooKeeperPodNames.State.SERVED))
                        .rescheduleAfter(NAMES_INTERVAL);
    }

    /// @param hasOldNames whether the names of ZooKeeper's pods lead to the members
    private static Outcome moved(
            EnsembleMigration resource, List<String> servers, boolean hasOldNames) {
        EnsembleMigrationSpec spec = Objects.requireNonNull(resource.getSpec());
        return new Outcome(
                Phase.Moved,
                "Ensemble "
                        + spec.ensembleRef().name()
                        + " has replaced ZooKeeper. "
                        + (hasOldNames
                                ? "While this resource exists, the names of ZooKeeper's pods"
                                        + " resolve to its members"
                                : "Anything written to ZooKeeper now is lost: "
                                        + MigrationPlan.stopServers(
                                                servers, spec.from().statefulSet())),
                servers,
                null,
                null);
    }

    // Deletion.

    private UpdateControl<EnsembleMigration> deleted(
            Context<EnsembleMigration> context, EnsembleMigration resource) {
        if (!resource.hasFinalizer(Migrations.FINALIZER)) {
            return UpdateControl.noUpdate();
        }
        String unknown = whyOutcomeUnknown(resource);
        if (unknown != null) {
            EnsembleMigrationStatus before = resource.getStatus();
            return report(
                    resource,
                    new Outcome(
                            Phase.Cutting,
                            "the deletion waits until it is known whether the cutover is done: "
                                    + unknown,
                            before == null ? null : before.servers(),
                            null,
                            null));
        }
        context.resourceOperations().removeFinalizer(Migrations.FINALIZER);
        return UpdateControl.noUpdate();
    }

    /// {@return why the outcome of a cut is not known; null if it is} A mirror that does not answer
    /// may be about to finish a cut.
    private @Nullable String whyOutcomeUnknown(EnsembleMigration resource) {
        Ensemble ensemble = ensemble(resource);
        if (ensemble == null) {
            return null;
        }
        String name = ensemble.getMetadata().getName();
        ClusterSnapshot snapshot =
                ClusterSnapshot.read(client, resource.getMetadata().getNamespace(), name);
        if (snapshot.bootstrappedAt(ensemble) != null) {
            return null;
        }
        return switch (ask(snapshot, name)) {
            case MirrorAnswer.Mirroring(MirrorStatus status) ->
                    status.cutting() ? "it is in progress" : null;
            case MirrorAnswer.NoMirror _ -> Labels.pod(name, 0) + " starts as a member";
            case MirrorAnswer.Unknown(String why) -> Labels.pod(name, 0) + " " + why;
        };
    }

    // Progress.

    private Outcome look(
            Context<EnsembleMigration> context,
            EnsembleMigration resource,
            @Nullable EnsembleMigrationStatus before) {
        EnsembleMigrationSpec spec = Objects.requireNonNull(resource.getSpec());
        String namespace = resource.getMetadata().getNamespace();
        String name = spec.ensembleRef().name();
        Ensemble ensemble = ensemble(resource);
        if (ensemble == null) {
            return Outcome.without(
                    Phase.Pending,
                    "there is no Ensemble "
                            + name
                            + ": create it with spec.bootstrap.fromMigration: true");
        }
        List<String> servers = before == null ? null : before.servers();
        ClusterSnapshot snapshot = ClusterSnapshot.read(client, namespace, name);
        boolean isForMigration =
                ensemble.specOrDefaults().bootstrap() != null
                        && ensemble.specOrDefaults().bootstrap().awaitsMigration();
        if (snapshot.bootstrappedAt(ensemble) != null) {
            return servers == null || !isForMigration
                    ? Outcome.without(
                            Phase.Failed,
                            "Ensemble "
                                    + name
                                    + " has data of its own: create another one with"
                                    + " spec.bootstrap.fromMigration: true")
                    : moved(resource, servers, false);
        }
        if (!isForMigration) {
            return Outcome.without(
                    Phase.Failed,
                    "Ensemble "
                            + name
                            + " starts without ZooKeeper's data: create another one with"
                            + " spec.bootstrap.fromMigration: true");
        }
        EnsembleMigration first = Migrations.inCharge(client, namespace, name);
        if (first != null
                && !first.getMetadata().getName().equals(resource.getMetadata().getName())) {
            return Outcome.without(
                    Phase.Pending,
                    "EnsembleMigration "
                            + first.getMetadata().getName()
                            + " moves ZooKeeper to the same Ensemble: delete one of them");
        }
        return servers == null
                ? findServers(spec.from(), namespace)
                : follow(
                        context,
                        resource,
                        Objects.requireNonNull(before),
                        ensemble,
                        snapshot,
                        servers);
    }

    private @Nullable Ensemble ensemble(EnsembleMigration resource) {
        return Ensembles.get(
                client,
                resource.getMetadata().getNamespace(),
                Objects.requireNonNull(resource.getSpec()).ensembleRef().name());
    }

    /// Finds the ZooKeeper servers once, for the status. They are still the voters of ZooKeeper if
    /// their StatefulSet is scaled down later.
    private Outcome findServers(EnsembleMigrationSpec.From from, String namespace) {
        List<String> named = from.servers();
        if (named != null) {
            return new Outcome(Phase.Pending, "the mirror is being started", named, null, null);
        }
        String name = Objects.requireNonNull(from.statefulSet());
        StatefulSet set = client.apps().statefulSets().inNamespace(namespace).withName(name).get();
        if (set == null) {
            return Outcome.without(
                    Phase.Pending, "there is no StatefulSet " + name + " in this namespace");
        }
        int replicas = Objects.requireNonNullElse(set.getSpec().getReplicas(), 1);
        String service = set.getSpec().getServiceName();
        if (replicas < 2 || service == null || service.isEmpty()) {
            return Outcome.without(
                    Phase.Pending,
                    "StatefulSet "
                            + name
                            + (replicas < 2
                                    ? " has %d replicas: a mirror needs at least 2 servers"
                                            .formatted(replicas)
                                    : " has no serviceName, so its pods have no names: set"
                                            + " spec.from.servers instead"));
        }
        int start =
                set.getSpec().getOrdinals() == null
                        ? 0
                        : Objects.requireNonNullElse(set.getSpec().getOrdinals().getStart(), 0);
        return new Outcome(
                Phase.Pending,
                "the mirror is being started",
                IntStream.range(start, start + replicas)
                        .mapToObj(each ->
                                "%s-%d.%s.%s.svc:%d:%d"
                                        .formatted(
                                                name,
                                                each,
                                                service,
                                                namespace,
                                                Labels.PEER_PORT,
                                                Labels.CLIENT_PORT))
                        .toList(),
                null,
                null);
    }

    private MirrorAnswer ask(ClusterSnapshot snapshot, String name) {
        Pod pod = snapshot.pods().get(Labels.pod(name, 0));
        URI root = pod == null || !PodDiagnosis.mayRun(pod) ? null : address.of(pod);
        return root == null
                ? new MirrorAnswer.Unknown("does not run yet; see Ensemble " + name)
                : mirrors.askMirror(root);
    }

    /// Asks the mirror how far it is.
    private Outcome follow(
            Context<EnsembleMigration> context,
            EnsembleMigration resource,
            EnsembleMigrationStatus before,
            Ensemble ensemble,
            ClusterSnapshot snapshot,
            List<String> servers) {
        String name = ensemble.getMetadata().getName();
        String pod = Labels.pod(name, 0);
        Phase waiting = Phase.Cutting.name().equals(before.phase()) ? Phase.Cutting : Phase.Pending;
        return switch (ask(snapshot, name)) {
            case MirrorAnswer.Unknown(String why) ->
                    new Outcome(
                            waiting,
                            pod + " " + why + problem(ensemble),
                            servers,
                            before.plan(),
                            null);
            case MirrorAnswer.NoMirror _ ->
                    new Outcome(
                            Phase.Cutting,
                            "the cutover is done; " + pod + " starts as a member",
                            servers,
                            before.plan(),
                            null);
            case MirrorAnswer.Mirroring(MirrorStatus status) ->
                    switch (status.state()) {
                        case "mirroring" ->
                                "different".equals(status.digest())
                                        ? new Outcome(
                                                Phase.Failed,
                                                "the digest of all znodes differs from ZooKeeper's,"
                                                        + " also in a new copy: stop ZooKeeper and"
                                                        + " import its volumes into another"
                                                        + " Ensemble, by"
                                                        + " spec.bootstrap.fromZooKeeper",
                                                servers,
                                                null,
                                                status)
                                        : decide(
                                                context, resource, before, ensemble, snapshot,
                                                status);
                        case "stopped" ->
                                new Outcome(
                                        Phase.Failed,
                                        status.reason()
                                                + ". If ZooKeeper has the right data, delete the"
                                                + " Ensemble and its PVC "
                                                + claims(ensemble)
                                                + ", and create it again. That loses the mirror's"
                                                + " copy, with any writes that ZooKeeper no longer"
                                                + " has",
                                        servers,
                                        null,
                                        status);
                        default ->
                                new Outcome(
                                        status.state().equals("copying") ? Phase.Copying : waiting,
                                        waiting == Phase.Cutting
                                                ? "the cutover is not done, and the mirror is not"
                                                      + " in sync. If ZooKeeper was stopped, start"
                                                      + " it again: "
                                                        + status.reason()
                                                : String.valueOf(status.reason()),
                                        servers,
                                        before.plan(),
                                        status);
                    };
        };
    }

    /// {@return why the first pod cannot run, such as a Secret that is missing, after a colon;
    /// empty if nothing is known}
    private static String problem(Ensemble ensemble) {
        EnsembleStatus status = ensemble.getStatus();
        return status == null
                ? ""
                : StatusEvents.conditions(status)
                        .filter(each ->
                                "Ready".equals(each.getType()) && "False".equals(each.getStatus()))
                        .filter(each -> !ConditionReason.Forming.name().equals(each.getReason()))
                        .map(each -> ": " + each.getMessage())
                        .findFirst()
                        .orElse("");
    }

    /// {@return the names of the first member's volume claims, for people}
    private static String claims(Ensemble ensemble) {
        return ensemble.specOrDefaults().storage().volumes().keySet().stream()
                .map(each -> each.claim(ensemble.getMetadata().getName(), 0))
                .collect(Collectors.joining(" and "));
    }

    private static MigrationPlan plan(
            EnsembleMigration resource, Ensemble ensemble, String id, List<String> servers) {
        EnsembleStatus status = ensemble.getStatus();
        String name = ensemble.getMetadata().getName();
        return new MigrationPlan(
                name,
                id,
                status == null || status.endpoints() == null
                        ? Labels.client(name)
                        : status.endpoints().client(),
                servers,
                Objects.requireNonNull(resource.getSpec()).from().statefulSet());
    }

    /// Shows the plan, or cuts if it is approved. The phase is stored before the first attempt.
    private Outcome decide(
            Context<EnsembleMigration> context,
            EnsembleMigration resource,
            EnsembleMigrationStatus before,
            Ensemble ensemble,
            ClusterSnapshot snapshot,
            MirrorStatus status) {
        List<String> servers = Objects.requireNonNull(before.servers());
        String id = ensemble.getStatus() == null ? null : ensemble.getStatus().ensembleId();
        if (id == null) {
            return new Outcome(
                    Phase.Mirroring, "the Ensemble has no status yet", servers, null, status);
        }
        MigrationPlan plan = plan(resource, ensemble, id, servers);
        // With the uid, an approval does not carry over to a resource that is created again.
        String basis = plan.basis() + "\n" + resource.getMetadata().getUid();
        String hash = ZooCfg.sha256(basis).substring(0, HASH_LENGTH);
        boolean isApproved = hash.equals(Objects.requireNonNull(resource.getSpec()).approvedPlan());
        if (status.cutting()) {
            return new Outcome(Phase.Cutting, "the cutover is in progress", servers, hash, status);
        }
        if (!isApproved) {
            context.resourceOperations().removeFinalizer(Migrations.FINALIZER);
            return new Outcome(
                    Phase.Mirroring,
                    plan.describe("equal".equals(status.digest())),
                    servers,
                    hash,
                    status);
        }
        boolean hasFinalizer =
                context.resourceOperations()
                        .addFinalizer(Migrations.FINALIZER)
                        .hasFinalizer(Migrations.FINALIZER);
        if (!hasFinalizer || !Phase.Cutting.name().equals(before.phase())) {
            return new Outcome(Phase.Cutting, "the plan is approved", servers, hash, status);
        }
        Pod pod = Objects.requireNonNull(snapshot.pods().get(Labels.pod(plan.ensemble(), 0)));
        String message =
                switch (mirrors.cutMirror(
                        Objects.requireNonNull(address.of(pod)), Audience.of(ensemble, id))) {
                    case RequestOutcome.Done _ ->
                            "the cutover is done; the first member is starting";
                    case RequestOutcome.Refused(String why) -> "waiting to retry: " + why;
                    case RequestOutcome.Unknown(String why) -> "the outcome is not known: " + why;
                };
        return new Outcome(Phase.Cutting, message, servers, hash, status);
    }

    // Report.

    private UpdateControl<EnsembleMigration> report(EnsembleMigration resource, Outcome outcome) {
        EnsembleMigrationStatus before = resource.getStatus();
        Long generation = resource.getMetadata().getGeneration();
        MirrorStatus mirror = outcome.mirror();
        EnsembleMigrationStatus status =
                new EnsembleMigrationStatus(
                        outcome.phase().name(),
                        outcome.message(),
                        outcome.plan(),
                        outcome.servers(),
                        mirror == null ? null : mirror.leader(),
                        mirror == null || mirror.lag() == null
                                ? null
                                : StatusReport.lagRange(mirror.lag()),
                        mirror == null ? null : mirror.digest(),
                        generation,
                        ReadyConditions.of(
                                switch (outcome.phase()) {
                                    case Moved -> ReadyConditions.Outcome.READY;
                                    case Failed -> ReadyConditions.Outcome.STALLED;
                                    case Pending, Copying, Mirroring, Cutting ->
                                            ReadyConditions.Outcome.IN_PROGRESS;
                                },
                                outcome.phase().name(),
                                outcome.message(),
                                generation,
                                before == null ? null : before.conditions(),
                                clock.instant().truncatedTo(ChronoUnit.SECONDS).toString()),
                        Objects.requireNonNull(resource.getSpec()).ensembleRef().name());
        if (status.equals(before)) {
            return UpdateControl.<EnsembleMigration>noUpdate().rescheduleAfter(interval(outcome));
        }
        if (before == null || !outcome.phase().name().equals(before.phase())) {
            recordPhase(resource, outcome);
        }
        return UpdateControl.patchStatus(StatusPatch.of(resource, new EnsembleMigration(), status))
                .rescheduleAfter(interval(outcome));
    }

    private static Duration interval(Outcome outcome) {
        return switch (outcome.phase()) {
            case Copying, Cutting, Moved -> INTERVAL;
            case Pending -> outcome.servers() == null ? IDLE_INTERVAL : INTERVAL;
            case Mirroring, Failed -> IDLE_INTERVAL;
        };
    }

    private void recordPhase(EnsembleMigration resource, Outcome outcome) {
        EventRecorder.EventReason reason =
                switch (outcome.phase()) {
                    case Pending, Copying -> null;
                    case Mirroring -> EventRecorder.EventReason.MigrationPlanned;
                    case Cutting -> EventRecorder.EventReason.MigrationApproved;
                    case Moved -> EventRecorder.EventReason.MigrationComplete;
                    case Failed -> EventRecorder.EventReason.MigrationFailed;
                };
        if (reason != null) {
            KubeWriter.writeEvent(client, events.event(resource, reason, outcome.message()));
        }
    }
}
