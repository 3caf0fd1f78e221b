package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.kube.ClusterReader;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.Ownership;
import dev.ensemble.operator.kube.PodDiagnosis;
import dev.ensemble.operator.kube.RetryBackoff;
import dev.ensemble.operator.plan.Facts.Diagnosis;
import dev.ensemble.operator.plan.ObjectFacts;
import dev.ensemble.operator.plan.ObjectFacts.Change;
import dev.ensemble.operator.resources.EnsembleObjects;
import dev.ensemble.operator.resources.ExtraMetadata;
import dev.ensemble.operator.resources.RenderContext;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicy;

import org.jspecify.annotations.Nullable;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Compares the objects of an ensemble with the desired ones. One instance makes one comparison.
final class ObjectObserver {
    private final ClusterReader reader;
    private final ClusterSnapshot snapshot;
    private final Target target;
    private final RetryBackoff.Rejections rejections;
    private final Instant now;

    private final List<Change> prerequisites = new ArrayList<>();
    private final List<Change> statefulSets = new ArrayList<>();
    private final List<String> leftovers = new ArrayList<>();
    private @Nullable Diagnosis conflict;

    ObjectObserver(
            ClusterReader reader,
            ClusterSnapshot snapshot,
            Target target,
            RetryBackoff.Rejections rejections,
            Instant now) {
        this.reader = reader;
        this.snapshot = snapshot;
        this.target = target;
        this.rejections = rejections;
        this.now = now;
    }

    /// Lists every object that is not known to be current, without a request.
    ObjectFacts fromCaches() {
        findSuspects(List.of());
        return facts();
    }

    /// Lists the objects that an apply would change.
    ///
    /// @param published desired objects that the operator's CA adds to those of the spec
    ObjectFacts fromApiServer(List<HasMetadata> published) {
        findSuspects(published);
        verify(prerequisites);
        verify(statefulSets);
        deleteFinishedJobs();
        return facts();
    }

    /// Kubernetes keeps a PVC while any pod references it, even a completed one. So a restore Job
    /// is deleted once its result is recorded. An import Job is left to expire, because users read
    /// its log; it is deleted earlier only if a PVC is waiting for that.
    private void deleteFinishedJobs() {
        RenderContext context = target.context();
        if (target.isFrozen()
                || context.bootstrappedAt() == null
                || snapshot.restoreInProgress() != null
                || (context.spec().bootstrap() == null && context.data().recovery() == null)) {
            return;
        }
        boolean pvcWaits =
                snapshot.pvcs().values().stream().anyMatch(HasMetadata::isMarkedForDeletion);
        for (Job job : reader.completeRestoreJobs(context.namespace(), context.name())) {
            if (pvcWaits || job.getSpec().getTtlSecondsAfterFinished() == null) {
                prerequisites.add(new Change.Delete(job));
            }
        }
    }

    private void findSuspects(List<HasMetadata> published) {
        EnsembleObjects desired = target.objects();
        if (desired == null || target.isFrozen()) {
            return;
        }
        List<HasMetadata> wanted = new ArrayList<>(desired.prerequisites());
        wanted.addAll(published);
        // Without the permission to delete it, a disabled NetworkPolicy stays and admits
        // everything.
        if (!target.context().spec().networkPolicy().enabled()
                && (!rejections.isPolicyDeletionForbidden()
                        || reader.cached(NetworkPolicy.class).isEmpty())) {
            wanted.removeIf(NetworkPolicy.class::isInstance);
        }
        for (HasMetadata each : wanted) {
            suspect(prerequisites, each, isConfig(each) ? snapshot.config() : cached(each));
        }
        deleteUnwanted(NetworkPolicy.class, wanted);
        deleteUnwanted(Service.class, wanted);
        suspect(statefulSets, desired.voterSet(), snapshot.members());
        if (desired.observerSet() != null) {
            suspect(statefulSets, desired.observerSet(), snapshot.observers());
        }
    }

    private void suspect(
            List<Change> changes, HasMetadata desired, @Nullable HasMetadata existing) {
        if (!reader.isApplied(desired, existing)) {
            changes.add(new Change.Apply(desired, existing));
        }
    }

