package dev.ensemble.operator.resources.jobs;

import dev.ensemble.operator.api.EnsembleBackup;
import dev.ensemble.operator.api.EnsembleBackupSpec;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.resources.ContainerResources;
import dev.ensemble.operator.resources.ExtraMetadata;
import dev.ensemble.operator.resources.InvalidSpecException;
import dev.ensemble.operator.resources.OwnerReferences;
import dev.ensemble.operator.resources.PodDefaults;
import dev.ensemble.operator.resources.PodOverrides;
import dev.ensemble.operator.resources.RenderContext;
import dev.ensemble.operator.resources.StatefulSets;
import dev.ensemble.operator.resources.Volumes;

import io.fabric8.kubernetes.api.model.Affinity;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.PodSpecBuilder;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.batch.v1.JobBuilder;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// The Job that takes a backup, with the server's image and its `backup` command.
///
/// Authorization needs neither the operator's key nor a Secret: an init container creates a random
/// secret and reports its hash in the termination message. The operator then allows a member to
/// serve a backup to a client that presents this secret. The secret itself never leaves the pod.
public final class BackupJob {
    /// Label of the Job's pods; the value is the name of the `EnsembleBackup`.
    public static final String LABEL = "ensemble.dev/backup";

    /// Name of the container whose termination message is the hash of the secret.
    public static final String SECRET_CONTAINER = "secret";

    /// Name of the container whose termination message is the report on the backup.
    public static final String BACKUP_CONTAINER = "backup";

    private static final String WORK_DIRECTORY = "/work";
    static final String TERMINATION_LOG = StatefulSets.TERMINATION_LOG;
    private static final int HOURS_PER_DAY = 24;
    private static final int RETRIES = 2;
    private static final long DEADLINE_SECONDS = 3600;
    private static final String MEMBER_WAIT_SECONDS = "300";

    private BackupJob() {}

    /// Returns the name of the backup's file in the destination directory.
    public static String file(String backup) {
        return backup + ".ensemble";
    }

    /// Returns the Job, which is deleted together with its `EnsembleBackup`.
    ///
    /// @param context the ensemble to back up
    /// @throws InvalidSpecException if resources or tolerations in the spec of the ensemble are
    ///   invalid in a pod
    public static Job of(EnsembleBackup backup, EnsembleBackupSpec spec, RenderContext context)
            throws InvalidSpecException {
        String name = backup.getMetadata().getName();
        Map<String, String> labels = Labels.backups(context.name());
        labels.put("app.kubernetes.io/managed-by", Labels.MANAGER);
        labels.put(LABEL, name);
        BackupStorage storage = storage(spec);
        Container secret =
                container(
                        context,
                        SECRET_CONTAINER,
                        List.of(
                                "backup-secret",
                                WORK_DIRECTORY + "/secret",
                                "--report",
                                TERMINATION_LOG),
                        List.of(Volumes.mount("work", WORK_DIRECTORY)));
        Container command =
                container(
                        context, BACKUP_CONTAINER, arguments(name, spec, context), mounts(storage));
        PodSpecBuilder pod =
                podSpec(context)
                        .withInitContainers(secret)
                        .withContainers(command)
                        .withVolumes(Volumes.emptyDir("work", null), Volumes.emptyDir("tmp", null))
                        .addAllToVolumes(storage.volumes());
        ObjectMeta metadata =
                new ObjectMetaBuilder()
                        .withName(name)
                        .withNamespace(context.namespace())
                        .withLabels(labels)
                        .withOwnerReferences(OwnerReferences.to(backup))
                        .build();
        Job job =
                job(context, ExtraMetadata.of(context.spec()).addTo(metadata), labels, pod.build());
        Affinity affinity = job.getSpec().getTemplate().getSpec().getAffinity();
        if (affinity != null) {
            // An anti-affinity rule that keeps members apart would leave no node for the backup
            // pod.
            affinity.setPodAntiAffinity(null);
        }
        return job;
    }

