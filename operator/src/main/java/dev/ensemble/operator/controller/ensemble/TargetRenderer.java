package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleMigration;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.SpecRules;
import dev.ensemble.operator.kube.ClusterReader;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.Migrations;
import dev.ensemble.operator.plan.ConditionReason;
import dev.ensemble.operator.plan.Cron;
import dev.ensemble.operator.plan.Facts.Diagnosis;
import dev.ensemble.operator.resources.EnsembleObjects;
import dev.ensemble.operator.resources.ExternalService;
import dev.ensemble.operator.resources.InvalidSpecException;
import dev.ensemble.operator.resources.PvcTemplate;
import dev.ensemble.operator.resources.RenderContext;

import io.fabric8.kubernetes.api.model.Service;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/// Validates the spec of an Ensemble and renders its [Target].
final class TargetRenderer {
    private static final String HOW_TO_COPY =
            "To start a separate ensemble with their data, create an Ensemble with another name and"
                    + " spec.bootstrap.fromVolume";

    private final Dependencies dependencies;
    private final ClusterReader reader;
    private final Ensemble resource;
    private final ClusterSnapshot snapshot;
    private final String name;

    /// The effective spec: no member runs while a backup is restored in place.
    private final EnsembleSpec spec;

    /// @param foreignData why the volumes' id is rejected; null if it is this Ensemble's
    private record Identity(String ensembleId, @Nullable Diagnosis foreignData) {}

    TargetRenderer(
            Dependencies dependencies,
            ClusterReader reader,
            Ensemble resource,
            ClusterSnapshot snapshot) {
        this.dependencies = dependencies;
        this.reader = reader;
        this.resource = resource;
        this.snapshot = snapshot;
        this.name = resource.getMetadata().getName();
        this.spec =
                snapshot.restoreInProgress() == null
                        ? resource.specOrDefaults()
                        : resource.specOrDefaults().asleep();
    }

    /// Returns whether the first member must not serve before it has ZooKeeper's data.
    boolean awaitsMigration() {
        return spec.bootstrap() != null
                && spec.bootstrap().awaitsMigration()
                && snapshot.bootstrappedAt(resource) == null;
    }

    /// Returns whether TLS between members may become this ensemble's default now. That happens
    /// only for a new ensemble, because a change would restart members.
    boolean choosesPeerTls() {
        return snapshot.isNew() && dependencies.defaults().peerTls();
    }

    /// @param migration the migration whose servers the first member mirrors; null if there is none
    /// @param mayIssue whether the operator can issue certificates for a new ensemble
    Target render(@Nullable EnsembleMigration migration, boolean mayIssue) {
        Identity identity = identity();
        boolean peerTls = choosesPeerTls() ? mayIssue : snapshot.hasPeerTlsByDefault();
        RenderContext context = context(identity.ensembleId(), peerTls);
        List<String> problems = specProblems();
        EnsembleObjects objects = null;
        try {
            objects = objects(context, migration);
            if (snapshot.changesPods(objects)) {
                // The members restart anyway, so they also get this release's defaults.
                context =
                        context.withPodDefaults(
                                snapshot.withHashKey(dependencies.defaults().podDefaults()));
                objects = objects(context, migration);
            }
        } catch (InvalidSpecException e) {
            problems.add(e.problem().toString());
        }
        return new Target(context, objects, problems, identity.foreignData());
    }

    private RenderContext context(String ensembleId, boolean peerTls) {
        RenderContext.OperatorDefaults defaults = dependencies.defaults();
        return new RenderContext(
                name,
                resource.getMetadata().getNamespace(),
                resource.getMetadata().getUid(),
                spec,
                new RenderContext.DataRecord(
                        ensembleId, snapshot.bootstrappedAt(resource), snapshot.lastRecovery()),
                new RenderContext.VoterSet(
                        awaitsMigration() ? 1 : snapshot.recordedSize(name, spec.replicas()),
                        PvcTemplate.toApply(spec, snapshot.members())),
                new RenderContext.TlsState(
                        snapshot.tlsStage(name, spec, peerTls),
                        snapshot.hasPlaintextPods(),
                        peerTls,
                        snapshot.hasPodsWithoutPassword()),
                snapshot.recordedObservers(spec),
                defaults.withPodDefaults(snapshot.podDefaults(spec, defaults.podDefaults())),
                new RenderContext.ClientAccess(
                        snapshot.allowsMonitoringCommands(), loadBalancers()));
    }

