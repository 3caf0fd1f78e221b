package dev.ensemble.operator.controller.znode;

import static dev.ensemble.operator.plan.ZnodePlan.owner;
import static dev.ensemble.operator.plan.ZnodePlan.path;
import static dev.ensemble.operator.plan.ZnodePlan.secretName;
import static dev.ensemble.operator.plan.ZnodePlan.spec;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleZnode;
import dev.ensemble.operator.api.EnsembleZnodeSpec;
import dev.ensemble.operator.api.EnsembleZnodeSpec.ReclaimPolicy;
import dev.ensemble.operator.api.EnsembleZnodeStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.StatusCondition;
import dev.ensemble.operator.controller.Environment;
import dev.ensemble.operator.kube.ApiErrors;
import dev.ensemble.operator.kube.EventRecorder;
import dev.ensemble.operator.kube.Informers;
import dev.ensemble.operator.kube.RecreatedResources;
import dev.ensemble.operator.kube.StatusPatch;
import dev.ensemble.operator.kube.UnreadableResources;
import dev.ensemble.operator.memberclient.EnsembleClient;
import dev.ensemble.operator.memberclient.ZnodeClient;
import dev.ensemble.operator.memberclient.ZnodeClient.TenantRequest;
import dev.ensemble.operator.memberclient.ZnodeClient.ZnodeAnswer;
import dev.ensemble.operator.plan.Readiness;
import dev.ensemble.operator.plan.ZnodePlan;
import dev.ensemble.operator.plan.ZnodePlan.Step;
import dev.ensemble.operator.plan.ZnodePolicy;
import dev.ensemble.operator.plan.ZnodeReason;
import dev.ensemble.operator.resources.ZnodeSecret;
import dev.ensemble.operator.resources.ZnodeSecret.Password;
import dev.ensemble.operator.status.ReadyConditions;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.Secret;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/// Controller of `EnsembleZnode`: has the ensemble's leader create the znode with its ACL and
/// quota, and writes the Secret for the application, as [ZnodePlan] decides.
///
/// A resource has a finalizer only if its data is to be deleted with it. All others can be deleted
/// while no operator runs.
@ControllerConfiguration(name = "ensemble-znode", triggerReconcilerOnAllEvents = true)
@GradualRetry(maxAttempts = -1, initialInterval = 1000, maxInterval = 60_000)
public final class ZnodeReconciler implements Reconciler<EnsembleZnode> {
    static final String FINALIZER = "ensemble.dev/delete-znode";

    private static final Logger LOG = LoggerFactory.getLogger(ZnodeReconciler.class);

    /// Time between two checks of the Secret of a resource that is ready.
    private static final Duration SECRET_CHECK = Duration.ofMinutes(1);

    /// Time between two checks of everything else.
    private static final Duration FULL_CHECK = Duration.ofMinutes(10);

    /// Minimum and maximum retry interval. It grows with the time that a resource has been waiting,
    /// since an ensemble may hibernate for weeks.
    private static final Duration MIN_RETRY = Duration.ofSeconds(5);

    private static final Duration MAX_RETRY = Duration.ofMinutes(1);
    private static final Duration NEXT_PART = Duration.ofMillis(100);

    /// State in which nothing needs to be done.
    ///
    /// @param secretVersion resource version of the Secret
    /// @param until time of the next full check
    private record Settled(@Nullable Long generation, String secretVersion, Instant until) {}

    /// Result of one reconciliation.
    ///
    /// @param secretName null until the Secret exists
    /// @param next time until the next reconciliation; null if it depends on how long the resource
    ///   has been waiting
    private record Outcome(
            ZnodeReason reason,
            String message,
            @Nullable String secretName,
            @Nullable Duration next) {}

    private final Environment environment;
    private final ZnodeClient znodes;
    private final TenantObserver observer;

    /// By the resource's uid.
    private final Map<String, Settled> settled = new ConcurrentHashMap<>();

    /// The state of each resource's Ensemble at its last reconciliation, by the resource's uid.
    private final Map<String, String> ensembleStates = new ConcurrentHashMap<>();

