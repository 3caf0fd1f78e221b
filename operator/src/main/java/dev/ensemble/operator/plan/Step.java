package dev.ensemble.operator.plan;

import dev.ensemble.operator.api.TlsStage;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// The next thing that the operator does for an ensemble: one step, or nothing.
public sealed interface Step {
    /// Everything is as the spec asks.
    record Nothing() implements Step {}

    /// The next step has to wait for a condition.
    ///
    /// @param waitingFor human-readable conditions that must become true, the most important one
    ///   first
    /// @param planned whether the spec asks for this wait: for a maintenance window or a user's
    ///   approval. It may last for days and needs no alert
    record Wait(List<String> waitingFor, boolean planned) implements Step {
        public Wait(List<String> waitingFor) {
            this(waitingFor, false);
        }

        Wait(String waitingFor) {
            this(List.of(waitingFor));
        }

        /// Returns a wait that the spec asks for.
        public static Wait planned(String waitingFor) {
            return new Wait(List.of(waitingFor), true);
        }
    }

    /// A step that changes the cluster or a member.
    sealed interface Action extends Step {}

    /// Write the Secrets of the operator's CA: issue, renew or rotate certificates.
    record UpdateCertificates() implements Action {}

    /// Create or update cert-manager's `Certificate` of this name.
    record RequestCertificate(String name) implements Action {}

    /// Bring objects to their desired state, in this order. This restarts no member.
    record ApplyObjects(List<ObjectFacts.Change> changes) implements Action {}

    /// Make the StatefulSet controller retry the pods that Kubernetes rejected.
    ///
    /// @param observers whether this is the observers' StatefulSet and not the voters'
    record RetryPods(boolean observers, String reason) implements Action {}

    /// Create the first member's PVCs and the Job that restores a backup to them.
    record RestoreBackup() implements Action {}

    /// Create the Jobs that report how recent the data of ZooKeeper servers is.
    ///
    /// @param servers positions of the servers in `spec.bootstrap.fromZooKeeper`
    record InspectZooKeeper(List<Integer> servers) implements Action {}

    /// Create the first member's PVCs and the Job that imports the data of one ZooKeeper server.
    ///
    /// @param server position of the server with the newest data
    /// @param afterEpoch highest epoch that any of the servers has accepted
    record ImportZooKeeper(int server, long afterEpoch) implements Action {}

    /// Delete Jobs whose results are outdated.
    record DeleteJobs(List<String> jobs) implements Action {}

    /// Record on the first member's PVCs that they hold the data of a formed ensemble.
    record MarkRestored() implements Action {}

    /// Configure the members for the next stage on the way to TLS or back.
    record AdvanceTls(TlsStage stage) implements Action {}

    /// Record that the ensemble has formed, so that it never forms a second time.
    record MarkBootstrapped() implements Action {}

    /// Restart a member.
    ///
    /// @param uid uid of the pod that the decision is about; a newer pod of that name is left alone
    /// @param method whether the disruption budget is respected
    /// @param reason human-readable text
    record Restart(int myid, String pod, String uid, RestartMethod method, String reason)
            implements Action {}

    /// Change the number of pods in the voters' StatefulSet. New members do not vote yet, and the
    /// removed ones no longer vote.
    record ScaleVoterPods(int from, int to) implements Action {}

    /// Change the voters in one transaction of the ensemble.
    ///
    /// @param leader myid of the leader, which receives the request
    /// @param version version of the configuration that the decision is based on; the leader
    ///   rejects the change on a mismatch
    /// @param add myids
    /// @param remove myids
    record ChangeVoters(int leader, String version, List<Integer> add, List<Integer> remove)
            implements Action {
        public ChangeVoters {
            add = List.copyOf(add);
            remove = List.copyOf(remove);
        }
    }

    /// Change the number of pods in the observers' StatefulSet. New observers are not in the
    /// configuration yet, and the removed ones are no longer in it.
    record ScaleObserverPods(int from, int to) implements Action {}

    /// Change the observers in the configuration in one transaction of the ensemble.
    ///
    /// @param leader myid of the leader, which receives the request
    /// @param version version of the configuration that the decision is based on; the leader
    ///   rejects the change on a mismatch
    /// @param add myids
    /// @param remove myids
    record ChangeObservers(int leader, String version, List<Integer> add, List<Integer> remove)
            implements Action {
        public ChangeObservers {
            add = List.copyOf(add);
            remove = List.copyOf(remove);
        }
    }

    /// Remove the client port from the `server.N` lines of members in one transaction of the
    /// ensemble. The members still listen on the client port of their configuration file.
    ///
    /// @param leader myid of the leader, which receives the request
    /// @param version version of the configuration that the decision is based on; the leader
    ///   rejects the change on a mismatch
    /// @param myids the members
    record RemoveClientPorts(int leader, String version, List<Integer> myids) implements Action {
        public RemoveClientPorts {
            myids = List.copyOf(myids);
        }
    }

    /// Transfer leadership.
    ///
    /// @param from myid of the leader
    /// @param to myid of its successor
    /// @param reason human-readable text
    record TransferLeadership(int from, int to, String reason) implements Action {}

    /// Ask a member to spread the clients evenly, in the background.
    record StartRebalance(int myid, String id) implements Action {}

    /// Stop the rebalancing that a member coordinates.
    record StopRebalance(int myid, String id) implements Action {}

    /// Expand a volume.
    record GrowVolume(String pvc, long bytes) implements Action {}

    /// Delete a StatefulSet without its pods and recreate it, because size and class in its volume
    /// templates are immutable.
    ///
    /// @param observers whether this is the observers' StatefulSet and not the voters'
    record ReplaceStatefulSet(boolean observers) implements Action {}

    /// Delete the volume of a removed member.
    ///
    /// @param uid uid of the PVC that the decision is about; a newer PVC of that name is left alone
    record DeleteVolume(String pvc, String uid) implements Action {}

    /// Give a member new, empty volumes: remove its pod and delete its PVCs.
    ///
    /// @param uid uid of the pod that the decision is about; null if no pod has to be removed
    /// @param reason human-readable text
    record ReplaceVolumes(
            int myid,
            String pod,
            @Nullable String uid,
            RestartMethod method,
            List<DeleteVolume> pvcs,
            String reason)
            implements Action {
        public ReplaceVolumes {
            pvcs = List.copyOf(pvcs);
        }
    }

    /// A step of [RetentionPlan]. Its objects are changed only if they still have the version that
    /// was read.
    sealed interface Retention extends Action {}

    /// Set the retention policy of StatefulSets to `Retain`, then remove StatefulSets and pods from
    /// the owners of PVCs.
    record ReleaseVolumes(List<StatefulSet> sets, List<PersistentVolumeClaim> pvcs)
            implements Retention {}

    /// Add or remove the finalizer that keeps a deleted Ensemble until its PVCs are deleted.
    record SetFinalizer(boolean present) implements Retention {}

    /// Delete the StatefulSets of a deleted Ensemble.
    record DeleteStatefulSets(List<StatefulSet> sets) implements Retention {}

    /// Delete the PVCs of a deleted Ensemble, and the pods that would keep them in use.
    record DeleteAllVolumes(List<Pod> pods, List<PersistentVolumeClaim> pvcs)
            implements Retention {}

    /// How a pod is removed, so that the StatefulSet creates it again.
    enum RestartMethod {
        /// Through the Eviction API, which respects the disruption budget, so the operator and
        /// `kubectl drain` never stop two members at once.
        EVICT,
        /// By deleting it. Only for members that are out of sync or not running, whose loss does
        /// not affect the quorum.
        DELETE
    }
}
