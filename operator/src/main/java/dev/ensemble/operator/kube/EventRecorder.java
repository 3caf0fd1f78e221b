package dev.ensemble.operator.kube;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.Labels;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.EventBuilder;
import io.fabric8.kubernetes.api.model.HasMetadata;

import java.time.Clock;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Records Kubernetes events about the operator's actions and problems. A problem is recorded once,
/// and again only if its message changes. Thread-safe.
public final class EventRecorder {
    private final Clock clock;

    /// Last recorded message by the resource's uid and the reason.
    private final Map<String, String> lastMessages = new ConcurrentHashMap<>();

    public EventRecorder(Clock clock) {
        this.clock = clock;
    }

    /// All event reasons. `docs/kubernetes-reference.md` lists them.
    public enum EventReason {
        Applied("Normal", "The operator created or changed an object of the ensemble."),
        Bootstrapped("Normal", "The ensemble has formed. It never forms a second time."),
        Restored("Normal", "The first volume holds the restored backup or copied volume."),
        Imported("Normal", "The first volume holds the data of ZooKeeper."),
        ExistingVolumes("Normal", "The Ensemble continues with the data on PVCs that it found."),
        BootstrapIgnored(
                "Warning", "spec.bootstrap was not used, because the PVCs already held data."),
        MemberEvicted("Normal", "A member is restarted through the Eviction API."),
        MemberDeleted(
                "Normal",
                "The pod of a voter that is out of sync is deleted, so that it starts again."),
        OnlyMember("Warning", "The only voter is restarted; clients have to wait."),
        BudgetRefused(
                "Warning", "The disruption budget does not allow a member to be restarted now."),
        LeaderChanged("Normal", "Another member became leader."),
        HandOver("Normal", "The leader was asked to transfer leadership."),
        LeaderZoneEmpty("Warning", "No voter is known to run in the preferred zone of the leader."),
        RebalanceStarted("Normal", "A member was asked to spread the clients evenly."),
        RebalanceRefused(
                "Warning", "A member did not accept the request to start or stop a rebalancing."),
        Rebalanced("Normal", "A rebalancing has spread the clients evenly."),
        RebalanceIncomplete(
                "Warning",
                "A rebalancing did not succeed. The reason is that of the condition"
                        + " ClientsBalanced."),
        Resized("Normal", "The number of members changes; new members have no vote yet."),
        VotersChanged(
                "Normal",
                "Voters were added or removed by a committed change of the configuration."),
        ObserversChanged(
                "Normal",
                "Observers were added or removed by a committed change of the configuration."),
        ClientPortsRemoved(
                "Normal",
                "The client ports were removed from the committed configuration; members still"
                        + " listen on them."),
        ServerRefused("Warning", "The leader rejected a request of the operator."),
        VolumeGrows("Normal", "A PVC requests a larger size."),
        SetReplaced(
                "Normal",
                "The StatefulSet is replaced without restarting its pods, so that new volumes have"
                        + " the size and class of the spec."),
        VolumesReplaced(
                "Normal",
                "The PVCs of a member are deleted; it gets new ones and copies the data from the"
                        + " leader."),
        VolumeDeleted("Normal", "A PVC of a removed member or of a deleted Ensemble is deleted."),
        VolumesReleased(
                "Normal",
                "The StatefulSet no longer owns the PVCs, so Kubernetes does not delete them with"
                        + " it."),
        FinalizerDenied(
                "Warning",
                "The operator may not patch the Ensemble, so its PVCs are kept in spite of"
                        + " whenDeleted: Delete."),
        VolumeDeleting("Warning", "Somebody has deleted a PVC that a member still uses."),
        Hibernated("Normal", "All members are stopped."),
        Resumed("Normal", "The members are started again."),
        ConfigLoaded(
                "Normal", "Every member has loaded the changed configuration without a restart."),
        ConfigNotLoaded(
                "Warning",
                "A member does not load the changed configuration; the message gives the reason."),
        TlsMoved("Normal", "The members move to the next stage of enabling or disabling TLS."),
        CertificatesChanged(
                "Normal",
                "The operator issued or renewed certificates, or rotated its certificate"
                        + " authority."),
        CertificateTrouble(
                "Warning",
                "A certificate in use has expired, expires soon, or cannot be replaced."),
        MemoryLow("Warning", "The tree is near its memory limit, or has reached it."),
        SuperUserMissing(
                "Warning",
                "The superuser's Secret does not exist, or members cannot use its content."),
        BackupBegun(
                "Normal",
                "The Job of a backup was created; the event belongs to the EnsembleBackup."),
        BackupComplete("Normal", "A backup is complete, and a trial restore succeeded."),
        BackupFailed("Warning", "A backup has failed; the message gives the reason."),
        BackupOverdue("Warning", "A scheduled backup is missing."),
        ZnodeRetained(
                "Normal",
                "An EnsembleZnode was deleted and its data stays, at the path in the message."),
        MigrationPlanned(
                "Normal",
                "The mirror of an EnsembleMigration is in sync, and the plan"
                        + " can be approved; the event belongs to the"
                        + " EnsembleMigration."),
        MigrationApproved(
                "Normal",
                "The plan of an EnsembleMigration is approved; the mirror"
                        + " replaces ZooKeeper as soon as ZooKeeper has no clients."),
        MigrationComplete(
                "Normal", "An Ensemble has replaced ZooKeeper: stop the ZooKeeper servers."),
        MigrationFailed(
                "Warning", "An EnsembleMigration cannot continue; the message gives the reason."),
        SpecInvalid("Warning", "The spec is invalid; running members are not changed."),
        Hindered(
                "Warning",
                "Something is missing, such as a StorageClass, an image, a Secret, a node or a"
                        + " permission."),
        Ready("Normal", "All members are ready, in sync and up to date.");

