package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleBackupSchedule;
import dev.ensemble.operator.api.EnsembleBackupScheduleStatus;
import dev.ensemble.operator.api.EnsembleMigration;
import dev.ensemble.operator.api.EnsembleMigrationStatus;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.SpecRules;
import dev.ensemble.operator.api.VolumeKind;
import dev.ensemble.operator.certificates.CertificateIssuer;
import dev.ensemble.operator.certificates.CertificateRotation;
import dev.ensemble.operator.controller.migration.MigrationReconciler;
import dev.ensemble.operator.kube.CachedCluster;
import dev.ensemble.operator.kube.Cluster;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.EventRecorder;
import dev.ensemble.operator.kube.PodDiagnosis;
import dev.ensemble.operator.kube.RetryBackoff;
import dev.ensemble.operator.memberclient.EnsembleClient;
import dev.ensemble.operator.plan.ConditionReason;
import dev.ensemble.operator.plan.Cron;
import dev.ensemble.operator.plan.Facts;
import dev.ensemble.operator.plan.Facts.Diagnosis;
import dev.ensemble.operator.plan.Step;
import dev.ensemble.operator.resources.ClientService;
import dev.ensemble.operator.resources.EnsembleObjects;
import dev.ensemble.operator.resources.ExternalService;
import dev.ensemble.operator.resources.InvalidSpecException;
import dev.ensemble.operator.resources.MirrorSet;
import dev.ensemble.operator.resources.RenderContext;
import dev.ensemble.operator.resources.jobs.RestoreJob;
import dev.ensemble.operator.status.BackupSchedules;
import dev.ensemble.operator.status.CoarseMetrics;
import dev.ensemble.operator.status.StatusReport;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.HostIP;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodStatus;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServiceBuilder;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicy;
import io.fabric8.kubernetes.client.KubernetesClientException;

import org.jspecify.annotations.Nullable;

import java.net.HttpURLConnection;
import java.time.Clock;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;

/// One reconciliation of one Ensemble: read the cluster, render the desired objects, execute one
/// step, build the status. It may stop at any point, by an exception or with the process: it keeps
/// no progress, and the next one starts from what the cluster holds then. Start at [#run].
final class Reconciliation {
    /// Collaborators that all reconciliations share.
    ///
    /// @param defaults values for fields that a spec leaves out
    /// @param planner chooses the step from the facts; a test passes one that makes mistakes
    record Dependencies(
            EnsembleClient memberClient,
            FactsReader factsReader,
            EventRecorder events,
            EnsembleMetrics metrics,
            RetryBackoff backoff,
            Clock clock,
            RenderContext.OperatorDefaults defaults,
            CertificateIssuer certificateIssuer,
            Renderer renderer,
            Function<Facts, Step> planner) {}

    /// Renders the desired objects of an ensemble. [EnsembleObjects#of], or in tests one that makes
    /// mistakes.
    interface Renderer {
        EnsembleObjects render(RenderContext context) throws InvalidSpecException;
    }

    private final Dependencies dependencies;
    private final Cluster cluster;
    private final PodDiagnosis podDiagnosis;
    private final Ensemble resource;
    private EnsembleSpec spec;
    private final String name;
    private final String namespace;
    private final Instant now;
    private @Nullable Diagnosis diagnosis;
    private @Nullable String bootstrapped;

    /// The migration whose servers the first member mirrors; null if there is none.
    private @Nullable EnsembleMigration migration;

    private final Certificates certificates;
    private boolean issuesCertificates;

    /// True while private keys are stored in plain text because a pod cannot read encrypted ones.
    private boolean awaitsEncryption;

    private Step step = new Step.Nothing();

    Reconciliation(Dependencies dependencies, Cluster cluster, Ensemble resource) {
        this.dependencies = dependencies;
        this.cluster = cluster;
        this.podDiagnosis = new PodDiagnosis(cluster);
        this.resource = resource;
        this.spec = resource.specOrDefaults();
        this.name = resource.getMetadata().getName();
        this.namespace = resource.getMetadata().getNamespace();
        this.now = dependencies.clock().instant().truncatedTo(ChronoUnit.SECONDS);
        this.certificates =
                new Certificates(
                        cluster,
                        dependencies.certificateIssuer(),
                        now,
                        done -> recordEvent(EventRecorder.EventReason.CertificatesChanged, done));
    }

