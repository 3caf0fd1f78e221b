package dev.ensemble.operator.kube;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.plan.RetentionFacts;
import dev.ensemble.operator.plan.RetentionFacts.Deletion;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;

import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/// Derives from a snapshot's owner references and deletion timestamps what Kubernetes is about to
/// delete, and what it would delete with the Ensemble.
public record VolumeOwners(Ensemble resource, ClusterSnapshot snapshot) {
    /// Finalizer that the API server adds for `--cascade=orphan`, until the garbage collector has
    /// removed the owner references.
    private static final String ORPHAN = "orphan";

    /// Returns whether the Ensemble has neither objects of its own nor a record of a formation. Any
    /// record of its data then comes from an earlier Ensemble of this name.
    public boolean isNewEnsemble() {
        EnsembleStatus status = resource.getStatus();
        return (status == null || status.bootstrapped() == null)
                && records().noneMatch(each -> isOurs(each) && !each.isMarkedForDeletion());
    }

    /// Lists the objects that a new Ensemble must wait for, such as `StatefulSet orders`. They are
    /// about to disappear, and an Ensemble that took its identity from them would expect data on
    /// empty volumes.
    public List<String> leftovers() {
        if (!isNewEnsemble()) {
            return List.of();
        }
        Collection<PersistentVolumeClaim> pvcs = snapshot.pvcs().values();
        // A PVC on a lost node may never disappear. It must not keep the other members down.
        boolean dataStays =
                pvcs.stream()
                        .filter(each -> !each.isMarkedForDeletion())
                        .anyMatch(each ->
                                ClusterSnapshot.annotation(each, Labels.BOOTSTRAPPED) != null);
        return Stream.<Stream<? extends HasMetadata>>of(
                        records().filter(this::isLeftover),
                        snapshot.pods().values().stream().filter(this::awaitsGarbageCollection),
                        pvcs.stream()
                                .filter(each ->
                                        awaitsGarbageCollection(each)
                                                || (each.isMarkedForDeletion() && !dataStays)))
                .flatMap(objects ->
                        objects.map(each -> each.getKind() + " " + each.getMetadata().getName()))
                .toList();
    }

    /// @param finalizerDenied whether the API server has recently denied the finalizer
    public RetentionFacts retention(boolean finalizerDenied) {
        EnsembleSpec.Storage storage = resource.specOrDefaults().storage();
        List<StatefulSet> sets = staying(snapshot.statefulSets().filter(this::isOurs));
        List<PersistentVolumeClaim> pvcs = staying(snapshot.pvcs().values().stream());
        return new RetentionFacts(
                storage.type() == EnsembleSpec.StorageType.Persistent
                        && storage.retention().whenDeleted() == EnsembleSpec.Keep.Delete,
                resource.hasFinalizer(Labels.DELETE_VOLUMES),
                !finalizerDenied && (pvcs.isEmpty() || records().anyMatch(this::isOwned)),
                deletion(),
                sets.stream().filter(VolumeOwners::deletesPvcs).toList(),
                pvcs.stream()
                        .filter(each -> owners(each).anyMatch(VolumeOwners::isWorkload))
                        .toList(),
                sets,
                staying(snapshot.pods().values().stream()),
                pvcs.stream().filter(this::hasOurId).toList());
    }

    /// Returns whether an owner of a PVC is one that the StatefulSet controller sets.
    static boolean isWorkload(OwnerReference owner) {
        return (owner.getKind().equals("StatefulSet") && owner.getApiVersion().equals("apps/v1"))
                || (owner.getKind().equals("Pod") && owner.getApiVersion().equals("v1"));
    }

    /// The `orphan` finalizer is gone within moments. After that, the objects without an owner show
    /// how the Ensemble was deleted.
    private Deletion deletion() {
        if (!resource.isMarkedForDeletion()) {
            return Deletion.NONE;
        }
        return resource.hasFinalizer(ORPHAN) || !records().allMatch(this::isOwned)
                ? Deletion.ORPHANING
                : Deletion.CASCADING;
    }

    /// Returns the objects other than PVCs that record the identity of the data.
    private Stream<HasMetadata> records() {
        return Stream.concat(snapshot.statefulSets(), Stream.ofNullable(snapshot.config()));
    }

    private boolean isOwned(HasMetadata object) {
        return owners(object).anyMatch(each -> each.getUid().equals(uid(resource)));
    }

    private boolean isOurs(HasMetadata object) {
        return isOwned(object)
                || Ownership.isOrphan(object, Labels.all(resource.getMetadata().getName()));
    }

    private boolean isLeftover(HasMetadata object) {
        return isOurs(object)
                ? object.isMarkedForDeletion()
                : Ownership.hasOwnerNamed(
                        object, resource.getKind(), resource.getMetadata().getName());
    }

    /// Returns whether an object's StatefulSet is gone, and the garbage collector has yet to
    /// notice.
    private boolean awaitsGarbageCollection(HasMetadata object) {
        return !object.isMarkedForDeletion()
                && owners(object)
                        .filter(each -> each.getKind().equals("StatefulSet"))
                        .anyMatch(owner ->
                                snapshot.statefulSets()
                                        .noneMatch(each -> owner.getUid().equals(uid(each))));
    }

    /// Only the operator writes the status, and it records no id there that it has rejected.
    private boolean hasOurId(PersistentVolumeClaim pvc) {
        return ClusterSnapshot.recordedId(resource)
                .equals(ClusterSnapshot.annotation(pvc, Labels.ENSEMBLE_ID));
    }

    private static boolean deletesPvcs(StatefulSet set) {
        var policy = set.getSpec().getPersistentVolumeClaimRetentionPolicy();
        return policy != null
                && ("Delete".equals(policy.getWhenDeleted())
                        || "Delete".equals(policy.getWhenScaled()));
    }

    private static <T extends HasMetadata> List<T> staying(Stream<T> objects) {
        return objects.filter(each -> !each.isMarkedForDeletion()).toList();
    }

    private static Stream<OwnerReference> owners(HasMetadata object) {
        return object.getMetadata().getOwnerReferences().stream();
    }

    private static String uid(HasMetadata object) {
        return object.getMetadata().getUid();
    }
}
