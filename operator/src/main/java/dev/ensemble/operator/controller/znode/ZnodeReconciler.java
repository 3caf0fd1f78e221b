package dev.ensemble.operator.controller.znode;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleZnode;
import dev.ensemble.operator.api.EnsembleZnodeSpec;
import dev.ensemble.operator.api.EnsembleZnodeSpec.Identity;
import dev.ensemble.operator.api.EnsembleZnodeSpec.IdentityType;
import dev.ensemble.operator.api.EnsembleZnodeSpec.ReclaimPolicy;
import dev.ensemble.operator.api.EnsembleZnodeStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.controller.ensemble.FactsReader;
import dev.ensemble.operator.kube.Ensembles;
import dev.ensemble.operator.kube.EventRecorder;
import dev.ensemble.operator.kube.Informers;
import dev.ensemble.operator.kube.KubeWriter;
import dev.ensemble.operator.kube.RecreatedResources;
import dev.ensemble.operator.kube.StatusPatch;
import dev.ensemble.operator.kube.UnreadableResources;
import dev.ensemble.operator.memberclient.EnsembleClient;
import dev.ensemble.operator.memberclient.ZnodeClient;
import dev.ensemble.operator.memberclient.ZnodeClient.ZnodeAnswer;
import dev.ensemble.operator.memberclient.ZnodeClient.ZnodeClaim;
import dev.ensemble.operator.resources.ZnodeSecret;
import dev.ensemble.operator.resources.ZnodeSecret.Password;
import dev.ensemble.operator.status.ReadyConditions;
import dev.ensemble.operator.status.ZnodeReason;

import io.fabric8.kubernetes.api.model.Secret;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.HttpURLConnection;
import java.security.NoSuchAlgorithmException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/// Controller of `EnsembleZnode`: lets the leader of the ensemble create the znode with its ACL and
/// quota, and writes the Secret for the application.
///
/// A new password is valid for all znodes before it is in the Secret, and the previous one stays
/// valid for a while. So applications may read the Secret at any time.
///
/// A resource has a finalizer only while its data is to be deleted with it. All others can be
/// deleted while no operator runs.
@ControllerConfiguration(name = "ensemble-znode", triggerReconcilerOnAllEvents = true)
@GradualRetry(maxAttempts = -1, initialInterval = 1000, maxInterval = 60_000)
public final class ZnodeReconciler implements Reconciler<EnsembleZnode> {
    static final String FINALIZER = "ensemble.dev/delete-znode";

    private static final Logger LOG = LoggerFactory.getLogger(ZnodeReconciler.class);

    /// Time between two looks at the Secret of a resource that is ready.
    private static final Duration SECRET_CHECK = Duration.ofMinutes(1);

    /// Time between two checks of everything else.
    private static final Duration FULL_CHECK = Duration.ofMinutes(10);

    /// Shortest and longest time between two attempts. It grows with the time that a resource has
    /// been waiting, since an ensemble may hibernate for weeks.
    private static final Duration MIN_RETRY = Duration.ofSeconds(5);

    private static final Duration MAX_RETRY = Duration.ofMinutes(1);
    private static final Duration NEXT_PART = Duration.ofMillis(100);
    private static final String DIGESTS = "digests";
    private static final String DEFAULT_ALGORITHM = "SHA1";

    /// State in which nothing needs to be done.
    ///
    /// @param secretVersion resource version of the Secret
    /// @param until time of the next full check
    private record Settled(@Nullable Long generation, String secretVersion, Instant until) {}

    /// Result of one look at a resource.
    ///
    /// @param secretName null until the Secret exists
    /// @param next time until the next look; null if it depends on how long the resource has been
    ///   waiting
    private record Outcome(
            ZnodeReason reason,
            String message,
            @Nullable String secretName,
            @Nullable Duration next) {}

    private final KubernetesClient client;
    private final ZnodeClient znodes;
    private final LeaderFinder leaders;
    private final NamespaceLabels labels;
    private final Clock clock;
    private final EventRecorder events;

    /// By the resource's uid.
    private final Map<String, Settled> settled = new ConcurrentHashMap<>();

    /// The state of each resource's Ensemble at its last reconciliation, by the resource's uid.
    private final Map<String, String> ensembleStates = new ConcurrentHashMap<>();

    /// New passwords that are not in their Secret yet, by the resource's uid. After a restart of
    /// the operator another one is made.
    private final Map<String, Password> pending = new ConcurrentHashMap<>();