    boolean isSettled() {
        return step instanceof Step.Nothing && diagnosis == null;
    }

    /// {@return whether the next reconciliation may begin with a look at the caches: nothing is
    /// under way that shows only in objects without an informer, such as Secrets and certificates}
    boolean mayContinueWithCaches() {
        return diagnosis == null
                && !awaitsEncryption
                && !awaitsMigration()
                && certificates.isSettled();
    }

    /// {@return whether the operator issues certificates for this ensemble}
    boolean issuesCertificates() {
        return issuesCertificates;
    }

    EnsembleStatus run() {
        ClusterSnapshot snapshot = cluster.read(namespace, name);
        String ensembleId = ensembleId(snapshot);
        bootstrapped = snapshot.bootstrappedAt(resource);
        if (awaitsMigration()) {
            migration = cluster.migration(namespace, name);
        }
        if (snapshot.restoreInProgress() != null) {
            spec = spec.asleep();
        }
        Map<VolumeKind, String> template = spec.storage().sizes();
        template.putAll(ClusterSnapshot.volumeTemplateSizes(snapshot.members()));
        boolean peerTls = hasPeerTlsByDefault(snapshot);
        RenderContext context =
                new RenderContext(
                        name,
                        namespace,
                        resource.getMetadata().getUid(),
                        spec,
                        ensembleId,
                        bootstrapped,
                        snapshot.lastRecovery(),
                        awaitsMigration() ? 1 : snapshot.recordedSize(name, spec.replicas()),
                        template,
                        new RenderContext.TlsState(
                                snapshot.tlsStage(name, spec, peerTls),
                                snapshot.hasPlaintextPods(),
                                peerTls,
                                snapshot.hasPodsWithoutPassword()),
                        snapshot.recordedObservers(spec),
                        dependencies
                                .defaults()
                                .withPodDefaults(
                                        snapshot.podDefaults(
                                                spec, dependencies.defaults().podDefaults())));
        List<String> invalid = new ArrayList<>();
        SpecRules.problems(name, spec).forEach(each -> invalid.add(each.toString()));
        checkMaintenanceWindows(invalid);
        String layoutProblem = snapshot.storageLayoutProblem(spec.storage());
        if (layoutProblem != null) {
            invalid.add(layoutProblem);
        }
        EnsembleObjects desired = null;
        try {
            desired = render(context);
            if (snapshot.changesPods(desired)) {
                context =
                        context.withPodDefaults(
                                snapshot.withHashKey(dependencies.defaults().podDefaults()));
                desired = render(context);
            }
        } catch (InvalidSpecException e) {
            invalid.add(e.problem().toString());
        }
        issuesCertificates = !context.certificateNames(context.tls().stage()).isEmpty();
        awaitsEncryption =
                context.tls().podsWithoutPasswordLeft()
                        && !context.keyOwners(context.tls().stage()).isEmpty();
        boolean mayApply =
                desired != null && invalid.isEmpty() && !spec.paused() && diagnosis == null;
        if (mayApply) {
            certificates.requestFromCertManager(context);
        }
        boolean applied =
                mayApply && applyObjects(Objects.requireNonNull(desired), snapshot, context);
        String revision = targetRevision(desired, snapshot, mayApply);
        FactsReader.Reading reading =
                dependencies
                        .factsReader()
                        .read(
                                snapshot,
                                podDiagnosis,
                                context,
                                goal(revision, snapshot),
                                revision,
                                now);
        if (!cluster.mayAct() && hasPodProblem(reading.facts())) {
            throw new CachedCluster.ActionNeededException();
        }
        if (mayApply) {
            executeStep(applied, snapshot, context, reading);
        }
        if (diagnosis == null && snapshot.restoreInProgress() != null) {
            diagnosis =
                    new Diagnosis(
                            ConditionReason.RestoringInPlace,
                            "recovery "
                                    + snapshot.restoreInProgress()
                                    + " is restoring a backup, and no member may run until it is"
                                    + " complete; see the EnsembleRecovery for its progress");
        }
        if (diagnosis == null) {
            diagnosis = certificates.problem(reading.facts().tls());
        }
        for (StatefulSet set : Arrays.asList(snapshot.members(), snapshot.observers())) {
            if (diagnosis != null || set == null || !snapshot.lacksPods(set)) {
                continue;
            }
            diagnosis = podDiagnosis.podCreationProblem(set);
            if (diagnosis != null
                    && mayApply
                    && cluster.mayAct()
                    && dependencies.backoff().refusalsOf(resource).takePodRetry(now)) {
                cluster.retryPods(set, now.toString());
            }
            if (diagnosis != null && step instanceof Step.Wait(List<String> others, boolean _)) {
                List<String> waiting = new ArrayList<>(List.of(diagnosis.message()));
                waiting.addAll(others);
                step = new Step.Wait(waiting);
            }
        }
        if (diagnosis != null && !cluster.mayAct()) {
            throw new CachedCluster.ActionNeededException();
        }
        dependencies.metrics().update(resource, reading.facts(), step);
        return buildStatus(invalid, snapshot, context, reading);
    }

