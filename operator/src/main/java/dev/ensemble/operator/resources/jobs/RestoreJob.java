package dev.ensemble.operator.resources.jobs;

import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.resources.InvalidSpecException;
import dev.ensemble.operator.resources.MemberConfigMap;
import dev.ensemble.operator.resources.MemberVolumes;
import dev.ensemble.operator.resources.RenderContext;
import dev.ensemble.operator.resources.StatefulSets;
import dev.ensemble.operator.resources.Volumes;
import dev.ensemble.operator.resources.ZooCfg;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.PodSpecBuilder;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeBuilder;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.fabric8.kubernetes.api.model.batch.v1.Job;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// The Job that fills a member's volumes from a backup, or from a copy of another member's volumes,
/// while no member runs.
///
/// It is separate from the members' pods on purpose: a member that comes back with an empty disk
/// must copy the data from the leader and never restore the old backup again.
public final class RestoreJob {
    /// Label of the Job's pods; the value is the name of the Job.
    public static final String LABEL = "ensemble.dev/restore";

    /// Name of the container whose termination message reports why the restore failed.
    public static final String RESTORE_CONTAINER = "restore";

    private static final int HASH_LENGTH = 8;

    private RestoreJob() {}

    /// Returns the PVCs of a member, exactly as the StatefulSet would create them.
    public static List<PersistentVolumeClaim> pvcs(RenderContext context, int ordinal) {
        return StatefulSets.pvcTemplates(context).stream()
                .map(each ->
                        new PersistentVolumeClaimBuilder(each)
                                .editMetadata()
                                .withName(
                                        each.getMetadata().getName()
                                                + "-"
                                                + Labels.pod(context.name(), ordinal))
                                .withNamespace(context.namespace())
                                .addToAnnotations(Labels.KEPT_BY_ARGO_CD)
                                .endMetadata()
                                .build())
                .toList();
    }

    /// Returns the Job that restores a new ensemble's initial backup to the volumes of its first
    /// member.
    ///
    /// @throws InvalidSpecException if resources or tolerations in the spec are invalid in a pod
    public static Job of(RenderContext context, EnsembleSpec.FromBackup source)
            throws InvalidSpecException {
        return of(context, source, 0, context.name() + "-restore", List.of());
    }

    /// Returns the Job that gives the first member of a new ensemble the data of a copied volume,
    /// with a new identity.
    ///
    /// @throws InvalidSpecException if resources or tolerations in the spec are invalid in a pod
    public static Job of(RenderContext context, EnsembleSpec.FromVolume source)
            throws InvalidSpecException {
        List<Volume> copies = new ArrayList<>();
        // With two volumes, the snapshot volume is the `dataDir`, which comes first.
        if (source.snapshotsClaim() != null) {
            copies.add(readOnlyVolume("copied-snapshots", source.snapshotsClaim()));
        }
        copies.add(readOnlyVolume("copied-data", source.claim()));
        List<VolumeMount> mounts = copies.stream().map(RestoreJob::readOnlyMount).toList();
        String myid = Integer.toString(context.spec().firstMyid());
        return job(
                context,
                context.name() + "-restore",
                List.of(
                        "clone",
                        "--config",
                        "/etc/ensemble/" + MemberConfigMap.ZOO_CFG,
                        "--myid",
                        myid,
                        "--seed",
                        myid,
                        String.join(",", mounts.stream().map(VolumeMount::getMountPath).toList())),
                Stream.concat(memberMounts(context).stream(), mounts.stream()).toList(),
                Stream.concat(memberVolumes(context, 0).stream(), copies.stream()).toList());
    }

    /// The whole volume is read-only, not only its mount. Otherwise kubelet would change the files'
    /// group to that of this pod.
    static Volume readOnlyVolume(String name, String pvc) {
        return new VolumeBuilder()
                .withName(name)
                .withNewPersistentVolumeClaim()
                .withClaimName(pvc)
                .withReadOnly(true)
                .endPersistentVolumeClaim()
                .build();
    }

    static VolumeMount readOnlyMount(Volume volume) {
        return Volumes.readOnlyMount(volume.getName(), "/" + volume.getName());
    }

