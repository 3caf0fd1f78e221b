package dev.ensemble.cli.kubectl;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleBackup;
import dev.ensemble.operator.api.EnsembleBackupSpec;
import dev.ensemble.operator.api.EnsembleBackupStatus;
import dev.ensemble.server.tool.common.CommandFailure;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;

import java.io.PrintWriter;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/// `kubectl ensemble backup`: creates an EnsembleBackup and waits for it to finish.
final class BackupCommand {
    /// Exit code for a backup that failed or timed out.
    private static final int NOT_COMPLETE = 3;

    private final KubernetesClient client;
    private final String namespace;
    private final String ensemble;
    private final PrintWriter out;

    BackupCommand(KubernetesClient client, Ensemble ensemble, PrintWriter out) {
        this.client = client;
        this.namespace = ensemble.getMetadata().getNamespace();
        this.ensemble = ensemble.getMetadata().getName();
        this.out = out;
    }

    int run(EnsembleBackupSpec.Destination destination, Duration patience)
            throws InterruptedException {
        EnsembleBackup backup = new EnsembleBackup();
        backup.setMetadata(
                new ObjectMetaBuilder()
                        .withGenerateName(ensemble + "-")
                        .withNamespace(namespace)
                        .build());
        backup.setSpec(new EnsembleBackupSpec(ensemble, destination, null));
        String name = client.resource(backup).create().getMetadata().getName();
        out.println("EnsembleBackup " + name);
        out.flush();
        String lastProgress = "";
        long end = System.nanoTime() + patience.toNanos();
        while (true) {
            EnsembleBackup now =
                    client.resources(EnsembleBackup.class)
                            .inNamespace(namespace)
                            .withName(name)
                            .get();
            if (now == null) {
                throw new CommandFailure("the EnsembleBackup was deleted");
            }
            EnsembleBackupStatus status = now.getStatus();
            String progress =
                    status == null || status.phase() == null
                            ? ""
                            : status.phase() + ": " + status.message();
            if (!progress.equals(lastProgress)) {
                out.println(progress);
                out.flush();
                lastProgress = progress;
            }
            if (status != null && "Complete".equals(status.phase())) {
                out.println(
                        "%s in %s: %s of %s, %d znodes"
                                .formatted(
                                        status.file(),
                                        text(destination),
                                        status.zxid(),
                                        status.time(),
                                        status.znodes()));
                return 0;
            }
            if ((status != null && "Failed".equals(status.phase())) || System.nanoTime() > end) {
                return NOT_COMPLETE;
            }
            TimeUnit.MILLISECONDS.sleep(500);
        }
    }

    private static String text(EnsembleBackupSpec.Destination destination) {
        if (destination.s3() != null) {
            return "bucket " + destination.s3().bucket();
        }
        return "PVC " + (destination.claim() == null ? "?" : destination.claim().name());
    }
}
