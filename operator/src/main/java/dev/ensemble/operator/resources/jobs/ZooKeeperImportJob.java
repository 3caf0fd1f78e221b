package dev.ensemble.operator.resources.jobs;

import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.S3Bucket;
import dev.ensemble.operator.resources.InvalidSpecException;
import dev.ensemble.operator.resources.MemberConfigMap;
import dev.ensemble.operator.resources.RenderContext;

import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.batch.v1.JobBuilder;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/// The Jobs that fill the volumes of a new ensemble's first member with the data of stopped
/// ZooKeeper servers.
///
/// The volumes of these servers are often in different zones, or on different nodes, so no pod can
/// mount them all. One Job per server reports how recent its data is, and another one imports the
/// newest. Copies in a bucket are handled the same way.
public final class ZooKeeperImportJob {
    private static final String DATA = "zookeeper";
    private static final String LOG = "zookeeper-log";

    /// Kubernetes deletes finished Jobs after this time. Their pods would otherwise keep
    /// ZooKeeper's PVCs from being deleted. Until then their logs can be read.
    private static final int SECONDS_KEPT = 86_400;

    /// Exit codes of the server's commands that a retry would not change. An unresponsive bucket
    /// causes a different one.
    private static final List<Integer> FINAL_EXIT_CODES = List.of(1, 2, 3);

    private ZooKeeperImportJob() {}

    /// The data of one server, as the server's commands access it in a pod.
    ///
    /// @param directories the argument `DIR`
    /// @param options options for a bucket
    private record Data(
            String directories,
            List<String> options,
            List<VolumeMount> mounts,
            List<Volume> volumes) {}

    /// Returns the Job whose termination message reports how recent a server's data is.
    ///
    /// @param index position of the server in `claims` or `directories` of `fromZooKeeper`
    /// @throws InvalidSpecException if resources or tolerations in the spec are invalid in a pod
    public static Job inspection(
            RenderContext context, EnsembleSpec.FromZooKeeper source, int index)
            throws InvalidSpecException {
        Data data = data(source, index);
        List<String> arguments =
                new ArrayList<>(
                        List.of(
                                "inspect",
                                "zookeeper",
                                data.directories(),
                                "--report",
                                BackupJob.TERMINATION_LOG));
        arguments.addAll(data.options());
        Job job =
                completed(
                        RestoreJob.job(
                                context,
                                context.name() + "-import-" + index,
                                arguments,
                                data.mounts(),
                                data.volumes()));
        if (source.s3() == null) {
            // The pod must run where ZooKeeper's volume is, and it binds no volume of a member.
            PodSpec pod = job.getSpec().getTemplate().getSpec();
            pod.setNodeSelector(null);
            pod.setAffinity(null);
        }
        return job;
    }

    /// Returns the Job that imports the data of one server.
    ///
    /// @param index position of the server with the newest data
    /// @param afterEpoch highest epoch that any of the servers has accepted
    /// @throws InvalidSpecException if resources or tolerations in the spec are invalid in a pod
    public static Job of(
            RenderContext context, EnsembleSpec.FromZooKeeper source, int index, long afterEpoch)
            throws InvalidSpecException {
        Data data = data(source, index);
        List<String> arguments =
                new ArrayList<>(
                        List.of(
                                "import",
                                "zookeeper",
                                data.directories(),
                                "--config",
                                "/etc/ensemble/" + MemberConfigMap.ZOO_CFG,
                                "--myid",
                                Integer.toString(context.spec().firstMyid()),
                                "--sessions",
                                source.sessions().name().toLowerCase(Locale.ROOT),
                                "--after-epoch",
                                Long.toString(afterEpoch)));
        if (source.acceptMissing()) {
            arguments.add("--accept-missing");
        }
        arguments.addAll(data.options());
        List<VolumeMount> mounts = new ArrayList<>(RestoreJob.memberMounts(context));
        mounts.addAll(data.mounts());
        List<Volume> volumes = new ArrayList<>(RestoreJob.memberVolumes(context, 0));
        volumes.addAll(data.volumes());
        return completed(
                RestoreJob.job(context, context.name() + "-import", arguments, mounts, volumes));
    }

    /// @param index position of the server; the CRD makes sure that exactly one kind is given
    private static Data data(EnsembleSpec.FromZooKeeper source, int index) {
        S3Bucket bucket = source.s3();
        if (bucket == null) {
            EnsembleSpec.ZooKeeperClaim pvc =
                    Objects.requireNonNull(source.claims(), "checked before").get(index);
            return new Data(directories(pvc), List.of(), mounts(pvc), volumes(pvc));
        }
        EnsembleSpec.ZooKeeperFolder directory =
                Objects.requireNonNull(source.folders(), "checked before").get(index);
        BackupStorage storage = BackupStorage.of(bucket);
        String data = storage.locate(bucket.file(directory.path()));
        return new Data(
                directory.logPath() == null
                        ? data
                        : data + ":" + storage.locate(bucket.file(directory.logPath())),
                storage.options(),
                storage.mounts(),
                storage.volumes());
    }

    private static Job completed(Job job) {
        return new JobBuilder(job)
                .editSpec()
                .withTtlSecondsAfterFinished(SECONDS_KEPT)
                .withNewPodFailurePolicy()
                .addNewRule()
                .withAction("FailJob")
                .withNewOnExitCodes()
                .withContainerName(RestoreJob.RESTORE_CONTAINER)
                .withOperator("In")
                .withValues(FINAL_EXIT_CODES)
                .endOnExitCodes()
                .endRule()
                .endPodFailurePolicy()
                .endSpec()
                .build();
    }

    private static boolean hasLogPvc(EnsembleSpec.ZooKeeperClaim server) {
        return server.logClaim() != null && !server.logClaim().equals(server.name());
    }

    /// Returns the argument `DIR` of the server's commands.
    private static String directories(EnsembleSpec.ZooKeeperClaim server) {
        String data = directory(DATA, server.path());
        return server.logClaim() == null && server.logPath() == null
                ? data
                : data + ":" + directory(hasLogPvc(server) ? LOG : DATA, server.logPath());
    }

    private static String directory(String volume, @Nullable String path) {
        return path == null ? "/" + volume : "/" + volume + "/" + path;
    }

    private static List<VolumeMount> mounts(EnsembleSpec.ZooKeeperClaim server) {
        return volumes(server).stream().map(RestoreJob::readOnlyMount).toList();
    }

    private static List<Volume> volumes(EnsembleSpec.ZooKeeperClaim server) {
        Volume data = RestoreJob.readOnlyVolume(DATA, server.name());
        return hasLogPvc(server)
                ? List.of(
                        data,
                        RestoreJob.readOnlyVolume(LOG, Objects.requireNonNull(server.logClaim())))
                : List.of(data);
    }
}