    private EnsembleObjects render(RenderContext context) throws InvalidSpecException {
        EnsembleObjects members = dependencies.renderer().render(context);
        return awaitsMigration()
                ? members.mirroring(
                        spec.firstMyid(),
                        mirroredServers(),
                        migration == null
                                ? null
                                : Objects.requireNonNull(migration.getSpec()).from().tls())
                : members;
    }

    /// {@return the identity of this ensemble's data}
    ///
    /// The operator signs its requests to members for this id, and whoever may edit volume claims
    /// can write any id on them. So the id of another Ensemble is refused. Only the operator writes
    /// the status, and it does not record a refused id there.
    private String ensembleId(ClusterSnapshot snapshot) {
        EnsembleStatus status = resource.getStatus();
        String recorded =
                status == null || status.ensembleId() == null
                        ? resource.getMetadata().getUid()
                        : status.ensembleId();
        List<String> ids = snapshot.ensembleIds(resource);
        if (ids.size() > 1) {
            diagnosis =
                    new Diagnosis(
                            ConditionReason.ForeignData,
                            "the volume claims of this name hold data of several ensembles ("
                                    + String.join(", ", ids)
                                    + "); delete or rename the claims that do not belong here");
            return recorded;
        }
        String id = ids.getFirst();
        Ensemble other = id.equals(recorded) ? null : cluster.otherWithId(id, resource);
        if (other == null) {
            return id;
        }
        diagnosis =
                new Diagnosis(
                        ConditionReason.ForeignData,
                        "the volume claims of this name belong to Ensemble %s in namespace %s, by their annotation %s; delete or rename them, and start a copy of an ensemble from a backup"
                                .formatted(
                                        other.getMetadata().getName(),
                                        other.getMetadata().getNamespace(),
                                        Labels.ENSEMBLE_ID));
        return recorded;
    }

    /// {@return whether members use TLS among each other if the spec says nothing} This is decided
    /// once, for a new ensemble. Existing ones stay as they are, because a change restarts members.
    private boolean hasPeerTlsByDefault(ClusterSnapshot snapshot) {
        if (!snapshot.isNew() || !dependencies.defaults().peerTls()) {
            return snapshot.hasPeerTlsByDefault();
        }
        try {
            cluster.readSecret(namespace, Labels.authority(name));
            return true;
        } catch (KubernetesClientException e) {
            // An installation may forbid the operator to read Secrets. Then it issues none.
            if (e.getCode() == HttpURLConnection.HTTP_FORBIDDEN) {
                return false;
            }
            throw e;
        }
    }

    /// Executes one step, then lets the operator's own certificate authority renew what is due.
    private void executeStep(
            boolean applied,
            ClusterSnapshot snapshot,
            RenderContext context,
            FactsReader.Reading reading) {
        try {
            if (applied) {
                step = new Step.Wait(List.of("the applied changes to take effect"));
            } else if (snapshot.isStatefulSetDeleting()) {
                step = new Step.Wait(List.of("the deletion of the old StatefulSet"));
            } else if (awaitsFirstRestore()) {
                restoreFirstVolume(snapshot, context);
            } else if (mayCreateMembers(snapshot)) {
                step = dependencies.planner().apply(reading.facts());
                if (awaitsMigration() && isIdle(step)) {
                    step = awaitMigration(snapshot, reading.facts());
                }
                if (!cluster.mayAct() && !isIdle(step)) {
                    throw new CachedCluster.ActionNeededException();
                }
                step = stepExecutor(snapshot, context, reading).execute(step);
                if (step instanceof Step.MarkBootstrapped) {
                    bootstrapped = now.toString();
                }
            } else {
                step = certificates.waitForIssue();
            }
            // A look at the caches follows a full read that left nothing to renew.
            if (diagnosis == null && cluster.mayAct()) {
                step = certificates.renew(context, reading.facts(), step);
            }
        } catch (Cluster.NameConflictException e) {
            diagnosis =
                    new Diagnosis(
                            ConditionReason.NameConflict, Objects.requireNonNull(e.getMessage()));
        }
    }

