package dev.ensemble.operator.kube;

import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.plan.ConditionReason;
import dev.ensemble.operator.plan.Facts.Diagnosis;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.OwnerReference;

import java.util.List;
import java.util.Map;
import java.util.Objects;

/// Decides which existing objects the operator may change.

public final class Ownership {
    private static final String MANAGED_BY = "app.kubernetes.io/managed-by";

    /// The labels that tie an object to one resource. Other labels may come from the spec.
    private static final List<String> IDENTITY =
            List.of("app.kubernetes.io/name", "app.kubernetes.io/instance");

    private Ownership() {}

    /// Returns whether an object has the desired one's owner, or may be adopted by it. An orphan is
    /// adopted if it has the labels that an operator gave it for a resource of this name, as after
    /// `kubectl delete --cascade=orphan` or a restore by Velero.
    public static boolean isOurs(HasMetadata existing, HasMetadata desired) {
        return hasOwner(existing, desired) || isOrphan(existing, labels(desired));
    }

    /// Returns whether an object has no owner, and was created for the resource with these labels.
    static boolean isOrphan(HasMetadata existing, Map<String, String> desired) {
        Map<String, String> labels = labels(existing);
        return existing.getMetadata().getOwnerReferences().isEmpty()
                && Labels.MANAGER.equals(labels.get(MANAGED_BY))
                && IDENTITY.stream()
                        .allMatch(key -> Objects.equals(labels.get(key), desired.get(key)));
    }

    /// Returns whether an object already names the desired one's owner.
    public static boolean hasOwner(HasMetadata existing, HasMetadata desired) {
        String uid = owner(desired).getUid();
        return existing.getMetadata().getOwnerReferences().stream()
                .anyMatch(each -> uid.equals(each.getUid()));
    }

    /// Returns whether an object's owner is a deleted resource with the same kind and name.
    static boolean isLeftover(HasMetadata existing, HasMetadata desired) {
        OwnerReference owner = owner(desired);
        return hasOwnerNamed(existing, owner.getKind(), owner.getName());
    }

    static boolean hasOwnerNamed(HasMetadata object, String kind, String name) {
        return object.getMetadata().getOwnerReferences().stream()
                .anyMatch(each -> each.getKind().equals(kind) && each.getName().equals(name));
    }

    /// Returns the problem that an object of another owner has a name that the Ensemble needs.
    public static Diagnosis conflict(HasMetadata object) {
        return new Diagnosis(
                ConditionReason.NameConflict,
                "%s %s exists and does not belong to this Ensemble, which needs one of that name:"
                                .formatted(object.getKind(), object.getMetadata().getName())
                        + " rename either");
    }

    static OwnerReference owner(HasMetadata desired) {
        return desired.getMetadata().getOwnerReferences().getFirst();
    }

    private static Map<String, String> labels(HasMetadata object) {
        return Objects.requireNonNullElse(object.getMetadata().getLabels(), Map.of());
    }
}
