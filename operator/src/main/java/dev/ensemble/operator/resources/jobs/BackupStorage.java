package dev.ensemble.operator.resources.jobs;

import dev.ensemble.operator.api.S3Bucket;
import dev.ensemble.operator.resources.Volumes;

import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeMount;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/// How a Job's pod accesses a backup PVC or a bucket. The credentials of a bucket are mounted as
/// files, so that they appear in no argument or environment variable. A bucket without a Secret is
/// accessed with the role of the pod's service account.
///
/// @param volumes the mounted PVC, or the Secret with the credentials
/// @param mounts mounts of these volumes
/// @param root prefix of a file's location
/// @param options storage options for the server's commands
record BackupStorage(
        List<Volume> volumes, List<VolumeMount> mounts, String root, List<String> options) {
    private static final String PVC = "/backup";
    private static final String CREDENTIALS = "/credentials";

    /// Returns access to the PVC or the bucket; the CRD ensures that exactly one is given.
    static BackupStorage of(@Nullable String pvc, @Nullable S3Bucket bucket) {
        return bucket == null ? of(pvc) : of(bucket);
    }

    private static BackupStorage of(@Nullable String pvc) {
        return new BackupStorage(
                List.of(Volumes.pvc("backups", pvc)),
                List.of(Volumes.mount("backups", PVC)),
                PVC,
                List.of());
    }

    static BackupStorage of(S3Bucket bucket) {
        List<String> options = new ArrayList<>(List.of("--s3-region", bucket.region()));
        if (bucket.endpoint() != null) {
            options.addAll(List.of("--s3-endpoint", bucket.endpoint()));
        }
        if (bucket.pathStyle() != null) {
            options.addAll(List.of("--s3-path-style", bucket.pathStyle().toString()));
        }
        String root = "s3://" + bucket.bucket();
        if (bucket.secretName() == null) {
            return new BackupStorage(List.of(), List.of(), root, options);
        }
        options.addAll(List.of("--s3-credentials", CREDENTIALS));
        return new BackupStorage(
                List.of(Volumes.secret("credentials", bucket.secretName())),
                List.of(Volumes.readOnlyMount("credentials", CREDENTIALS)),
                root,
                options);
    }

    /// Returns the location of a file as the server's commands take it, such as
    /// `/backup/a.ensemble` or `s3://bucket/a.ensemble`.
    String locate(String file) {
        return root + "/" + file;
    }
}