    /// {@return whether a pod has a problem, such as a missing Secret that the operator has to
    /// create again}
    private static boolean hasPodProblem(Facts facts) {
        return facts.allMembers().stream()
                .anyMatch(each -> each.pod() != null && each.pod().diagnosis() != null);
    }

    private static boolean isIdle(Step chosen) {
        return chosen instanceof Step.Nothing || chosen instanceof Step.Wait;
    }

    private StepExecutor stepExecutor(
            ClusterSnapshot snapshot, RenderContext context, FactsReader.Reading reading) {
        return new StepExecutor(
                dependencies,
                cluster,
                certificates,
                resource,
                spec,
                now,
                snapshot,
                context,
                reading);
    }

    /// {@return whether the first member's volume still has to be filled with the data in
    /// `spec.bootstrap`}
    private boolean awaitsFirstRestore() {
        return spec.bootstrap() != null
                && !spec.bootstrap().awaitsMigration()
                && bootstrapped == null;
    }

    /// {@return whether the first member must not serve before it has ZooKeeper's data}
    private boolean awaitsMigration() {
        return spec.bootstrap() != null
                && spec.bootstrap().awaitsMigration()
                && bootstrapped == null;
    }

    /// {@return the ZooKeeper servers to mirror; empty if no mirror may run}
    private List<String> mirroredServers() {
        EnsembleMigrationStatus status = migration == null ? null : migration.getStatus();
        return status == null || status.servers() == null ? List.of() : status.servers();
    }

    /// Restarts the mirror if the spec or the ZooKeeper servers have changed, unless a cut may have
    /// begun. Otherwise waits for [MigrationReconciler].
    private Step awaitMigration(ClusterSnapshot snapshot, Facts facts) {
        EnsembleMigration mirroring = migration;
        if (mirroring == null) {
            return Step.Wait.planned(
                    "an EnsembleMigration that names this Ensemble and is not complete yet");
        }
        Pod pod = snapshot.pods().get(Labels.pod(name, 0));
        StatefulSet set = snapshot.members();
        if (pod != null
                && set != null
                && pod.getMetadata().getDeletionTimestamp() == null
                && !mirroring.hasFinalizer(MigrationReconciler.FINALIZER)
                && MirrorSet.isOutdated(pod, set)) {
            return new Step.Restart(
                    spec.firstMyid(),
                    pod.getMetadata().getName(),
                    pod.getMetadata().getUid(),
                    facts.allMembers().stream()
                                    .anyMatch(each -> each.pod() != null && each.pod().ready())
                            ? Step.RestartMethod.EVICT
                            : Step.RestartMethod.DELETE,
                    "it is a mirror, and the spec or the ZooKeeper servers have changed");
        }
        return Step.Wait.planned(
                "EnsembleMigration " + mirroring.getMetadata().getName() + " to be complete");
    }