    /// New passwords that are not in their Secret yet, by the resource's uid. After an operator
    /// restart another one is generated.
    private final Map<String, Password> pending = new ConcurrentHashMap<>();

    public ZnodeReconciler(Environment environment, EnsembleClient members, ZnodeClient znodes) {
        this.environment = environment;
        this.znodes = znodes;
        this.observer = new TenantObserver(environment, members);
    }

    @Override
    public List<EventSource<?, EnsembleZnode>> prepareEventSources(
            EventSourceContext<EnsembleZnode> context) {
        return List.of(
                new RecreatedResources<>(context.getPrimaryCache()),
                Informers.ensembles(
                        context,
                        znode ->
                                new ResourceID(
                                        znode.getSpec().ensembleRef().name(),
                                        ensembleNamespace(znode))));
    }

    @Override
    public UpdateControl<EnsembleZnode> reconcile(
            EnsembleZnode resource, Context<EnsembleZnode> context) {
        boolean isDeleted = context.isPrimaryResourceDeleted();
        if (UnreadableResources.isUnreadable(resource)) {
            return isDeleted
                    ? UpdateControl.noUpdate()
                    : UnreadableResources.report(
                            resource, EnsembleZnodeStatus.class, environment.clock());
        }
        if (isDeleted || resource.getMetadata().getDeletionTimestamp() != null) {
            return deleted(resource, context);
        }
        if (spec(resource).reclaimPolicy() == ReclaimPolicy.Delete) {
            context.resourceOperations().addFinalizer(FINALIZER);
        } else {
            context.resourceOperations().removeFinalizer(FINALIZER);
        }
        // Ports, CAs, quotas and the admitted namespaces come from the Ensemble.
        String uid = resource.getMetadata().getUid();
        String ensembleState =
                context.getSecondaryResource(Ensemble.class).map(Informers::state).orElse("");
        if (!ensembleState.equals(ensembleStates.put(uid, ensembleState))) {
            settled.remove(uid);
        }
        if (isSettled(resource)) {
            return UpdateControl.<EnsembleZnode>noUpdate().rescheduleAfter(SECRET_CHECK);
        }
        return report(resource, advance(resource));
    }

    private boolean isSettled(EnsembleZnode resource) {
        Settled last = settled.get(resource.getMetadata().getUid());
        if (last == null
                || !Objects.equals(last.generation(), resource.getMetadata().getGeneration())
                || !ZnodePlan.hasReason(resource, ZnodeReason.Provided)
                || !environment.clock().instant().isBefore(last.until())) {
            return false;
        }
        Secret secret = secret(resource);
        return secret != null
                && last.secretVersion().equals(secret.getMetadata().getResourceVersion());
    }

    private Outcome advance(EnsembleZnode resource) {
        Ensemble ensemble = readableEnsemble(resource);
        if (ensemble == null) {
            return waiting(
                    ZnodeReason.EnsembleMissing,
                    "there is no Ensemble %s in namespace %s, or the operator may not read it"
                            .formatted(
                                    spec(resource).ensembleRef().name(),
                                    ensembleNamespace(resource)));
        }
        ZnodePlan plan = plan(resource, ensemble);
        Step denial = plan.denial();
        if (denial != null) {
            return execute(denial, plan, null);
        }
        Secret secret;
        try {
            secret = secret(resource);
        } catch (KubernetesClientException e) {
            return forbiddenSecret(resource, e);
        }
        return execute(
                plan.provide(secretFacts(resource, secret), environment.now()), plan, secret);
    }

    // Observation.

    /// Returns null if there is no such Ensemble, or the operator may not read its namespace.
    private @Nullable Ensemble readableEnsemble(EnsembleZnode resource) {
        String name = spec(resource).ensembleRef().name();
        return ApiErrors.unlessForbidden(
                () -> environment.reader().ensemble(ensembleNamespace(resource), name));
    }

    private static String ensembleNamespace(EnsembleZnode resource) {
        return Objects.requireNonNullElse(
                spec(resource).ensembleRef().namespace(), resource.getMetadata().getNamespace());
    }