        private final String type;
        private final String meaning;

        EventReason(String type, String meaning) {
            this.type = type;
            this.meaning = meaning;
        }

        public String type() {
            return type;
        }

        public String meaning() {
            return meaning;
        }
    }

    /// Records an event about an Ensemble.
    public void record(ClusterWriter cluster, Ensemble resource, EventReason kind, String message) {
        cluster.writeEvent(event(resource, kind.name(), kind.type, message));
    }

    /// Builds an event about any object, without writing it.
    public Event event(HasMetadata resource, EventReason kind, String message) {
        return event(resource, kind.name(), kind.type, message);
    }

    /// Records a problem if its message differs from the last one.
    ///
    /// @param reason reason of the event, which may be more specific than `what`
    public void recordIfChanged(
            ClusterWriter cluster,
            Ensemble resource,
            EventReason kind,
            String reason,
            String message) {
        String key = resource.getMetadata().getUid() + "/" + kind;
        if (!message.equals(lastMessages.put(key, message))) {
            cluster.writeEvent(event(resource, reason, kind.type, message));
        }
    }

    /// Forgets a resolved problem, so that it is recorded again if it returns.
    public void clear(Ensemble resource, EventReason kind) {
        lastMessages.remove(resource.getMetadata().getUid() + "/" + kind);
    }

    /// Forgets a deleted Ensemble.
    public void forget(Ensemble resource) {
        lastMessages
                .keySet()
                .removeIf(each -> each.startsWith(resource.getMetadata().getUid() + "/"));
    }

    private Event event(HasMetadata resource, String reason, String type, String message) {
        Instant now = clock.instant().truncatedTo(ChronoUnit.SECONDS);
        String id =
                Integer.toHexString((reason + message).hashCode())
                        + "."
                        + Long.toHexString(clock.instant().toEpochMilli());
        return new EventBuilder()
                .withNewMetadata()
                .withName(resource.getMetadata().getName() + "." + id)
                .withNamespace(resource.getMetadata().getNamespace())
                .endMetadata()
                .withNewInvolvedObject()
                .withApiVersion(resource.getApiVersion())
                .withKind(resource.getKind())
                .withName(resource.getMetadata().getName())
                .withNamespace(resource.getMetadata().getNamespace())
                .withUid(resource.getMetadata().getUid())
                .endInvolvedObject()
                .withReason(reason)
                .withMessage(message)
                .withType(type)
                .withNewSource()
                .withComponent(Labels.MANAGER)
                .endSource()
                .withReportingComponent(Labels.MANAGER)
                .withFirstTimestamp(now.toString())
                .withLastTimestamp(now.toString())
                .withCount(1)
                .build();
    }
}
