package dev.ensemble.operator.controller.recovery;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleBackup;
import dev.ensemble.operator.api.EnsembleBackupSpec;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.controller.Environment;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.JobPods;
import dev.ensemble.operator.kube.VolumeTopology;
import dev.ensemble.operator.memberclient.EnsembleClient;
import dev.ensemble.operator.memberclient.MemberStatus;
import dev.ensemble.operator.plan.JobState;
import dev.ensemble.operator.plan.RecoveryFacts;
import dev.ensemble.operator.plan.RecoveryPlan;
import dev.ensemble.operator.plan.RecoveryPlan.Disk;
import dev.ensemble.operator.plan.RecoveryPlan.MemberData;
import dev.ensemble.operator.plan.RecoveryProgress;
import dev.ensemble.operator.resources.RenderContext;
import dev.ensemble.operator.resources.jobs.RestoreJob;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;

import org.jspecify.annotations.Nullable;

import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;

/// Reads the facts that determine a recovery. It changes nothing.
record RecoveryObserver(Environment environment, EnsembleClient client) {
    static RecoveryFacts facts(Ensemble ensemble, ClusterSnapshot snapshot) {
        return new RecoveryFacts(
                ensemble,
                snapshot.ensembleIds(ensemble),
                snapshot.bootstrappedAt(ensemble) != null,
                snapshot.lastRecovery(),
                snapshot.restoreInProgress(),
                ClusterSnapshot.annotation(snapshot.members(), Labels.RECOVERY),
                snapshot.pvcs().values().stream().map(RecoveryObserver::pvc).toList(),
                snapshot.pods().keySet(),
                snapshot.isScaledToZero());
    }

    private static RecoveryFacts.Pvc pvc(PersistentVolumeClaim pvc) {
        return new RecoveryFacts.Pvc(
                pvc.getMetadata().getName(),
                pvc.isMarkedForDeletion(),
                ClusterSnapshot.annotation(pvc, Labels.RECOVERY),
                ClusterSnapshot.annotation(pvc, Labels.RESTORING));
    }

    /// Queries all voters that should exist about their data.
    List<MemberData> members(Ensemble ensemble, ClusterSnapshot snapshot) {
        String name = ensemble.getMetadata().getName();
        int first = ensemble.specOrDefaults().firstMyid();
        int end = first + snapshot.recordedSize(name, ensemble.specOrDefaults().replicas());
        Map<Integer, URI> roots = environment.voterRoots(ensemble, snapshot.pods().values());
        roots.keySet().removeIf(myid -> myid >= end);
        Map<Integer, MemberStatus> known = client.knownStatus(roots);
        return IntStream.range(first, end)
                .mapToObj(myid -> member(myid, Labels.pod(name, myid - first), known.get(myid)))
                .toList();
    }

    private static MemberData member(int myid, String name, @Nullable MemberStatus status) {
        if (status == null || status.identity() == null || status.zxid() == null) {
            return new MemberData(myid, name, Disk.UNKNOWN, false, 0, 0, 0, null, false);
        }
        MemberStatus.Quorum quorum = status.quorum();
        return new MemberData(
                myid,
                name,
                disk(myid, status.identity(), status.configuredVoters()),
                status.leads() && quorum != null && quorum.synced() >= quorum.needed(),
                status.configuredVoters().size(),
                status.epoch(),
                Long.parseUnsignedLong(status.zxid().logged().substring(2), 16),
                status.identity().incarnation(),
                status.lastingDamage() != null);
    }

    private static Disk disk(
            int myid, MemberStatus.Identity identity, List<MemberStatus.Member> voters) {
        for (MemberStatus.Member each : voters) {
            if (each.myid() == myid && "member".equals(identity.state())) {
                return Objects.equals(each.incarnation(), identity.incarnation())
                        ? Disk.VOTING
                        : Disk.WITHOUT_VOTE;
            }
        }
        return Disk.BLANK;
    }

    /// Describes the backup, and chooses the volume for it among the members that remain after
    /// scaling. Returns null without a backup.
    RecoveryPlan.@Nullable Restore restore(
            EnsembleSpec.@Nullable FromBackup source, Ensemble ensemble, ClusterSnapshot snapshot) {
        if (source == null) {
            return null;
        }
        String namespace = ensemble.getMetadata().getNamespace();
        String name = ensemble.getMetadata().getName();
        int replicas = ensemble.specOrDefaults().replicas();
        int size = Math.min(replicas, snapshot.recordedSize(name, replicas));
        VolumeTopology.VolumeChoice volume =
                source.claim() == null
                        ? new VolumeTopology.VolumeChoice(0, null)
                        : new VolumeTopology(environment.reader(), namespace)
                                .choose(snapshot, name, size, source.claim());
        String contents =
                environment.reader().list(EnsembleBackup.class, namespace, Map.of()).stream()
                        .filter(each -> isBackupFrom(each, source))
                        .map(EnsembleBackup::getStatus)
                        .map(each ->
                                "which holds ensemble %s up to %s, as of %s"
                                        .formatted(each.ensembleId(), each.zxid(), each.time()))
                        .findFirst()
                        .orElse(null);
        return new RecoveryPlan.Restore(
                new RecoveryPlan.BackupSource(source.text(), contents),
                volume.ordinal(),
                volume.problem());
    }

    private static boolean isBackupFrom(EnsembleBackup backup, EnsembleSpec.FromBackup source) {
        if (backup.getStatus() == null
                || backup.getSpec() == null
                || !source.file().equals(backup.getStatus().file())) {
            return false;
        }
        EnsembleBackupSpec.Destination destination = backup.getSpec().destination();
        return source.s3() != null
                ? destination.s3() != null
                        && source.s3().bucket().equals(destination.s3().bucket())
                        && Objects.equals(source.s3().endpoint(), destination.s3().endpoint())
                : destination.claim() != null && destination.claim().name().equals(source.claim());
    }

    /// Returns why no node accepts the pod of the restore Job; null if that is not its problem.
    @Nullable String explainUnschedulable(
            RecoveryProgress.Step.RunJob step, JobState job, RenderContext context) {
        String pvc = step.source().claim();
        if (pvc == null || job.phase() == JobState.Phase.COMPLETE) {
            return null;
        }
        Pod pod =
                JobPods.newestPod(
                        environment.reader(), context.namespace(), RestoreJob.LABEL, job.name());
        if (pod == null || !JobPods.isUnschedulable(pod)) {
            return null;
        }
        List<String> memberPvcs =
                context.spec().storage().volumes().keySet().stream()
                        .map(each -> each.claim(context.name(), step.ordinal()))
                        .toList();
        return new VolumeTopology(environment.reader(), context.namespace())
                .explainUnschedulable(pvc, memberPvcs);
    }
}