    /// Restores the backup or imports ZooKeeper's data into the first member's volume, then marks
    /// that volume as one of an ensemble that has formed. So the first member leads with these
    /// data, and the others, whose disks are empty, can only learn from it.
    private void restoreFirstVolume(ClusterSnapshot snapshot, RenderContext context) {
        EnsembleSpec.Bootstrap source = Objects.requireNonNull(spec.bootstrap(), "checked before");
        EnsembleSpec.FromZooKeeper servers = source.fromZooKeeper();
        List<PersistentVolumeClaim> claims = RestoreJob.claims(context, 0);
        Cluster.RestoreState state;
        try {
            state =
                    servers == null
                            ? cluster.restore(
                                    claims,
                                    RestoreJob.of(
                                            context, Objects.requireNonNull(source.fromBackup())))
                            : new ZooKeeperBootstrap(cluster, context).advance(servers);
        } catch (InvalidSpecException e) {
            throw new AssertionError("the same spec was valid for the members", e);
        }
        switch (state) {
            case Cluster.RestoreState.InProgress(String why) ->
                    step =
                            new Step.Wait(
                                    List.of(
                                            (servers == null
                                                            ? "the restore of the backup: "
                                                            : "the import from ZooKeeper: ")
                                                    + why));
            case Cluster.RestoreState.Failed(String why) ->
                    diagnosis =
                            new Diagnosis(
                                    servers == null
                                            ? ConditionReason.RestoreFailed
                                            : ConditionReason.ImportFailed,
                                    why);
            case Cluster.RestoreState.Done _ -> {
                List<PersistentVolumeClaim> existing = snapshot.claims(name, 0);
                step = new Step.Wait(List.of("the restored volume"));
                if (existing.size() == claims.size()) {
                    existing.forEach(each ->
                            cluster.annotateClaim(
                                    each, Map.of(Labels.BOOTSTRAPPED, now.toString())));
                    if (servers == null) {
                        recordEvent(
                                EventRecorder.EventReason.Restored,
                                "The ensemble starts with the restored "
                                        + Objects.requireNonNull(source.fromBackup()).text());
                    } else {
                        recordEvent(
                                EventRecorder.EventReason.Imported,
                                "The ensemble starts with the data of ZooKeeper; the log of Job "
                                        + name
                                        + "-import says what was imported");
                    }
                    bootstrapped = now.toString();
                }
            }
        }
    }

    private void checkMaintenanceWindows(List<String> invalid) {
        List<EnsembleSpec.MaintenanceWindow> windows = spec.update().maintenanceWindows();
        for (int i = 0; windows != null && i < windows.size(); i++) {
            String problem = Cron.problem(windows.get(i));
            if (problem != null) {
                invalid.add("spec.update.maintenanceWindows[%d]: %s".formatted(i, problem));
            }
        }
    }

    private Facts.Goal goal(String revision, ClusterSnapshot snapshot) {
        RetryBackoff.Refusals refusals = dependencies.backoff().refusalsOf(resource);
        Map<VolumeKind, Long> bytes = new EnumMap<>(VolumeKind.class);
        spec.storage()
                .volumes()
                .forEach((kind, volume) -> {
                    if (refusals.growthRefusal(kind, now) == null) {
                        bytes.put(kind, volume.bytes());
                    }
                });
        List<EnsembleSpec.MaintenanceWindow> windows = spec.update().maintenanceWindows();
        return new Facts.Goal(
                spec.replicas(),
                spec.firstMyid(),
                spec.update().strategy() == EnsembleSpec.Strategy.Manual,
                revision.equals(ClusterSnapshot.annotation(resource, Labels.APPROVED))
                        || revision.equals(spec.update().approvedRevision()),
                Cron.closedWindow(windows, now),
                spec.update().leader() == EnsembleSpec.Leader.TransferFirst
                        && !refusals.isHandOverRefused(now),
                spec.hibernate(),
                bytes,
                spec.storage().retention().whenScaled() == EnsembleSpec.Keep.Delete,
                spec.update().minReadySeconds(),
                spec.update().memberTimeoutSeconds(),
                snapshot.uninformedSurvivor(name, spec.firstMyid()));
    }

    /// {@return the revision that pods should have. While the spec is invalid or the Ensemble is
    /// paused, this is the revision of the existing StatefulSet, so that no pod counts as
    /// outdated.}
    private static String targetRevision(
            @Nullable EnsembleObjects desired, ClusterSnapshot snapshot, boolean mayApply) {
        String current = ClusterSnapshot.annotation(snapshot.members(), Labels.REVISION);
        String target =
                desired == null
                        ? null
                        : ClusterSnapshot.annotation(desired.voterSet(), Labels.REVISION);
        return target != null && mayApply ? target : current == null ? "" : current;
    }