    private ZnodePlan plan(EnsembleZnode resource, Ensemble ensemble) {
        String namespace = resource.getMetadata().getNamespace();
        return new ZnodePlan(
                resource,
                ensemble,
                ZnodePolicy.of(ensemble).admission(namespace, observer::labels));
    }

    private @Nullable Secret secret(EnsembleZnode resource) {
        return environment
                .reader()
                .secret(resource.getMetadata().getNamespace(), secretName(resource));
    }

    private static ZnodePlan.SecretFacts secretFacts(
            EnsembleZnode resource, @Nullable Secret secret) {
        boolean foreign = secret != null && !ZnodeSecret.belongsTo(secret, resource);
        Password password = Password.in(secret);
        return password == null
                ? new ZnodePlan.SecretFacts(foreign, null, Instant.EPOCH)
                : new ZnodePlan.SecretFacts(foreign, password.rotatedAt(), password.since());
    }

    /// Returns the CA certificates that clients must trust; null if the operator does not issue the
    /// members' certificates.
    private @Nullable String trusted(Ensemble ensemble) {
        ObjectMeta meta = ensemble.getMetadata();
        ConfigMap map =
                ZnodeSecret.hasTls(ensemble)
                        ? environment
                                .reader()
                                .get(
                                        ConfigMap.class,
                                        meta.getNamespace(),
                                        Labels.trusted(meta.getName()))
                        : null;
        return map == null || map.getData() == null ? null : map.getData().get("ca.crt");
    }

    // Execution.

    /// @param secret the Secret as it was read; null if there is none
    private Outcome execute(Step step, ZnodePlan plan, @Nullable Secret secret) {
        return switch (step) {
            case Step.Wait(ZnodeReason reason, String message) -> waiting(reason, message);
            case Step.Revoke(String why) -> revoke(why, plan);
            case Step.Provide provide -> provide(provide, plan.resource(), plan.ensemble(), secret);
        };
    }

    private Outcome revoke(String why, ZnodePlan plan) {
        TenantObserver.Leader leader = observer.leader(plan.ensemble());
        if (leader == null) {
            return waiting(ZnodeReason.NoLeader, why + "; revoking the access needs a leader");
        }
        TenantRequest registration =
                new TenantRequests(plan.resource(), plan.ensemble()).revocation();
        ZnodeAnswer answer = znodes.registerTenant(leader.root(), leader.audience(), registration);
        return answer instanceof ZnodeAnswer.Done
                ? execute(ZnodePlan.revoked(why), plan, null)
                : outcome(answer, plan.ensemble());
    }

    private Outcome provide(
            Step.Provide step, EnsembleZnode resource, Ensemble ensemble, @Nullable Secret secret) {
        TenantObserver.Leader leader = observer.leader(ensemble);
        if (leader == null) {
            return waiting(ZnodeReason.NoLeader, noLeader(ensemble));
        }
        Password kept = spec(resource).usesPassword() ? Password.in(secret) : null;
        Password password = step.newPassword() ? newPassword(resource) : kept;
        Instant overlapEnd = step.overlapEnd();
        TenantRequest registration =
                new TenantRequests(resource, ensemble).grant(password, overlapEnd != null);
        ZnodeAnswer answer = znodes.registerTenant(leader.root(), leader.audience(), registration);
        if (!(answer instanceof ZnodeAnswer.Done)) {
            return outcome(answer, ensemble);
        }
        Secret wanted =
                ZnodeSecret.of(
                        resource,
                        secretName(resource),
                        ensemble,
                        path(resource),
                        password,
                        trusted(ensemble));
        String version;
        try {
            version = store(secret, wanted).getMetadata().getResourceVersion();
        } catch (KubernetesClientException e) {
            return forbiddenSecret(resource, e);
        }
        Instant fullCheck = environment.clock().instant().plus(FULL_CHECK);
        Instant until =
                overlapEnd != null && overlapEnd.isBefore(fullCheck) ? overlapEnd : fullCheck;
        ObjectMeta meta = resource.getMetadata();
        pending.remove(meta.getUid());
        settled.put(meta.getUid(), new Settled(meta.getGeneration(), version, until));
        return provided(resource, ensemble);
    }

