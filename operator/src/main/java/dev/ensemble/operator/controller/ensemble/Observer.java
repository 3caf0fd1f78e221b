package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleMigration;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.VolumeKind;
import dev.ensemble.operator.kube.ApiErrors;
import dev.ensemble.operator.kube.ClusterReader;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.PodDiagnosis;
import dev.ensemble.operator.kube.RetryBackoff;
import dev.ensemble.operator.kube.VolumeOwners;
import dev.ensemble.operator.plan.BootstrapFacts;
import dev.ensemble.operator.plan.CertificateFacts;
import dev.ensemble.operator.plan.Cron;
import dev.ensemble.operator.plan.Facts;
import dev.ensemble.operator.plan.ObjectFacts;
import dev.ensemble.operator.plan.RebalanceFacts;
import dev.ensemble.operator.plan.RetentionFacts;
import dev.ensemble.operator.plan.Situation;
import dev.ensemble.operator.resources.CertManagerCertificate;
import dev.ensemble.operator.resources.PvcTemplate;
import dev.ensemble.operator.resources.RenderContext;

import io.fabric8.kubernetes.client.KubernetesClientException;

import org.jspecify.annotations.Nullable;

import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/// Reads the state of an ensemble from Kubernetes and from its members. It cannot write.
record Observer(Dependencies dependencies, ClusterReader reader, Instant now) {
    /// Observes through the informers' caches. Secrets, Jobs, migrations and cert-manager are not
    /// cached, so [CachePolicy] allows this only if the last full read found nothing pending in
    /// them.
    Observation fromCaches(Ensemble resource) {
        ClusterSnapshot snapshot = reader.cachedSnapshot(resource.getMetadata().getName());
        Target target = renderer(resource, snapshot).render(null, true);
        Checked checked = checkHeap(resource, snapshot, target);
        target = checked.target();
        FactsReader.Reading members = checked.members();
        Situation situation =
                target.situation(
                        snapshot,
                        retention(resource, snapshot),
                        objects(resource, snapshot, target).fromCaches(),
                        CertificateFacts.SETTLED,
                        new BootstrapFacts.None(),
                        members.facts(),
                        rebalance(resource, target, members));
        return new Observation(
                now, resource, snapshot, target, members, OperatorCa.Update.NONE, situation);
    }

    Observation fromApiServer(Ensemble resource) {
        String namespace = resource.getMetadata().getNamespace();
        String name = resource.getMetadata().getName();
        ClusterSnapshot found = reader.snapshot(namespace, name);
        List<String> leftovers = new VolumeOwners(resource, found).leftovers();
        // Nothing recorded on the leftover objects may reach the status.
        ClusterSnapshot snapshot = leftovers.isEmpty() ? found : ClusterSnapshot.EMPTY;
        dependencies.backoff().rejectionsOf(resource).nodeZones().forget();
        TargetRenderer renderer = renderer(resource, snapshot);
        EnsembleMigration migration =
                renderer.awaitsMigration() ? reader.migration(namespace, name) : null;
        Target target =
                renderer.render(
                        migration, renderer.choosesPeerTls() && mayReadSecrets(namespace, name));
        RetentionFacts retention = RetentionFacts.SETTLED;
        if (leftovers.isEmpty()) {
            retention = retention(resource, snapshot);
        } else {
            target = target.awaiting(leftovers);
        }
        RenderContext context = target.context();
        Checked checked = checkHeap(resource, snapshot, target);
        target = checked.target();
        FactsReader.Reading members = checked.members();

        OperatorCa.Update caUpdate = OperatorCa.Update.NONE;
        CertificateFacts certificates = CertificateFacts.SETTLED;
        BootstrapFacts bootstrap = new BootstrapFacts.None();
        if (!target.isFrozen()) {
            caUpdate =
                    new OperatorCa(reader, dependencies.certificateIssuer(), context, now)
                            .prepare(context.tls().stage(), OperatorCa.loaded(members.facts()));
            certificates =
                    new CertificateFacts(requests(context), caUpdate.facts(snapshot, context));
            bootstrap = new BootstrapSource(context).observe(reader, snapshot, migration);
        }
        ObjectFacts objects =
                objects(resource, snapshot, target).fromApiServer(caUpdate.published());
        Situation situation =
                target.situation(
                        snapshot,
                        retention,
                        objects,
                        certificates,
                        bootstrap,
                        members.facts(),
                        rebalance(resource, target, members));
        return new Observation(now, resource, snapshot, target, members, caUpdate, situation);
    }

    private record Checked(Target target, FactsReader.Reading members) {}