    /// Applies all desired objects without waiting for anything: none of them restarts a member,
    /// since the StatefulSets use `OnDelete`.
    private boolean applyObjects(
            EnsembleObjects desired, ClusterSnapshot snapshot, RenderContext context) {
        List<String> changed = new ArrayList<>();
        try {
            if (!snapshot.createsPodsWithPassword()
                    && (snapshot.members() == null
                            || !context.keyOwners(context.tls().stage()).isEmpty())) {
                // The Secrets must exist before the pods that mount them.
                certificates.sign(
                        context,
                        context.tls().stage(),
                        CertificateRotation.LoadedCertificates.UNKNOWN);
            }
            for (HasMetadata each : desired.prerequisites()) {
                HasMetadata existing =
                        each instanceof ConfigMap ? snapshot.config() : cluster.cached(each);
                if (each instanceof NetworkPolicy && !spec.networkPolicy().enabled()) {
                    if (existing == null || existing.getMetadata().getDeletionTimestamp() != null) {
                        continue;
                    }
                    if (deleteIfPermitted(existing)) {
                        changed.add("(removed) NetworkPolicy " + name);
                        continue;
                    }
                }
                if (cluster.apply(each, existing)) {
                    changed.add(each.getKind() + " " + each.getMetadata().getName());
                }
            }
            if (!ExternalService.isWanted(spec)) {
                Service existing = externalService();
                // A load balancer may take minutes to disappear. Delete its Service only once.
                if (existing != null
                        && existing.getMetadata().getDeletionTimestamp() == null
                        && cluster.deleteObject(existing)) {
                    changed.add("(removed) Service " + existing.getMetadata().getName());
                }
            }
            boolean lacksSource = awaitsMigration() && mirroredServers().isEmpty();
            if (!awaitsFirstRestore()
                    && !(lacksSource && snapshot.members() == null)
                    && !snapshot.isStatefulSetDeleting()
                    && !context.lacksHashKey()
                    && mayCreateMembers(snapshot)) {
                if (cluster.apply(desired.voterSet(), snapshot.members())) {
                    changed.add("StatefulSet " + name);
                    recordHibernation(snapshot);
                }
                StatefulSet observers = desired.observerSet();
                if (observers != null && cluster.apply(observers, snapshot.observers())) {
                    changed.add("StatefulSet " + Labels.observers(name));
                }
            }
        } catch (Cluster.NameConflictException e) {
            diagnosis =
                    new Diagnosis(
                            ConditionReason.NameConflict, Objects.requireNonNull(e.getMessage()));
        }
        // A claim that was created after the formation replaces a lost one and lacks the record.
        for (PersistentVolumeClaim claim : snapshot.claims().values()) {
            if (bootstrapped != null
                    && ClusterSnapshot.annotation(claim, Labels.BOOTSTRAPPED) == null) {
                cluster.annotateClaim(claim, Map.of(Labels.BOOTSTRAPPED, bootstrapped));
                changed.add("PersistentVolumeClaim " + claim.getMetadata().getName());
            }
            if (!Labels.keptByArgoCd(claim)) {
                cluster.annotateClaim(claim, Labels.KEPT_BY_ARGO_CD);
                changed.add("PersistentVolumeClaim " + claim.getMetadata().getName());
            }
            String recovery = snapshot.lastRecovery();
            if (recovery != null
                    && !recovery.equals(ClusterSnapshot.annotation(claim, Labels.RECOVERY))) {
                cluster.annotateClaim(claim, Map.of(Labels.RECOVERY, recovery));
                changed.add("PersistentVolumeClaim " + claim.getMetadata().getName());
            }
        }
        if (!changed.isEmpty()) {
            recordEvent(EventRecorder.EventReason.Applied, "Applied " + String.join(", ", changed));
        }
        return !changed.isEmpty();
    }

    /// Deletes the NetworkPolicy that the spec no longer asks for. {@return false if the operator
    /// may not do that, as with the roles of an earlier release} The policy then stays and admits
    /// everybody.
    private boolean deleteIfPermitted(HasMetadata policy) {
        RetryBackoff.Refusals refusals = dependencies.backoff().refusalsOf(resource);
        if (refusals.isPolicyDeletionForbidden()) {
            return false;
        }
        try {
            cluster.deleteObject(policy);
            return true;
        } catch (KubernetesClientException e) {
            if (e.getCode() != HttpURLConnection.HTTP_FORBIDDEN) {
                throw e;
            }
            refusals.recordPolicyDeletionForbidden();
            return false;
        }
    }

    /// {@return whether the StatefulSet may be created or applied}
    ///
    /// A member cannot start without its certificate, so no member is created before cert-manager
    /// has issued it. For existing members a missing certificate delays only the next TLS stage.
    private boolean mayCreateMembers(ClusterSnapshot snapshot) {
        return snapshot.members() != null || bootstrapped != null || certificates.isIssued();
    }

