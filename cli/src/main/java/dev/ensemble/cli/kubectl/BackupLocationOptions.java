package dev.ensemble.cli.kubectl;

import dev.ensemble.operator.api.EnsembleBackup;
import dev.ensemble.operator.api.EnsembleBackupSpec;
import dev.ensemble.operator.api.EnsembleBackupStatus;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.S3Bucket;
import dev.ensemble.server.tool.common.CommandFailure;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

/// Options for the location of backups: a PVC or a bucket.
final class BackupLocationOptions {
    private static final String REGION = "us-east-1";

    @Option(names = "--claim", paramLabel = "CLAIM", description = "A PersistentVolumeClaim.")
    private @Nullable String pvc;

    @Option(
            names = "--bucket",
            paramLabel = "BUCKET",
            description = "An existing S3 bucket, instead of --claim.")
    private @Nullable String bucket;

    @Option(
            names = "--secret",
            paramLabel = "SECRET",
            description =
                    "With --bucket: the Secret with the access key. Default: the role of the"
                            + " service account, on Amazon EKS.")
    private @Nullable String secret;

    @Option(
            names = "--endpoint",
            paramLabel = "URL",
            description = "With --bucket: URL of the store. Default: Amazon S3.")
    private @Nullable String endpoint;

    @Option(
            names = "--region",
            paramLabel = "REGION",
            description = "With --bucket: its region. Default: " + REGION)
    private @Nullable String region;

    @Option(
            names = "--path-style",
            paramLabel = "true|false",
            arity = "1",
            description =
                    "With --bucket: whether requests have the bucket in the path (true) or in the"
                            + " host name (false). Default: true with --endpoint.")
    private @Nullable Boolean pathStyle;

    /// Returns the destination of a new backup.
    ///
    /// @param path directory in the PVC
    /// @param prefix key prefix in the bucket
    /// @throws CommandFailure if the options contradict each other
    EnsembleBackupSpec.Destination destination(@Nullable String path, @Nullable String prefix) {
        if (pvc != null) {
            rejectWithout(prefix, "--prefix", "--bucket");
        }
        if (bucket != null) {
            rejectWithout(path, "--path", "--claim");
        }
        S3Bucket s3 = s3(prefix);
        return new EnsembleBackupSpec.Destination(
                pvc == null ? null : new EnsembleBackupSpec.Claim(pvc, path == null ? "" : path),
                s3);
    }

    /// Returns the backup file at the selected location.
    ///
    /// @param file path of the file, or its key in the bucket
    /// @throws CommandFailure if the options contradict each other
    EnsembleSpec.FromBackup fromFile(String file) {
        S3Bucket s3 = s3(null);
        return new EnsembleSpec.FromBackup(pvc, s3, file);
    }

    /// Returns the file of a completed EnsembleBackup.
    ///
    /// @throws CommandFailure if the EnsembleBackup is not complete, or location options are given
    ///   too
    EnsembleSpec.FromBackup completedBackup(EnsembleBackup backup) {
        rejectAll();
        EnsembleBackupStatus status = backup.getStatus();
        if (backup.getSpec() == null
                || status == null
                || status.file() == null
                || !"Complete".equals(status.phase())) {
            throw new CommandFailure(
                    "EnsembleBackup %s is %s: only a Complete one can be restored"
                            .formatted(
                                    backup.getMetadata().getName(),
                                    status == null || status.phase() == null
                                            ? "not started"
                                            : status.phase()));
        }
        EnsembleBackupSpec.Destination from = backup.getSpec().destination();
        S3Bucket s3 = from.s3();
        return new EnsembleSpec.FromBackup(
                from.claim() == null ? null : from.claim().name(),
                s3 == null
                        ? null
                        : new S3Bucket(
                                s3.bucket(),
                                null,
                                s3.endpoint(),
                                s3.region(),
                                s3.pathStyle(),
                                s3.secretName()),
                status.file());
    }

    /// Rejects all location options.
    ///
    /// @throws CommandFailure if one of them is given
    void rejectAll() {
        rejectWithout(pvc, "--claim", "--file");
        rejectWithout(bucket, "--bucket", "--file");
        rejectBucketOptions();
    }

    private @Nullable S3Bucket s3(@Nullable String prefix) {
        if ((pvc == null) == (bucket == null)) {
            throw new CommandFailure("use either --claim or --bucket");
        }
        if (bucket == null) {
            rejectBucketOptions();
            return null;
        }
        return new S3Bucket(
                bucket, prefix, endpoint, region == null ? REGION : region, pathStyle, secret);
    }

    private void rejectBucketOptions() {
        rejectWithout(secret, "--secret", "--bucket");
        rejectWithout(endpoint, "--endpoint", "--bucket");
        rejectWithout(region, "--region", "--bucket");
        rejectWithout(pathStyle, "--path-style", "--bucket");
    }

    private static void rejectWithout(@Nullable Object value, String option, String companion) {
        if (value != null) {
            throw new CommandFailure(
                    "%s '%s' has no meaning without %s".formatted(option, value, companion));
        }
    }
}