    /// Queries the members, and freezes the target if its heap is too small for their tree.
    private Checked checkHeap(Ensemble resource, ClusterSnapshot snapshot, Target target) {
        FactsReader.Reading members = members(resource, snapshot, target);
        Target frozen = target.frozenForHeap(snapshot, members.facts());
        // No pod counts as outdated for a frozen target.
        return frozen == null
                ? new Checked(target, members)
                : new Checked(frozen, members(resource, snapshot, frozen));
    }

    private RebalanceFacts rebalance(
            Ensemble resource, Target target, FactsReader.Reading members) {
        return new RebalanceFacts(
                Boolean.TRUE.equals(target.context().spec().availability().rebalanceClients()),
                dependencies.backoff().rejectionsOf(resource).mayRebalance(now),
                members.rebalancings());
    }

    private RetentionFacts retention(Ensemble resource, ClusterSnapshot snapshot) {
        return new VolumeOwners(resource, snapshot)
                .retention(dependencies.backoff().rejectionsOf(resource).isFinalizerDenied(now));
    }

    private TargetRenderer renderer(Ensemble resource, ClusterSnapshot snapshot) {
        return new TargetRenderer(dependencies, reader, resource, snapshot);
    }

    private ObjectObserver objects(Ensemble resource, ClusterSnapshot snapshot, Target target) {
        return new ObjectObserver(
                reader, snapshot, target, dependencies.backoff().rejectionsOf(resource), now);
    }

    /// An installation may forbid the operator to read Secrets. Then it issues no certificates.
    private boolean mayReadSecrets(String namespace, String name) {
        try {
            reader.secret(namespace, Labels.authority(name));
            return true;
        } catch (KubernetesClientException e) {
            if (ApiErrors.isForbidden(e)) {
                return false;
            }
            throw e;
        }
    }

    private List<CertificateFacts.Request> requests(RenderContext context) {
        return CertManagerCertificate.of(context).stream()
                .map(each ->
                        new CertificateFacts.Request(
                                each.getMetadata().getName(), reader.certificate(each)))
                .toList();
    }

    private FactsReader.Reading members(
            Ensemble resource, ClusterSnapshot snapshot, Target target) {
        String revision = target.revision(snapshot);
        return dependencies
                .factsReader()
                .read(
                        snapshot,
                        new PodDiagnosis(reader),
                        target.context(),
                        goal(resource, target.context().spec(), snapshot, revision),
                        revision,
                        now);
    }

    private Facts.Goal goal(
            Ensemble resource, EnsembleSpec spec, ClusterSnapshot snapshot, String revision) {
        RetryBackoff.Rejections rejections = dependencies.backoff().rejectionsOf(resource);
        Map<VolumeKind, Long> bytes = new EnumMap<>(VolumeKind.class);
        spec.storage()
                .volumes()
                .forEach((kind, volume) -> {
                    if (rejections.growthRejection(kind, now) == null) {
                        bytes.put(kind, volume.bytes());
                    }
                });
        return new Facts.Goal(
                spec.replicas(),
                spec.firstMyid(),
                new Facts.RestartPolicy(
                        spec.update().strategy() == EnsembleSpec.Strategy.Manual,
                        revision.equals(ClusterSnapshot.annotation(resource, Labels.APPROVED))
                                || revision.equals(spec.update().approvedRevision()),
                        Cron.closedWindow(spec.update().maintenanceWindows(), now),
                        spec.update().leader() == EnsembleSpec.Leader.TransferFirst
                                && !rejections.isTransferRejected(now),
                        spec.update().minReadySeconds(),
                        spec.update().memberTimeoutSeconds()),
                spec.hibernate(),
                bytes,
                spec.storage().retention().whenScaled() == EnsembleSpec.Keep.Delete,
                snapshot.uninformedSurvivor(resource.getMetadata().getName(), spec.firstMyid()),
                replaceWith(spec),
                leaderZone(spec, snapshot, rejections));
    }

    private Facts.@Nullable LeaderZone leaderZone(
            EnsembleSpec spec, ClusterSnapshot snapshot, RetryBackoff.Rejections rejections) {
        String zone = spec.availability().preferredLeaderZone();
        return zone == null
                ? null
                : new Facts.LeaderZone(
                        zone,
                        rejections
                                .nodeZones()
                                .nodesIn(zone, snapshot.pods().values(), reader::zoneOf),
                        rejections.mayMoveLeader(now));
    }

    private static Map<VolumeKind, Facts.VolumeShape> replaceWith(EnsembleSpec spec) {
        return Boolean.TRUE.equals(spec.storage().allowReplacement())
                ? FactsReader.shapes(PvcTemplate.of(spec))
                : Map.of();
    }
}