    public ZnodeReconciler(
            KubernetesClient client, EnsembleClient members, ZnodeClient znodes, Clock clock) {
        this(client, members, znodes, clock, FactsReader.AdminAddress::inCluster);
    }

    ZnodeReconciler(
            KubernetesClient client,
            EnsembleClient members,
            ZnodeClient znodes,
            Clock clock,
            FactsReader.AdminAddress address) {
        this.client = client;
        this.znodes = znodes;
        this.leaders = new LeaderFinder(client, members, address);
        this.labels = new NamespaceLabels(client);
        this.clock = clock;
        this.events = new EventRecorder(clock);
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
                                        ensembleNamespace(znode, znode.getSpec()))));
    }

    @Override
    public UpdateControl<EnsembleZnode> reconcile(
            EnsembleZnode resource, Context<EnsembleZnode> context) {
        boolean isDeleted = context.isPrimaryResourceDeleted();
        if (UnreadableResources.isUnreadable(resource)) {
            return isDeleted
                    ? UpdateControl.noUpdate()
                    : UnreadableResources.report(
                            resource, new EnsembleZnode(), EnsembleZnodeStatus.class, clock);
        }
        if (isDeleted || resource.getMetadata().getDeletionTimestamp() != null) {
            return deleted(resource, context);
        }
        EnsembleZnodeSpec spec = Objects.requireNonNull(resource.getSpec());
        boolean deletesData = spec.reclaimPolicy() == ReclaimPolicy.Delete;
        if (deletesData) {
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
        if (isSettled(resource, spec)) {
            return UpdateControl.<EnsembleZnode>noUpdate().rescheduleAfter(SECRET_CHECK);
        }
        return report(resource, provide(resource, spec));
    }

    private boolean isSettled(EnsembleZnode resource, EnsembleZnodeSpec spec) {
        Settled last = settled.get(resource.getMetadata().getUid());
        if (last == null
                || !Objects.equals(last.generation(), resource.getMetadata().getGeneration())
                || !hasReason(resource, ZnodeReason.Provided)
                || !clock.instant().isBefore(last.until())) {
            return false;
        }
        Secret secret = secret(resource, secretName(resource, spec));
        return secret != null
                && last.secretVersion().equals(secret.getMetadata().getResourceVersion());
    }

    /// {@return whether the stored status has this reason, for this generation} An attempt to write
    /// it may have failed.
    private static boolean hasReason(EnsembleZnode resource, ZnodeReason reason) {
        EnsembleZnodeStatus status = resource.getStatus();
        return status != null
                && status.conditions() != null
                && Objects.equals(
                        status.observedGeneration(), resource.getMetadata().getGeneration())
                && status.conditions().stream()
                        .anyMatch(each -> each.reason().equals(reason.name()));
    }

    private UpdateControl<EnsembleZnode> report(EnsembleZnode resource, Outcome outcome) {
        EnsembleZnodeStatus before = resource.getStatus();
        Long generation = resource.getMetadata().getGeneration();
        EnsembleZnodeStatus status =
                new EnsembleZnodeStatus(
                        path(resource),
                        outcome.secretName() == null && before != null
                                ? before.secretName()
                                : outcome.secretName(),
                        generation,
                        ReadyConditions.of(
                                outcome.reason().outcome(),
                                outcome.reason().name(),
                                outcome.message(),
                                generation,
                                before == null ? null : before.conditions(),
                                clock.instant().truncatedTo(ChronoUnit.SECONDS).toString()));
        Duration next = outcome.next() == null ? retryAfter(status) : outcome.next();
        if (status.equals(before)) {
            return UpdateControl.<EnsembleZnode>noUpdate().rescheduleAfter(next);
        }
        LOG.atInfo()
                .addKeyValue("namespace", resource.getMetadata().getNamespace())
                .addKeyValue("name", resource.getMetadata().getName())
                .addKeyValue("reason", outcome.reason())
                .log("znode: {}", outcome.message());
        return UpdateControl.patchStatus(StatusPatch.of(resource, new EnsembleZnode(), status))
                .rescheduleAfter(next);
    }

    /// {@return a tenth of the time since the resource was last ready, within the limits}
    private Duration retryAfter(EnsembleZnodeStatus status) {
        Instant since =
                Instant.parse(
                        Objects.requireNonNull(status.conditions())
                                .getFirst()
                                .lastTransitionTime());
        Duration share = Duration.between(since, clock.instant()).dividedBy(10);
        return share.compareTo(MIN_RETRY) < 0
                ? MIN_RETRY
                : share.compareTo(MAX_RETRY) > 0 ? MAX_RETRY : share;
    }

    // Creation and change.

    private Outcome provide(EnsembleZnode resource, EnsembleZnodeSpec spec) {
        Ensemble ensemble = readableEnsemble(resource, spec);
        if (ensemble == null) {
            return waiting(
                    ZnodeReason.EnsembleMissing,
                    "there is no Ensemble %s in namespace %s, or the operator may not read it"
                            .formatted(
                                    spec.ensembleRef().name(), ensembleNamespace(resource, spec)));
        }
        Outcome denial = checkAccess(resource, ensemble);
        if (denial != null) {
            return denial;
        }
        String name = secretName(resource, spec);
        Secret secret;
        try {
            secret = secret(resource, name);
        } catch (KubernetesClientException e) {
            return forbiddenSecret(name, e);
        }
        if (secret != null && !ZnodeSecret.belongsTo(secret, resource)) {
            return waiting(
                    ZnodeReason.SecretConflict,
                    "Secret %s exists and belongs to something else: delete it, which loses its content, or create an"
                                    .formatted(name)
                            + " EnsembleZnode with another spec.secretName");
        }
        return provide(resource, spec, ensemble, secret);
    }

    /// Returns why the resource may not use the ensemble; null if it may.
    private @Nullable Outcome checkAccess(EnsembleZnode resource, Ensemble ensemble) {
        ZnodePolicy policy = ZnodePolicy.of(ensemble);
        String namespace = resource.getMetadata().getNamespace();
        String of =
                "of Ensemble %s in namespace %s"
                        .formatted(ensemble.getMetadata().getName(), policy.ownNamespace());
        // Only the operator writes the status, so an application cannot claim to have a znode.
        boolean hasZnode =
                resource.getStatus() != null && resource.getStatus().secretName() != null;
        if (policy.isRevoked(namespace, resource.getMetadata().getName())) {
            String why = "spec.znodes.revoked %s names this tenant".formatted(of);
            return hasZnode
                    ? revoke(resource, ensemble, why)
                    : waiting(ZnodeReason.NotAllowed, why);
        }
        for (Identity identity : identities(resource)) {
            if (!policy.allowsIdentity(namespace, identity)) {
                String why =
                        "%s identity %s matches nothing in spec.znodes.allowedIdentities %s"
                                .formatted(identity.type(), identity.name(), of);
                return hasZnode
                        ? revoke(resource, ensemble, why)
                        : waiting(ZnodeReason.IdentityNotAllowed, why);
            }
        }
        return switch (policy.admission(namespace, labels::of)) {
            case ADMITTED ->
                    hasZnode || policy.allowsPath(namespace, path(resource))
                            ? null
                            : waiting(
                                    ZnodeReason.PathNotAllowed,
                                    "spec.path %s must be below /%s and not reserved for another namespace, or in spec.znodes.extraPaths %s"
                                            .formatted(path(resource), namespace, of));
            case UNKNOWN ->
                    waiting(
                            ZnodeReason.NotAllowed,
                            "spec.znodes.namespaceSelector %s depends on labels of namespace %s, which this operator may not read; select by %s only"
                                    .formatted(of, namespace, ZnodePolicy.NAME_LABEL));
            case DENIED -> {
                String why =
                        "spec.znodes.namespaceSelector %s does not select namespace %s"
                                .formatted(of, namespace);
                yield hasZnode
                        ? revoke(resource, ensemble, why)
                        : waiting(ZnodeReason.NotAllowed, why);
            }
        };
    }

    /// Makes all passwords invalid and keeps the data and the Secret, so that access returns when
    /// the namespace is admitted again. The leader needs at least one digest; it gets one that no
    /// password has.
    private Outcome revoke(EnsembleZnode resource, Ensemble ensemble, String why) {
        Outcome revoked =
                waiting(
                        ZnodeReason.AccessRevoked,
                        why + "; all access is denied, and the data is kept");
        if (hasReason(resource, ZnodeReason.AccessRevoked)) {
            return revoked;
        }
        LeaderFinder.Leader leader = leaders.find(ensemble);
        if (leader == null) {
            return waiting(ZnodeReason.NoLeader, why + "; revoking the access needs a leader");
        }
        // With the quota alone, a leader of an earlier release accepts the request too.
        Map<String, Long> quota = limits(resource, ensemble);
        quota.keySet().retainAll(List.of("znodes", "bytes"));
        var nobody = Map.of(DIGESTS, List.of(ZnodeSecret.user(resource) + ":revoked"));
        var claim = new ZnodeClaim(path(resource), owner(resource), nobody, false, quota);
        ZnodeAnswer answer = znodes.claimZnode(leader.root(), leader.audience(), claim);
        return answer instanceof ZnodeAnswer.Done ? revoked : outcome(answer, ensemble);
    }

    /// @param password null if the tenant has none
    private static ZnodeClaim claim(
            EnsembleZnode resource,
            Ensemble ensemble,
            @Nullable Password password,
            boolean keepsOthers) {
        var identities = new TreeMap<String, List<String>>();
        if (password != null) {
            identities.put(DIGESTS, List.of(digest(resource, ensemble, password)));
        }
        for (Identity each : identities(resource)) {
            String scheme = each.type() == IdentityType.Certificate ? "x509" : "sasl";
            identities.computeIfAbsent(scheme, _ -> new ArrayList<>()).add(each.name());
        }
        Map<String, Long> limits = limits(resource, ensemble);
        Integer max = ZnodePolicy.of(ensemble).maxTenants(resource.getMetadata().getNamespace());
        if (max != null) {
            limits.put("maxTenants", max.longValue());
        }
        return new ZnodeClaim(path(resource), owner(resource), identities, keepsOthers, limits);
    }

    private static List<Identity> identities(EnsembleZnode resource) {
        return Objects.requireNonNullElse(
                Objects.requireNonNull(resource.getSpec()).identities(), List.of());
    }

    private static Map<String, Long> limits(EnsembleZnode resource, Ensemble ensemble) {
        EnsembleZnodeSpec spec = Objects.requireNonNull(resource.getSpec());
        return ZnodePolicy.of(ensemble).limits(spec.quota(), spec.limits());
    }

    private Outcome provide(
            EnsembleZnode resource,
            EnsembleZnodeSpec spec,
            Ensemble ensemble,
            @Nullable Secret secret) {
        LeaderFinder.Leader leader = leaders.find(ensemble);
        if (leader == null) {
            return waiting(
                    ZnodeReason.NoLeader,
                    "no leader of Ensemble %s responds"
                            .formatted(ensemble.getMetadata().getName()));
        }
        Password password = null;
        Instant overlapEnd = null;
        if (spec.usesPassword()) {
            Password stored = Password.in(secret);
            boolean isCurrent =
                    stored != null
                            && stored.rotatedAt()
                                    .equals(Objects.requireNonNullElse(spec.rotatedAt(), ""));
            password = stored != null && isCurrent ? stored : newPassword(resource, spec);
            Instant end = password.since().plus(spec.overlapTime());
            overlapEnd = !isCurrent || clock.instant().isBefore(end) ? end : null;
        }
        ZnodeClaim claim = claim(resource, ensemble, password, overlapEnd != null);
        ZnodeAnswer answer = znodes.claimZnode(leader.root(), leader.audience(), claim);
        if (!(answer instanceof ZnodeAnswer.Done)) {
            return outcome(answer, ensemble);
        }
        return writeSecret(resource, spec, ensemble, secret, password, overlapEnd);
    }

    private Password newPassword(EnsembleZnode resource, EnsembleZnodeSpec spec) {
        Instant now = clock.instant().truncatedTo(ChronoUnit.SECONDS);
        return Objects.requireNonNull(
                pending.compute(
                        resource.getMetadata().getUid(),
                        (_, known) ->
                                known != null
                                                && known.rotatedAt()
                                                        .equals(
                                                                Objects.requireNonNullElse(
                                                                        spec.rotatedAt(), ""))
                                        ? new Password(known.text(), now, known.rotatedAt())
                                        : Password.generate(now, spec.rotatedAt())));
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
            case ZnodeAnswer.Refused(String why) -> waiting(ZnodeReason.PathNotAvailable, why);
            case ZnodeAnswer.Unsupported _ ->
                    waiting(
                            ZnodeReason.ServerTooOld,
                            "%s does not support EnsembleZnodes or their limits and identities: upgrade it and raise its feature level"
                                    .formatted(name));
            case ZnodeAnswer.Unavailable(String why) ->
                    waiting(ZnodeReason.NoLeader, "the leader of %s: %s".formatted(name, why));
        };
    }

    /// @param overlapEnd when previous passwords expire; null if none is valid any more
    private Outcome writeSecret(
            EnsembleZnode resource,
            EnsembleZnodeSpec spec,
            Ensemble ensemble,
            @Nullable Secret present,
            @Nullable Password password,
            @Nullable Instant overlapEnd) {
        String name = secretName(resource, spec);
        Secret wanted =
                ZnodeSecret.of(
                        resource, name, ensemble, path(resource), password, trusted(ensemble));
        Secret stored;
        try {
            stored = store(present, wanted);
        } catch (KubernetesClientException e) {
            return forbiddenSecret(name, e);
        }
        pending.remove(resource.getMetadata().getUid());
        Instant now = clock.instant();
        Instant until = now.plus(FULL_CHECK);
        settled.put(
                resource.getMetadata().getUid(),
                new Settled(
                        resource.getMetadata().getGeneration(),
                        stored.getMetadata().getResourceVersion(),
                        overlapEnd != null && overlapEnd.isBefore(until) ? overlapEnd : until));
        return new Outcome(
                ZnodeReason.Provided,
                "%s in Ensemble %s; Secret %s has %s%s"
                        .formatted(
                                path(resource),
                                ensemble.getMetadata().getName(),
                                name,
                                password == null
                                        ? "the connect string"
                                        : "connect string, user and password",
                                ZnodePolicy.of(ensemble).isCapped(spec.quota(), spec.limits())
                                        ? "; a limit is capped by the Ensemble's"
                                                + " spec.znodes.maxQuota or maxLimits"
                                        : ""),
                name,
                SECRET_CHECK);
    }

    private Secret store(@Nullable Secret present, Secret wanted) {
        if (present == null) {
            return client.resource(wanted).create();
        }
        Secret merged = ZnodeSecret.merged(present, wanted);
        return merged.equals(present) ? present : client.resource(merged).update();
    }

    /// {@return certificates of the authorities that clients must trust; null if the operator does
    /// not issue the members' certificates}
    private @Nullable String trusted(Ensemble ensemble) {
        if (!ZnodeSecret.hasTls(ensemble)) {
            return null;
        }
        var map =
                client.configMaps()
                        .inNamespace(ensemble.getMetadata().getNamespace())
                        .withName(Labels.trusted(ensemble.getMetadata().getName()))
                        .get();
        return map == null || map.getData() == null ? null : map.getData().get("ca.crt");
    }

    // Deletion.

    private UpdateControl<EnsembleZnode> deleted(
            EnsembleZnode resource, Context<EnsembleZnode> context) {
        boolean isDeleted = context.isPrimaryResourceDeleted();
        ensembleStates.remove(resource.getMetadata().getUid());
        settled.remove(resource.getMetadata().getUid());
        pending.remove(resource.getMetadata().getUid());
        EnsembleZnodeSpec spec = Objects.requireNonNull(resource.getSpec());
        if (isDeleted && spec.reclaimPolicy() == ReclaimPolicy.Retain) {
            reportRetained(resource, spec);
        }
        if (isDeleted || !resource.hasFinalizer(FINALIZER)) {
            return UpdateControl.noUpdate();
        }
        // The policy may still be changed, such as for an ensemble that will never lead again.
        Outcome open = spec.reclaimPolicy() == ReclaimPolicy.Retain ? null : delete(resource, spec);
        if (open != null) {
            return report(resource, open);
        }
        context.resourceOperations().removeFinalizer(FINALIZER);
        return UpdateControl.noUpdate();
    }

    private void reportRetained(EnsembleZnode resource, EnsembleZnodeSpec spec) {
        if (resource.getStatus() != null && resource.getStatus().secretName() != null) {
            KubeWriter.writeEvent(
                    client,
                    events.event(
                            resource,
                            EventRecorder.EventReason.ZnodeRetained,
                            "%s stays in Ensemble %s of namespace %s; an EnsembleZnode %s in this"
                                            .formatted(
                                                    path(resource),
                                                    spec.ensembleRef().name(),
                                                    ensembleNamespace(resource, spec),
                                                    resource.getMetadata().getName())
                                    + " namespace gets it back"));
        }
    }

    /// {@return what the deletion waits for; null if nothing is left that may be deleted}
    private @Nullable Outcome delete(EnsembleZnode resource, EnsembleZnodeSpec spec) {
        Ensemble ensemble = readableEnsemble(resource, spec);
        if (ensemble == null || ensemble.getMetadata().getDeletionTimestamp() != null) {
            return null;
        }
        LeaderFinder.Leader leader = leaders.find(ensemble);
        if (leader == null) {
            return waiting(
                    ZnodeReason.Deleting,
                    "no leader of Ensemble %s responds; spec.reclaimPolicy: Retain keeps the data and"
                                    .formatted(ensemble.getMetadata().getName())
                            + " stops the wait");
        }
        // The owner of the Ensemble was promised that a revoked tenant's data is kept.
        Outcome denial = checkAccess(resource, ensemble);
        if (denial != null && denial.reason() != ZnodeReason.PathNotAllowed) {
            if (denial.reason() == ZnodeReason.NoLeader
                    || denial.reason() == ZnodeReason.UpdatingAcls) {
                return denial;
            }
            reportRetained(resource, spec);
            return null;
        }
        ZnodeAnswer answer =
                znodes.deleteZnode(
                        leader.root(), leader.audience(), path(resource), owner(resource));
        return switch (answer) {
            // A path that belongs to another owner was never this resource's.
            case ZnodeAnswer.Done _, ZnodeAnswer.Refused _ -> null;
            case ZnodeAnswer.Unfinished _ ->
                    new Outcome(ZnodeReason.Deleting, "the data is being deleted", null, NEXT_PART);
            case ZnodeAnswer.Unsupported _, ZnodeAnswer.Unavailable _ -> outcome(answer, ensemble);
        };
    }

    // Facts.

    private static Outcome waiting(ZnodeReason reason, String message) {
        return new Outcome(
                reason,
                message,
                null,
                reason.outcome() == ReadyConditions.Outcome.STALLED ? MAX_RETRY : null);
    }

    private static Outcome forbiddenSecret(String name, KubernetesClientException e) {
        if (e.getCode() != HttpURLConnection.HTTP_FORBIDDEN) {
            throw e;
        }
        return waiting(
                ZnodeReason.SecretForbidden,
                "the operator may not read or write Secret %s: %s".formatted(name, e.getMessage()));
    }

    private @Nullable Secret secret(EnsembleZnode resource, String name) {
        return client.secrets()
                .inNamespace(resource.getMetadata().getNamespace())
                .withName(name)
                .get();
    }

    /// {@return the ensemble; null if there is none, or it is in a namespace that this operator has
    /// no permissions for}
    private @Nullable Ensemble readableEnsemble(EnsembleZnode resource, EnsembleZnodeSpec spec) {
        try {
            return ensemble(resource, spec);
        } catch (KubernetesClientException e) {
            if (e.getCode() == HttpURLConnection.HTTP_FORBIDDEN) {
                return null;
            }
            throw e;
        }
    }

    private @Nullable Ensemble ensemble(EnsembleZnode resource, EnsembleZnodeSpec spec) {
        return Ensembles.get(client, ensembleNamespace(resource, spec), spec.ensembleRef().name());
    }

    private static String ensembleNamespace(EnsembleZnode resource, EnsembleZnodeSpec spec) {
        return Objects.requireNonNullElse(
                spec.ensembleRef().namespace(), resource.getMetadata().getNamespace());
    }

    private static String owner(EnsembleZnode resource) {
        return resource.getMetadata().getNamespace() + "/" + resource.getMetadata().getName();
    }

    private static String path(EnsembleZnode resource) {
        String path = Objects.requireNonNull(resource.getSpec()).path();
        return path == null ? "/" + owner(resource) : path;
    }

    private static String secretName(EnsembleZnode resource, EnsembleZnodeSpec spec) {
        return Objects.requireNonNullElse(
                spec.secretName(), resource.getMetadata().getName() + "-znode");
    }

    private static String digest(EnsembleZnode resource, Ensemble ensemble, Password password) {
        Map<String, String> settings = ensemble.specOrDefaults().settings();
        String key = "DigestAuthenticationProvider.digestAlg";
        String algorithm =
                settings.getOrDefault(
                        key, settings.getOrDefault("zookeeper." + key, DEFAULT_ALGORITHM));
        try {
            return ZnodeSecret.digest(ZnodeSecret.user(resource), password.text(), algorithm);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(
                    "spec.config[%s]=%s of Ensemble %s is not known to the operator"
                            .formatted(key, algorithm, ensemble.getMetadata().getName()),
                    e);
        }
    }
}