    private List<String> loadBalancers() {
        return reader.cached(Service.class).stream()
                .flatMap(ExternalService::loadBalancerAddresses)
                .sorted()
                .toList();
    }

    private EnsembleObjects objects(RenderContext context, @Nullable EnsembleMigration migration)
            throws InvalidSpecException {
        EnsembleObjects serving = dependencies.renderer().render(context);
        if (!awaitsMigration()) {
            return serving;
        }
        return serving.mirroring(
                spec,
                Migrations.servers(migration),
                migration == null ? null : migration.getSpec().from());
    }

    private List<String> specProblems() {
        List<String> problems = new ArrayList<>();
        SpecRules.problems(name, spec).forEach(each -> problems.add(each.toString()));
        List<EnsembleSpec.MaintenanceWindow> windows = spec.update().maintenanceWindows();
        for (int i = 0; windows != null && i < windows.size(); i++) {
            String problem = Cron.problem(windows.get(i));
            if (problem != null) {
                problems.add("spec.update.maintenanceWindows[%d]: %s".formatted(i, problem));
            }
        }
        String layoutProblem = snapshot.storageLayoutProblem(spec.storage());
        if (layoutProblem != null) {
            problems.add(layoutProblem);
        }
        return problems;
    }

    /// The operator signs its requests to members for the ensemble's id, and anyone who may edit
    /// PVCs can write any id on them. So the id of another Ensemble is rejected. Only the operator
    /// writes the status, and it does not record a rejected id there.
    private Identity identity() {
        String recorded = ClusterSnapshot.recordedId(resource);
        List<String> ids = snapshot.ensembleIds(resource);
        if (ids.size() > 1) {
            return foreign(
                    recorded,
                    "the PVCs of this name hold data of several ensembles ("
                            + String.join(", ", ids)
                            + "); the annotation "
                            + Labels.ENSEMBLE_ID
                            + " of each shows which. Move the PVCs away that do not belong here."
                            + " Deleting one loses its data, which may be the last copy of that"
                            + " ensemble");
        }
        String id = ids.getFirst();
        Ensemble other = id.equals(recorded) ? null : reader.cachedOtherWithId(id, resource);
        if (other != null) {
            return foreign(
                    recorded,
                    "the PVCs of this name belong to Ensemble %s in namespace %s, by their annotation %s. %s"
                            .formatted(
                                    other.getMetadata().getName(),
                                    other.getMetadata().getNamespace(),
                                    Labels.ENSEMBLE_ID,
                                    HOW_TO_COPY));
        }
        String original = originalOfCopiedPvcs();
        if (original != null) {
            return foreign(
                    recorded,
                    "the PVCs of this name are copies of those of Ensemble %s. %s. Only if that Ensemble is permanently gone, continue in its place: remove the annotation %s from the PVCs"
                            .formatted(original, HOW_TO_COPY, Labels.USED_BY));
        }
        return new Identity(id, null);
    }

    /// Members that started on copied PVCs would contact the original's members with the same
    /// identities. This operator may not be watching the original's namespace, so only the PVCs
    /// reveal a copy.
    private @Nullable String originalOfCopiedPvcs() {
        String self = resource.getMetadata().getNamespace() + "/" + name;
        return snapshot.pvcs().values().stream()
                .map(each -> ClusterSnapshot.annotation(each, Labels.USED_BY))
                .filter(each -> each != null && !each.equals(self))
                .findFirst()
                .orElse(null);
    }

    private static Identity foreign(String recordedId, String message) {
        return new Identity(recordedId, new Diagnosis(ConditionReason.ForeignData, message));
    }
}