    /// Returns the Job that replaces the data on the volumes of an existing member with a backup.
    ///
    /// @param ordinal ordinal of the member
    /// @param recovery id of the recovery; each volume is restored once for each id
    /// @param afterEpoch the restored data gets a higher epoch than this one
    /// @throws InvalidSpecException if resources or tolerations in the spec are invalid in a pod
    public static Job inPlace(
            RenderContext context,
            EnsembleSpec.FromBackup source,
            int ordinal,
            String recovery,
            long afterEpoch)
            throws InvalidSpecException {
        return of(
                context,
                source,
                ordinal,
                inPlace(context.name(), recovery),
                List.of("--recovery", recovery, "--after-epoch", Long.toString(afterEpoch)));
    }

    /// Returns the name of the Job that replaces a member's data in a recovery.
    public static String inPlace(String ensemble, String recovery) {
        return ensemble + "-restore-" + ZooCfg.sha256(recovery).substring(0, HASH_LENGTH);
    }

    private static Job of(
            RenderContext context,
            EnsembleSpec.FromBackup source,
            int ordinal,
            String name,
            List<String> more)
            throws InvalidSpecException {
        BackupStorage storage = BackupStorage.of(source.claim(), source.s3());
        List<VolumeMount> mounts = new ArrayList<>(memberMounts(context));
        mounts.addAll(storage.mounts());
        List<Volume> volumes = new ArrayList<>(memberVolumes(context, ordinal));
        volumes.addAll(storage.volumes());
        return job(
                context, name, arguments(context, source, ordinal, storage, more), mounts, volumes);
    }

    /// Returns a Job that runs one of the server's commands before the first member starts.
    ///
    /// @param name name of the Job
    /// @param arguments the command
    static Job job(
            RenderContext context,
            String name,
            List<String> arguments,
            List<VolumeMount> mounts,
            List<Volume> volumes)
            throws InvalidSpecException {
        Map<String, String> labels = new LinkedHashMap<>();
        labels.put("app.kubernetes.io/name", "ensemble-restore");
        labels.put("app.kubernetes.io/instance", context.name());
        labels.put("app.kubernetes.io/managed-by", Labels.MANAGER);
        labels.put(LABEL, name);

        List<VolumeMount> all = new ArrayList<>(mounts);
        all.add(Volumes.mount("tmp", "/tmp"));
        PodSpecBuilder pod =
                BackupJob.podSpec(context)
                        .withContainers(
                                BackupJob.container(context, RESTORE_CONTAINER, arguments, all))
                        .withVolumes(volumes)
                        .addToVolumes(Volumes.emptyDir("tmp", null));
        return BackupJob.job(context, context.metadata(name), labels, pod.build());
    }

    /// Returns the mounts of a member's data and configuration.
    static List<VolumeMount> memberMounts(RenderContext context) {
        return Stream.concat(
                        MemberVolumes.dataMounts(context.spec()).stream(),
                        Stream.of(Volumes.mount("config", "/etc/ensemble")))
                .toList();
    }

    /// Returns the volumes for [#memberMounts].
    static List<Volume> memberVolumes(RenderContext context, int ordinal) {
        return Stream.concat(
                        context.spec().storage().volumes().keySet().stream()
                                .map(each ->
                                        new VolumeBuilder()
                                                .withName(each.template())
                                                .withNewPersistentVolumeClaim()
                                                .withClaimName(each.claim(context.name(), ordinal))
                                                .endPersistentVolumeClaim()
                                                .build()),
                        Stream.of(
                                new VolumeBuilder()
                                        .withName("config")
                                        .withNewConfigMap()
                                        .withName(Labels.config(context.name()))
                                        .endConfigMap()
                                        .build()))
                .toList();
    }

    private static List<String> arguments(
            RenderContext context,
            EnsembleSpec.FromBackup source,
            int ordinal,
            BackupStorage storage,
            List<String> more) {
        List<String> arguments =
                new ArrayList<>(
                        List.of(
                                "restore",
                                storage.locate(source.file()),
                                "--config",
                                "/etc/ensemble/" + MemberConfigMap.ZOO_CFG,
                                "--myid",
                                Integer.toString(context.spec().firstMyid() + ordinal)));
        arguments.addAll(storage.options());
        arguments.addAll(more);
        return arguments;
    }
}