    private Password newPassword(EnsembleZnode resource) {
        Password fresh = Password.generate(environment.now(), spec(resource).rotatedAt());
        return pending.merge(
                resource.getMetadata().getUid(),
                fresh,
                (known, _) ->
                        known.rotatedAt().equals(fresh.rotatedAt())
                                ? new Password(known.text(), fresh.since(), known.rotatedAt())
                                : fresh);
    }

    private Secret store(@Nullable Secret present, Secret wanted) {
        if (present == null) {
            return environment.writer().create(wanted);
        }
        Secret merged = ZnodeSecret.merged(present, wanted);
        return merged.equals(present) ? present : environment.writer().update(merged);
    }

    // Deletion.

    private UpdateControl<EnsembleZnode> deleted(
            EnsembleZnode resource, Context<EnsembleZnode> context) {
        boolean isDeleted = context.isPrimaryResourceDeleted();
        ensembleStates.remove(resource.getMetadata().getUid());
        settled.remove(resource.getMetadata().getUid());
        pending.remove(resource.getMetadata().getUid());
        // The policy can still be changed, for example if the ensemble will never have a leader
        // again.
        boolean retains = spec(resource).reclaimPolicy() == ReclaimPolicy.Retain;
        if (isDeleted && retains) {
            reportRetained(resource);
        }
        if (isDeleted || !resource.hasFinalizer(FINALIZER)) {
            return UpdateControl.noUpdate();
        }
        Outcome open = retains ? null : reclaim(resource);
        if (open != null) {
            return report(resource, open);
        }
        context.resourceOperations().removeFinalizer(FINALIZER);
        return UpdateControl.noUpdate();
    }

    /// Returns what the deletion waits for; null if nothing is left that may be deleted.
    private @Nullable Outcome reclaim(EnsembleZnode resource) {
        Ensemble ensemble = readableEnsemble(resource);
        if (ensemble == null || ensemble.isMarkedForDeletion()) {
            return null;
        }
        TenantObserver.Leader leader = observer.leader(ensemble);
        if (leader == null) {
            return waiting(
                    ZnodeReason.Deleting,
                    noLeader(ensemble)
                            + "; spec.reclaimPolicy: Retain keeps the data and stops the wait");
        }
        ZnodePlan plan = plan(resource, ensemble);
        Step step = plan.denial();
        Outcome denial = step == null ? null : execute(step, plan, null);
        return switch (ZnodePlan.reclaim(denial == null ? null : denial.reason())) {
            case WAIT -> denial;
            case DELETE -> delete(resource, ensemble, leader);
            case RETAIN -> {
                reportRetained(resource);
                yield null;
            }
        };
    }

    private @Nullable Outcome delete(
            EnsembleZnode resource, Ensemble ensemble, TenantObserver.Leader leader) {
        ZnodeAnswer answer =
                znodes.deleteZnode(
                        leader.root(), leader.audience(), path(resource), owner(resource));
        return switch (answer) {
            // A path that belongs to another owner was never this resource's.
            case ZnodeAnswer.Done _, ZnodeAnswer.Rejected _ -> null;
            case ZnodeAnswer.Unfinished _ ->
                    new Outcome(ZnodeReason.Deleting, "the data is being deleted", null, NEXT_PART);
            case ZnodeAnswer.Unsupported _, ZnodeAnswer.Unavailable _ -> outcome(answer, ensemble);
        };
    }

    // Report.

    private static Outcome provided(EnsembleZnode resource, Ensemble ensemble) {
        EnsembleZnodeSpec spec = spec(resource);
        String contents =
                spec.usesPassword() ? "connect string, user and password" : "the connect string";
        String capped =
                ZnodePolicy.of(ensemble).isCapped(spec.quota(), spec.limits())
                        ? "; a limit is capped by the Ensemble's spec.znodes.maxQuota or maxLimits"
                        : "";
        String secret = secretName(resource);
        String message =
                "%s in Ensemble %s; Secret %s has %s%s"
                        .formatted(
                                path(resource),
                                ensemble.getMetadata().getName(),
                                secret,
                                contents,
                                capped);
        return new Outcome(ZnodeReason.Provided, message, secret, SECRET_CHECK);
    }

