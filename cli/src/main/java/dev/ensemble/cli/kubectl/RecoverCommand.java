package dev.ensemble.cli.kubectl;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleBackup;
import dev.ensemble.operator.api.EnsembleRecovery;
import dev.ensemble.operator.api.EnsembleRecoverySpec;
import dev.ensemble.operator.api.EnsembleRecoveryStatus;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.server.tool.common.CommandFailure;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;

import org.jspecify.annotations.Nullable;

import java.io.PrintWriter;
import java.time.Duration;
import java.util.Comparator;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// `kubectl ensemble recover`: creates an EnsembleRecovery, shows the operator's plan, and approves
/// it.
final class RecoverCommand {
    private static final int NO_PLAN = 3;
    private static final Comparator<EnsembleRecovery> BY_AGE =
            Comparator.comparing(each ->
                    Objects.requireNonNullElse(each.getMetadata().getCreationTimestamp(), ""));

    private final KubernetesClient client;
    private final String namespace;
    private final String ensemble;
    private final PrintWriter out;

    RecoverCommand(KubernetesClient client, Ensemble ensemble, PrintWriter out) {
        this.client = client;
        this.namespace = ensemble.getMetadata().getNamespace();
        this.ensemble = ensemble.getMetadata().getName();
        this.out = out;
    }

    /// Returns the backup that the options select; null if they select none.
    ///
    /// @param backup name of an EnsembleBackup
    /// @throws CommandFailure if the options contradict each other or the EnsembleBackup does not
    ///   exist
    EnsembleSpec.@Nullable FromBackup backupSource(
            @Nullable String backup, @Nullable String file, BackupLocationOptions storage) {
        if (backup != null && file != null) {
            throw new CommandFailure("use either --from-backup or --file");
        }
        if (backup != null) {
            EnsembleBackup named =
                    client.resources(EnsembleBackup.class)
                            .inNamespace(namespace)
                            .withName(backup)
                            .get();
            if (named == null) {
                throw new CommandFailure(
                        "there is no EnsembleBackup %s in namespace %s"
                                .formatted(backup, namespace));
            }
            return storage.completedBackup(named);
        }
        if (file != null) {
            return storage.fromFile(file);
        }
        storage.rejectAll();
        return null;
    }

    /// Shows the operator's plan and changes nothing else.
    ///
    /// @param source backup to restore; null to show the latest open plan, or to plan a recovery
    ///   with the newest data that a member holds
    /// @return exit code 0, or 3 if there is no plan
    int show(EnsembleSpec.@Nullable FromBackup source, Duration patience)
            throws InterruptedException {
        EnsembleRecovery recovery =
                openRecoveries()
                        .filter(each ->
                                source == null
                                        || (each.getSpec() != null
                                                && source.equals(each.getSpec().fromBackup())))
                        .max(BY_AGE)
                        .orElseGet(() -> createRecovery(source));
        EnsembleRecoveryStatus status = awaitPlan(recovery, patience);
        if (status.members() != null) {
            status.members().forEach(out::println);
            out.println();
        }
        out.println(status.phase() + ": " + status.message());
        if (!"Planned".equals(status.phase())) {
            return "Recovering".equals(status.phase()) ? 0 : NO_PLAN;
        }
        out.println();
        out.println("To approve this plan:");
        out.println(
                "kubectl ensemble recover %s -n %s --approve %s"
                        .formatted(ensemble, namespace, status.plan()));
        return 0;
    }

    /// Returns the recoveries of this Ensemble that are not complete.
    private Stream<EnsembleRecovery> openRecoveries() {
        return client
                .resources(EnsembleRecovery.class)
                .inNamespace(namespace)
                .list()
                .getItems()
                .stream()
                .filter(each ->
                        each.getSpec() != null && ensemble.equals(each.getSpec().ensemble()))
                .filter(each ->
                        each.getStatus() == null || !"Recovered".equals(each.getStatus().phase()));
    }

    private EnsembleRecovery createRecovery(EnsembleSpec.@Nullable FromBackup source) {
        EnsembleRecovery made = new EnsembleRecovery();
        made.setMetadata(
                new ObjectMetaBuilder()
                        .withGenerateName(ensemble + "-")
                        .withNamespace(namespace)
                        .build());
        made.setSpec(new EnsembleRecoverySpec(ensemble, null, source));
        return client.resource(made).create();
    }

    private EnsembleRecoveryStatus awaitPlan(EnsembleRecovery recovery, Duration patience)
            throws InterruptedException {
        long end = System.nanoTime() + patience.toNanos();
        while (true) {
            EnsembleRecovery now =
                    client.resources(EnsembleRecovery.class)
                            .inNamespace(namespace)
                            .withName(recovery.getMetadata().getName())
                            .get();
            if (now == null) {
                throw new CommandFailure("the EnsembleRecovery was deleted");
            }
            if (now.getStatus() != null && now.getStatus().phase() != null) {
                return now.getStatus();
            }
            if (System.nanoTime() > end) {
                throw new CommandFailure(
                        "the operator created no plan within %d s; check that it is running"
                                .formatted(patience.toSeconds()));
            }
            TimeUnit.MILLISECONDS.sleep(200);
        }
    }

    /// Approves a plan. Fails if the operator has made a different plan in the meantime.
    int approve(String plan) {
        EnsembleRecovery open =
                openRecoveries()
                        .filter(each -> planOf(each) != null)
                        .max(
                                Comparator.comparing((EnsembleRecovery each) ->
                                                plan.equals(planOf(each)))
                                        .thenComparing(BY_AGE))
                        .orElseThrow(() ->
                                new CommandFailure(
                                        "there is no plan for %s; see `kubectl ensemble recover %s`"
                                                .formatted(ensemble, ensemble)));
        String planned = planOf(open);
        if (!plan.equals(planned)) {
            throw new CommandFailure(
                    "--approve: '%s' is not the current plan, which is '%s'; show it with"
                                    .formatted(plan, planned)
                            + " `kubectl ensemble recover "
                            + ensemble
                            + "`");
        }
        client.resource(open)
                .patch(
                        PatchContext.of(PatchType.JSON_MERGE),
                        "{\"spec\":{\"approvedPlan\":\"%s\"}}".formatted(plan));
        out.println(
                "Approved plan %s of EnsembleRecovery %s; the operator now carries it out"
                        .formatted(plan, open.getMetadata().getName()));
        return 0;
    }

    private static @Nullable String planOf(EnsembleRecovery recovery) {
        return recovery.getStatus() == null ? null : recovery.getStatus().plan();
    }
}