    /// Returns a pod spec for the Jobs of an ensemble, without containers and volumes.
    static PodSpecBuilder podSpec(RenderContext context) {
        return new PodSpecBuilder()
                .withRestartPolicy("Never")
                .withServiceAccountName(context.name())
                .withAutomountServiceAccountToken(false)
                .withEnableServiceLinks(false)
                .withImagePullSecrets(StatefulSets.pullSecrets(context.spec().image()))
                .withSecurityContext(
                        StatefulSets.securityContext(context, PodDefaults.NEWEST_TEMPLATE));
    }

    /// Returns a Job whose pod has the user's changes and these labels.
    static Job job(
            RenderContext context, ObjectMeta metadata, Map<String, String> labels, PodSpec pod)
            throws InvalidSpecException {
        ObjectMeta podMetadata = new ObjectMetaBuilder().withLabels(labels).build();
        return new JobBuilder()
                .withMetadata(metadata)
                .withNewSpec()
                .withBackoffLimit(RETRIES)
                .withActiveDeadlineSeconds(DEADLINE_SECONDS)
                .withNewTemplate()
                .withMetadata(ExtraMetadata.ofPods(context.spec()).addTo(podMetadata))
                .withSpec(PodOverrides.ofJob(context.spec(), pod))
                .endTemplate()
                .endSpec()
                .build();
    }

    private static BackupStorage storage(EnsembleBackupSpec spec) {
        EnsembleBackupSpec.Claim pvc = spec.destination().claim();
        return BackupStorage.of(pvc == null ? null : pvc.name(), spec.destination().s3());
    }

    /// Returns the arguments of the backup command. They name all members, because the one that
    /// serves the backup is chosen only when the pod runs.
    private static List<String> arguments(
            String name, EnsembleBackupSpec spec, RenderContext context) {
        List<String> roots =
                context.servers().stream()
                        .map(each -> "http://%s:%d".formatted(each.host(), Labels.ADMIN_PORT))
                        .toList();
        List<String> arguments =
                new ArrayList<>(
                        List.of(
                                "backup",
                                storage(spec).locate(spec.destination().file(file(name))),
                                "--from",
                                String.join(",", roots),
                                "--secret-file",
                                WORK_DIRECTORY + "/secret",
                                "--patience",
                                MEMBER_WAIT_SECONDS,
                                "--scratch",
                                WORK_DIRECTORY,
                                "--report",
                                TERMINATION_LOG));
        arguments.addAll(storage(spec).options());
        EnsembleBackupSpec.Retention retention = spec.retention();
        if (retention != null && retention.count() != null) {
            arguments.addAll(List.of("--keep", retention.count().toString()));
        }
        if (retention != null && retention.days() != null) {
            arguments.addAll(
                    List.of("--keep-hours", Integer.toString(HOURS_PER_DAY * retention.days())));
        }
        return arguments;
    }

    static Container container(
            RenderContext context, String name, List<String> arguments, List<VolumeMount> mounts)
            throws InvalidSpecException {
        // The trial restore loads all data of the ensemble, so it needs as much memory as a member.
        ResourceRequirements resources =
                ContainerResources.of(context.spec(), PodDefaults.NEWEST_TEMPLATE);
        EnsembleSpec.Jvm jvm = context.spec().jvm();
        return StatefulSets.serverContainer(context)
                .withName(name)
                .withArgs(arguments)
                .withEnv(
                        StatefulSets.jvmOptions(
                                jvm,
                                ContainerResources.heapOption(
                                        jvm, resources, PodDefaults.NEWEST_TEMPLATE)))
                .withResources(resources)
                .withVolumeMounts(mounts)
                .build();
    }

    private static List<VolumeMount> mounts(BackupStorage storage) {
        List<VolumeMount> mounts =
                new ArrayList<>(
                        List.of(
                                Volumes.mount("work", WORK_DIRECTORY),
                                Volumes.mount("tmp", "/tmp")));
        mounts.addAll(storage.mounts());
        return mounts;
    }
}