    private void deleteUnwanted(Class<? extends HasMetadata> type, List<HasMetadata> wanted) {
        for (HasMetadata existing : reader.cached(type)) {
            // A load balancer may take minutes to disappear, so its Service is deleted only once.
            if (!existing.isMarkedForDeletion()
                    && wanted.stream().noneMatch(each -> isSameObject(each, existing))) {
                prerequisites.add(new Change.Delete(existing));
            }
        }
    }

    /// Keeps the changes that the API server confirms, up to the first name conflict.
    private void verify(List<Change> changes) {
        List<Change> suspects = List.copyOf(changes);
        changes.clear();
        for (Change change : suspects) {
            if (conflict != null) {
                return;
            }
            if (!(change instanceof Change.Apply apply)) {
                changes.add(change);
                continue;
            }
            HasMetadata desired = apply.desired();
            // The desired content of these two was computed from the version in the snapshot.
            HasMetadata existing =
                    desired instanceof StatefulSet || isConfig(desired)
                            ? apply.existing()
                            : reader.current(desired);
            switch (reader.drift(desired, existing)) {
                case NONE -> {}
                case DIFFERS -> changes.add(new Change.Apply(desired, existing));
                case LEFTOVER ->
                        leftovers.add(desired.getKind() + " " + desired.getMetadata().getName());
                case FOREIGN -> conflict = Ownership.conflict(desired);
            }
        }
    }

    private ObjectFacts facts() {
        return new ObjectFacts(
                prerequisites,
                statefulSets,
                target.isFrozen() ? List.of() : pvcChanges(),
                leftovers,
                conflict,
                snapshot.members() != null,
                snapshot.isStatefulSetDeleting(),
                !target.context().lacksHashKey(),
                rejectedPods());
    }

    /// A PVC that was created after the formation replaces a lost one and lacks the records.
    private List<Change> pvcChanges() {
        String bootstrapped = target.context().bootstrappedAt();
        String recovery = snapshot.lastRecovery();
        List<Change> changes = new ArrayList<>();
        for (PersistentVolumeClaim pvc : snapshot.pvcs().values()) {
            Map<String, String> missing = new TreeMap<>();
            if (bootstrapped != null
                    && ClusterSnapshot.annotation(pvc, Labels.BOOTSTRAPPED) == null) {
                missing.put(Labels.BOOTSTRAPPED, bootstrapped);
            }
            if (ClusterSnapshot.annotation(pvc, Labels.USED_BY) == null) {
                missing.put(
                        Labels.USED_BY,
                        target.context().namespace() + "/" + target.context().name());
            }
            if (!Labels.keptByArgoCd(pvc)) {
                missing.putAll(Labels.KEPT_BY_ARGO_CD);
            }
            if (recovery != null
                    && !recovery.equals(ClusterSnapshot.annotation(pvc, Labels.RECOVERY))) {
                missing.put(Labels.RECOVERY, recovery);
            }
            if (!missing.isEmpty()) {
                changes.add(new Change.Annotate(pvc, missing));
            }
            ExtraMetadata.Changes inherited =
                    ExtraMetadata.of(target.context().spec()).changesFor(pvc.getMetadata());
            if (!inherited.isEmpty() && !pvc.isMarkedForDeletion()) {
                changes.add(new Change.Inherit(pvc, inherited.labels(), inherited.annotations()));
            }
        }
        return changes;
    }

    private ObjectFacts.@Nullable RejectedPods rejectedPods() {
        for (boolean observers : List.of(false, true)) {
            StatefulSet set = observers ? snapshot.observers() : snapshot.members();
            Diagnosis reason =
                    set == null || !snapshot.lacksPods(set)
                            ? null
                            : new PodDiagnosis(reader).podCreationProblem(set);
            if (reason != null) {
                return new ObjectFacts.RejectedPods(
                        observers, reason, rejections.isPodRetryDue(now));
            }
        }
        return null;
    }

    private boolean isConfig(HasMetadata object) {
        return object instanceof ConfigMap
                && object.getMetadata().getName().equals(Labels.config(target.context().name()));
    }

    private @Nullable HasMetadata cached(HasMetadata like) {
        return reader.cached(like.getClass()).stream()
                .filter(each -> isSameObject(each, like))
                .findFirst()
                .orElse(null);
    }

    private static boolean isSameObject(HasMetadata one, HasMetadata other) {
        return one.getKind().equals(other.getKind())
                && one.getMetadata().getName().equals(other.getMetadata().getName());
    }
}