    private void recordHibernation(ClusterSnapshot snapshot) {
        StatefulSet members = snapshot.members();
        if (members == null) {
            return;
        }
        boolean wasHibernated = Objects.requireNonNullElse(members.getSpec().getReplicas(), 0) == 0;
        if (spec.hibernate() && !wasHibernated) {
            recordEvent(
                    EventRecorder.EventReason.Hibernated,
                    snapshot.restoreInProgress() == null
                            ? "spec.hibernate is set: all members are stopped"
                            : "A backup is being restored: all members are stopped until it is"
                                    + " complete");
        } else if (wasHibernated && !spec.hibernate()) {
            recordEvent(EventRecorder.EventReason.Resumed, "The members are started again");
        }
    }

    private void recordEvent(EventRecorder.EventReason what, String message) {
        dependencies.events().record(cluster, resource, what, message);
    }

    private @Nullable Service externalService() {
        return cluster.cached(
                new ServiceBuilder()
                        .withNewMetadata()
                        .withName(Labels.external(name))
                        .endMetadata()
                        .build());
    }

    private @Nullable String externalEndpoint(ClusterSnapshot snapshot, RenderContext context) {
        Service existing = externalService();
        return existing == null
                ? null
                : ExternalService.endpoint(
                        context,
                        existing,
                        snapshot.pods().values().stream()
                                .filter(each -> each.getStatus() != null)
                                .flatMap(each -> nodeAddresses(each.getStatus()))
                                .toList());
    }

    /// {@return the addresses of a pod's node, one for each of its IP families} Kubernetes 1.29 may
    /// report the first one only.
    private static Stream<String> nodeAddresses(PodStatus pod) {
        return pod.getHostIPs() == null || pod.getHostIPs().isEmpty()
                ? Stream.ofNullable(pod.getHostIP())
                : pod.getHostIPs().stream().map(HostIP::getIp);
    }

    private EnsembleStatus buildStatus(
            List<String> invalid,
            ClusterSnapshot snapshot,
            RenderContext context,
            FactsReader.Reading reading) {
        EnsembleStatus before = resource.getStatus();
        EnsembleStatus.Metrics lastMetrics = before == null ? null : before.metrics();
        String growthRefusal =
                Arrays.stream(VolumeKind.values())
                        .map(each ->
                                dependencies
                                        .backoff()
                                        .refusalsOf(resource)
                                        .growthRefusal(each, now))
                        .filter(Objects::nonNull)
                        .findFirst()
                        .orElse(null);
        EnsembleStatus status =
                StatusReport.of(
                        new StatusReport.Inputs(
                                name,
                                namespace,
                                Objects.requireNonNullElse(
                                        resource.getMetadata().getGeneration(), 0L),
                                spec.paused(),
                                invalid,
                                diagnosis,
                                growthRefusal,
                                context.ensembleId(),
                                bootstrapped,
                                ClientService.endpoint(context),
                                ClientService.port(context),
                                externalEndpoint(snapshot, context),
                                certificates.rotationWaitsFor(),
                                spec.superUserSecret(),
                                backupSchedules(),
                                reading.metrics() == null
                                        ? lastMetrics
                                        : CoarseMetrics.update(lastMetrics, reading.metrics())),
                        reading.facts(),
                        step,
                        before,
                        now.toString());
        dependencies.metrics().updateBackups(resource, status);
        new StatusEvents(dependencies, cluster, resource)
                .record(before, status, invalid, diagnosis);
        return status;
    }

    private BackupSchedules backupSchedules() {
        return new BackupSchedules(
                cluster.schedules().stream()
                        .filter(each -> each.getMetadata().getDeletionTimestamp() == null)
                        .filter(each -> each.getSpec() != null)
                        .map(this::scheduleSummary)
                        .sorted(Comparator.comparing(BackupSchedules.Schedule::name))
                        .toList());
    }

    private BackupSchedules.Schedule scheduleSummary(EnsembleBackupSchedule each) {
        EnsembleBackupScheduleStatus status = each.getStatus();
        String made = each.getMetadata().getCreationTimestamp();
        String last = status == null ? null : status.lastCompleteTime();
        return new BackupSchedules.Schedule(
                each.getMetadata().getName(),
                each.getSpec().cronExpression(),
                each.getSpec().zone(),
                each.getSpec().suspend(),
                made == null ? now : Instant.parse(made),
                status == null ? null : status.lastComplete(),
                last == null ? null : Instant.parse(last),
                status == null || status.message() == null
                        ? "the operator has not processed it yet"
                        : status.message());
    }
}
