package dev.ensemble.cli.kubectl;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.tool.Kubeconfig;
import dev.ensemble.server.text.Table;
import dev.ensemble.server.tool.common.CommandFailure;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

import java.net.ConnectException;
import java.util.Objects;

/// Options that select a Kubernetes cluster and namespace, and the Ensemble summaries that several
/// commands print.
public final class KubeOptions {
    @Option(
            names = "--kube",
            description = "Uses the Kubernetes cluster of KUBECONFIG and --context.")
    private boolean kubernetes;

    @Option(
            names = "--context",
            scope = ScopeType.INHERIT,
            paramLabel = "CONTEXT",
            description = "Context of the kubeconfig. Default: the current context.")
    private @Nullable String context;

    @Option(
            names = {"-n", "--namespace"},
            scope = ScopeType.INHERIT,
            paramLabel = "NAMESPACE",
            description = "Namespace of the Ensemble. Default: the namespace of the context.")
    private @Nullable String namespace;

    public boolean isKubernetes() {
        return kubernetes;
    }

    public @Nullable String context() {
        return context;
    }

    /// Returns a client for the selected cluster.
    ///
    /// @throws CommandFailure if the kubeconfig has no such context
    public KubernetesClient client() {
        Config config = Kubeconfig.load(context);
        String name = context;
        if (name != null
                && (config.getCurrentContext() == null
                        || !name.equals(config.getCurrentContext().getName()))) {
            throw new CommandFailure(
                    "--context: '%s' is invalid; expected %s"
                            .formatted(
                                    name,
                                    config.getContexts().stream()
                                            .map(each -> each.getName())
                                            .toList()));
        }
        return new KubernetesClientBuilder().withConfig(config).build();
    }

    public String namespace(KubernetesClient client) {
        if (namespace != null) {
            return namespace;
        }
        return Objects.requireNonNullElse(client.getNamespace(), "default");
    }

    /// Returns a failure with the API server's message, or with the reason why it did not respond.
    public static CommandFailure failure(String what, KubernetesClientException e) {
        return new CommandFailure(
                e.getStatus() == null || e.getStatus().getMessage() == null
                        ? "no response from the API server: " + innermostMessage(e)
                        : what + ": " + e.getStatus().getMessage());
    }

    /// The outer exceptions only report which request failed.
    private static String innermostMessage(Throwable failure) {
        String message = String.valueOf(failure.getMessage());
        for (Throwable each = failure; each != null; each = each.getCause()) {
            if (each instanceof ConnectException) {
                return "there is no connection";
            }
            message = each.getMessage() == null ? message : each.getMessage();
        }
        return message;
    }

    /// Returns the condition of this type; null if there is none.
    static @Nullable Condition condition(Ensemble resource, String type) {
        EnsembleStatus status = resource.getStatus();
        return status == null || status.conditions() == null
                ? null
                : status.conditions().stream()
                        .filter(each -> each.getType().equals(type))
                        .findFirst()
                        .orElse(null);
    }

    /// Returns whether the Ensemble is ready, according to a status for the current generation.
    public static boolean isReady(Ensemble resource) {
        Condition ready = condition(resource, "Ready");
        return ready != null
                && "True".equals(ready.getStatus())
                && Objects.equals(
                        ready.getObservedGeneration(), resource.getMetadata().getGeneration());
    }

    /// Returns the progress of the Ensemble in one line.
    public static String progress(Ensemble resource) {
        EnsembleStatus status = resource.getStatus();
        Condition ready = condition(resource, "Ready");
        Condition valid = condition(resource, "SpecValid");
        if (status == null || ready == null) {
            return "waiting for the operator to process it";
        }
        if (valid != null && "False".equals(valid.getStatus())) {
            return "the spec is invalid: " + valid.getMessage();
        }
        if (!Objects.equals(
                ready.getObservedGeneration(), resource.getMetadata().getGeneration())) {
            return "waiting for the operator to process the change";
        }
        return "%s, %s ready: %s"
                .formatted(
                        status.phase(),
                        Objects.requireNonNullElse(status.ready(), "none"),
                        ready.getMessage());
    }

    /// Returns a table of the members as the status lists them.
    public static String table(Ensemble resource) {
        var table =
                new Table(
                        "MEMBER",
                        "POD",
                        "ROLE",
                        "READY",
                        "SYNCED",
                        "SAFE-TO-STOP",
                        "NODE",
                        "RTT-TO-LEADER");
        EnsembleStatus status = resource.getStatus();
        if (status != null && status.members() != null) {
            for (EnsembleStatus.Member each : status.members()) {
                table.add(
                        each.myid(),
                        each.name(),
                        each.role(),
                        yesOrNo(each.ready()),
                        yesOrNo(each.synced()),
                        yesOrNo(each.safeToStop()),
                        each.node(),
                        each.roundTripToLeader());
            }
        }
        return table.text();
    }

    private static String yesOrNo(@Nullable Boolean value) {
        return value == null ? "unknown" : value ? "yes" : "no";
    }
}
