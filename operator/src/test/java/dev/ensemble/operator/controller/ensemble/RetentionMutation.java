package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.kube.ClusterSnapshot;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;

import java.util.List;

/// Deliberate faults in how the operator reads deletions, for [SimulationTest].
enum RetentionMutation {
    /// Deletes the PVCs if `whenDeleted` was `Delete` when it was last read, as owner references
    /// do.
    DECIDES_BY_EARLIER_SPEC("safety 22: deleted in spite of Retain"),
    /// Mistakes `--cascade=orphan` for an ordinary deletion.
    IGNORES_ORPHANING("safety 22: orphan deleted"),
    /// Leaves it to the StatefulSet controller to remove the owners of PVCs.
    KEEPS_OWNERS_OF_PVCS("safety 22: the garbage collector deletes"),
    /// Lets a new Ensemble take its identity from PVCs that are being deleted.
    TRUSTS_DELETED_PVCS("it does not arrive");

    private final String violation;

    RetentionMutation(String violation) {
        this.violation = violation;
    }

    /// Returns a part of the message of the invariant that must fail.
    String violation() {
        return violation;
    }

    Ensemble ensemble(Ensemble actual) {
        if (!actual.isMarkedForDeletion()) {
            return actual;
        }
        Ensemble seen = SharedSerialization.SHARED.clone(actual);
        if (this == IGNORES_ORPHANING) {
            seen.getMetadata().getFinalizers().remove(SimulatedCluster.ORPHAN);
        } else if (this == DECIDES_BY_EARLIER_SPEC && seen.hasFinalizer(Labels.DELETE_VOLUMES)) {
            seen.setSpec(OperatorOnMockServer.spec("storage: {retention: {whenDeleted: Delete}}"));
        }
        return seen;
    }

    /// Changes the PVCs of a snapshot, which are copies.
    ClusterSnapshot snapshot(Ensemble resource, ClusterSnapshot seen) {
        for (PersistentVolumeClaim pvc : seen.pvcs().values()) {
            if (this == KEEPS_OWNERS_OF_PVCS) {
                pvc.getMetadata().setOwnerReferences(List.of());
            } else if (this == TRUSTS_DELETED_PVCS && resource.getStatus() == null) {
                pvc.getMetadata().setDeletionTimestamp(null);
            }
        }
        return seen;
    }
}