    private static Outcome outcome(ZnodeAnswer answer, Ensemble ensemble) {
        String name = "Ensemble " + ensemble.getMetadata().getName();
        return switch (answer) {
            case ZnodeAnswer.Done _ ->
                    throw new IllegalArgumentException("there is nothing to wait for");
            case ZnodeAnswer.Unfinished _ ->
                    new Outcome(
                            ZnodeReason.UpdatingAcls,
                            "the ACLs of existing znodes are adapted to a change of identities",
                            null,
                            NEXT_PART);
            case ZnodeAnswer.Rejected(String why) -> waiting(ZnodeReason.PathNotAvailable, why);
            case ZnodeAnswer.Unsupported _ ->
                    waiting(
                            ZnodeReason.ServerTooOld,
                            "%s does not support EnsembleZnodes or their limits and identities: upgrade it and raise its feature level"
                                    .formatted(name));
            case ZnodeAnswer.Unavailable(String why) ->
                    waiting(ZnodeReason.NoLeader, "the leader of %s: %s".formatted(name, why));
        };
    }

    private static String noLeader(Ensemble ensemble) {
        return "no leader of Ensemble " + ensemble.getMetadata().getName() + " responds";
    }

    private static Outcome waiting(ZnodeReason reason, String message) {
        return new Outcome(
                reason, message, null, reason.readiness() == Readiness.STALLED ? MAX_RETRY : null);
    }

    private static Outcome forbiddenSecret(EnsembleZnode resource, KubernetesClientException e) {
        if (!ApiErrors.isForbidden(e)) {
            throw e;
        }
        return waiting(
                ZnodeReason.SecretForbidden,
                "the operator may not read or write Secret %s: %s"
                        .formatted(secretName(resource), e.getMessage()));
    }

    private void reportRetained(EnsembleZnode resource) {
        if (ZnodePlan.hasZnode(resource)) {
            String message =
                    "%s stays in Ensemble %s of namespace %s; an EnsembleZnode %s in this namespace gets it back"
                            .formatted(
                                    path(resource),
                                    spec(resource).ensembleRef().name(),
                                    ensembleNamespace(resource),
                                    resource.getMetadata().getName());
            environment.recordEvent(resource, EventRecorder.EventReason.ZnodeRetained, message);
        }
    }

    private UpdateControl<EnsembleZnode> report(EnsembleZnode resource, Outcome outcome) {
        EnsembleZnodeStatus before = resource.getStatus();
        List<StatusCondition> conditions =
                new ReadyConditions(
                                outcome.reason().readiness(),
                                outcome.reason().name(),
                                outcome.message())
                        .of(resource, EnsembleZnodeStatus::conditions, environment.now());
        String secretName =
                outcome.secretName() == null && before != null
                        ? before.secretName()
                        : outcome.secretName();
        var status =
                new EnsembleZnodeStatus(
                        path(resource),
                        secretName,
                        resource.getMetadata().getGeneration(),
                        conditions);
        if (!status.equals(before)) {
            LOG.atInfo()
                    .addKeyValue("namespace", resource.getMetadata().getNamespace())
                    .addKeyValue("name", resource.getMetadata().getName())
                    .addKeyValue("reason", outcome.reason())
                    .log("znode: {}", outcome.message());
        }
        return StatusPatch.ifChanged(resource, status)
                .rescheduleAfter(
                        outcome.next() == null
                                ? retryAfter(conditions.getFirst())
                                : outcome.next());
    }

    /// Returns a tenth of the time since the resource was last ready, within the limits.
    private Duration retryAfter(StatusCondition ready) {
        Instant since = Instant.parse(ready.lastTransitionTime());
        Duration share = Duration.between(since, environment.clock().instant()).dividedBy(10);
        return share.compareTo(MIN_RETRY) < 0
                ? MIN_RETRY
                : share.compareTo(MAX_RETRY) > 0 ? MAX_RETRY : share;
    }
}
