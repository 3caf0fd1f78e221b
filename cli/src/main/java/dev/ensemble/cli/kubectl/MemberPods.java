package dev.ensemble.cli.kubectl;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.server.tool.common.CommandFailure;

import io.fabric8.kubernetes.api.model.ContainerStatus;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.LocalPortForward;
import io.fabric8.kubernetes.client.dsl.ExecWatch;
import io.fabric8.kubernetes.client.dsl.PodResource;
import io.fabric8.kubernetes.client.readiness.Readiness;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayOutputStream;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/// The pods of an Ensemble as a [ConsoleTunnel] uses them. A permit is issued by a command in the
/// pod, which has that member's admin token, so the user needs `pods/exec` and `pods/portforward`.
///
/// @param write whether permits allow writes
record MemberPods(KubernetesClient client, Ensemble resource, boolean write, Use use)
        implements ConsoleTunnel.Cluster {
    /// What the permits are for.
    enum Use {
        COMMAND(null),
        /// The secret goes into a link, and so must work only once.
        LINK("--single-use"),
        REBALANCE("--rebalance");

        /// The option of `ensemble console` that asks for such a permit.
        private final @Nullable String option;

        Use(@Nullable String option) {
            this.option = option;
        }
    }

    private static final String CONTAINER = "server";
    private static final int EXEC_TIMEOUT_SECONDS = 120;

    /// Ready members come first. The others are included because no member is ready without a
    /// quorum, which is exactly when users need the console.
    @Override
    public List<ConsoleTunnel.Member> runningMembers() {
        List<Pod> pods;
        try {
            pods =
                    client.pods()
                            .inNamespace(resource.getMetadata().getNamespace())
                            .withLabels(Labels.selector(resource.getMetadata().getName()))
                            .list()
                            .getItems();
        } catch (KubernetesClientException e) {
            throw KubeOptions.failure("cannot list the pods", e);
        }
        var members = new ArrayList<ConsoleTunnel.Member>();
        Comparator<Pod> readyFirst = Comparator.comparing(pod -> !Readiness.isPodReady(pod));
        for (Pod pod : pods.stream().sorted(readyFirst).toList()) {
            ContainerStatus server = runningServer(pod);
            if (server != null && !pod.isMarkedForDeletion()) {
                members.add(
                        new ConsoleTunnel.Member(
                                pod.getMetadata().getName(),
                                pod.getMetadata().getUid(),
                                server.getRestartCount()));
            }
        }
        return members;
    }

    private static @Nullable ContainerStatus runningServer(Pod pod) {
        return pod.getStatus() == null
                ? null
                : pod.getStatus().getContainerStatuses().stream()
                        .filter(each ->
                                each.getName().equals(CONTAINER)
                                        && each.getState() != null
                                        && each.getState().getRunning() != null)
                        .findAny()
                        .orElse(null);
    }

    @Override
    public void permit(ConsoleTunnel.Member member, String secretHash) {
        try {
            permit(member, secretHash, use.option);
        } catch (CommandFailure e) {
            if (!String.valueOf(e.getMessage()).contains("Unknown option: '" + use.option)) {
                throw e;
            }
            permit(member, secretHash, null); // The member runs an earlier release.
        }
    }

    private void permit(ConsoleTunnel.Member member, String secretHash, @Nullable String option) {
        var command =
                new ArrayList<>(
                        List.of(
                                "/opt/ensemble/bin/ensemble-server",
                                "console",
                                "--config=/etc/ensemble/zoo.cfg",
                                "--sha256=" + secretHash,
                                "--minutes=" + ConsoleTunnel.PERMIT_LIFETIME.toMinutes()));
        if (write) {
            command.add("--write");
        }
        if (option != null) {
            command.add(option);
        }
        var errors = new ByteArrayOutputStream();
        String failure = "cannot get a permit from " + member.pod() + ": ";
        try (ExecWatch exec =
                pod(member)
                        .inContainer(CONTAINER)
                        // The pod need not be ready.
                        .withReadyWaitTimeout(0)
                        .writingError(errors)
                        .exec(command.toArray(String[]::new))) {
            Integer code = exec.exitCode().orTimeout(EXEC_TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
            if (code == null || code != 0) {
                String text = errors.toString(StandardCharsets.UTF_8).strip();
                throw new CommandFailure(
                        failure
                                + (text.contains("Unmatched argument")
                                        ? "it runs a release without the console"
                                        : text));
            }
        } catch (KubernetesClientException | CompletionException e) {
            throw new CommandFailure(
                    failure + cause(e) + ". This command needs the permission pods/exec");
        }
    }

    @Override
    public ConsoleTunnel.Forward forward(ConsoleTunnel.Member member, int localPort) {
        try {
            LocalPortForward forward =
                    pod(member)
                            .portForward(
                                    Labels.ADMIN_PORT,
                                    InetAddress.ofLiteral("127.0.0.1"),
                                    localPort);
            return new ConsoleTunnel.Forward(forward.getLocalPort(), forward);
        } catch (KubernetesClientException | IllegalStateException e) {
            throw new CommandFailure(
                    "cannot forward local port %d to %s: %s"
                            .formatted(localPort, member.pod(), cause(e)));
        }
    }

    private PodResource pod(ConsoleTunnel.Member member) {
        return client.pods()
                .inNamespace(resource.getMetadata().getNamespace())
                .withName(member.pod());
    }

    private static String cause(RuntimeException e) {
        Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
        return Objects.requireNonNullElse(cause.getMessage(), cause.getClass().getSimpleName());
    }
}
