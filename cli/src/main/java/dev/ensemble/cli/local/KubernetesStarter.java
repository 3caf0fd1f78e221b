package dev.ensemble.cli.local;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.ensemble.cli.kubectl.KubeOptions;
import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.tool.common.CommandFailure;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// `ensemble up --kube`: installs the operator with Helm, applies an Ensemble, and waits until it
/// is ready.
final class KubernetesStarter {
    /// The README uses the same release name, so either method upgrades the other's installation.
    private static final String RELEASE = "ensemble-operator";

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    private static final Duration REPEAT_INTERVAL = Duration.ofSeconds(30);

    private final KubeOptions kube;
    private final PrintWriter out;

    KubernetesStarter(KubeOptions kube, PrintWriter out) {
        this.kube = kube;
        this.out = out;
    }

    /// Installs or upgrades the operator.
    ///
    /// @param helm command line of Helm
    /// @param values values for the chart, each as KEY=VALUE
    void install(
            KubernetesClient client,
            List<String> helm,
            Path chart,
            String namespace,
            List<String> values)
            throws InterruptedException {
        if (!Files.exists(chart.resolve("Chart.yaml"))) {
            throw new CommandFailure("there is no chart in " + chart);
        }
        CrdAdoption.adopt(client, RELEASE, namespace);
        List<String> command = new ArrayList<>(helm);
        command.addAll(
                List.of(
                        "upgrade",
                        "--install",
                        RELEASE,
                        chart.toString(),
                        "--namespace",
                        namespace,
                        "--create-namespace",
                        "--wait",
                        "--timeout",
                        "180s"));
        if (kube.context() != null) {
            command.addAll(List.of("--kube-context", kube.context()));
        }
        for (String value : values) {
            command.addAll(List.of("--set", value));
        }
        print("Installing the operator into namespace " + namespace + " ...");
        try {
            Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
            process.getOutputStream().close();
            String printed;
            try (InputStream from = process.getInputStream()) {
                printed = new String(from.readAllBytes(), UTF_8);
            }
            if (process.waitFor() != 0) {
                throw new CommandFailure(
                        "Helm could not install the operator:\n"
                                + printed.strip()
                                + "\n"
                                + "To use an operator that is already installed, add"
                                + " --skip-operator.");
            }
        } catch (IOException e) {
            throw new CommandFailure(
                    "cannot run '%s': %s. Helm (https://helm.sh) installs the operator: add it to the"
                                    .formatted(helm.getFirst(), FileProblem.describe(e))
                            + " PATH, set its command with --helm, or install the chart yourself"
                            + " and add --skip-operator");
        }
    }

    /// Applies the Ensemble. All fields of a file are sent, so that the API server validates them.
    ///
    /// @return the name of the Ensemble
    String apply(KubernetesClient client, EnsembleFile checked, @Nullable Path file) {
        GenericKubernetesResource resource;
        if (file == null) {
            resource = new GenericKubernetesResource();
            resource.setApiVersion(HasMetadata.getApiVersion(Ensemble.class));
            resource.setKind("Ensemble");
            resource.setMetadata(new ObjectMetaBuilder().withName(checked.name()).build());
            resource.setAdditionalProperty("spec", Map.of());
        } else {
            resource =
                    client.getKubernetesSerialization()
                            .unmarshal(EnsembleFile.text(file), GenericKubernetesResource.class);
        }
        String namespace = kube.namespace(client);
        resource.getMetadata().setNamespace(namespace);
        try {
            client.resource(resource)
                    .inNamespace(namespace)
                    .fieldManager("ensemble-up")
                    .forceConflicts()
                    .serverSideApply();
        } catch (KubernetesClientException e) {
            throw KubeOptions.failure("the API server rejected " + (file == null ? "it" : file), e);
        }
        print("Applied Ensemble %s to namespace %s".formatted(checked.name(), namespace));
        return checked.name();
    }

    /// Waits until the Ensemble is ready and prints the progress.
    ///
    /// @throws CommandFailure on timeout; the message names what the Ensemble is waiting for
    Ensemble awaitReady(KubernetesClient client, String name, Duration timeout)
            throws InterruptedException {
        String namespace = kube.namespace(client);
        long deadline = System.nanoTime() + timeout.toNanos();
        String last = "";
        long lastPrintNanos = 0;
        while (true) {
            Ensemble resource;
            try {
                resource =
                        client.resources(Ensemble.class)
                                .inNamespace(namespace)
                                .withName(name)
                                .get();
            } catch (KubernetesClientException e) {
                throw KubeOptions.failure("cannot read Ensemble " + name, e);
            }
            if (resource == null) {
                throw new CommandFailure("Ensemble " + name + " was deleted");
            }
            if (KubeOptions.isReady(resource)) {
                return resource;
            }
            String progress = KubeOptions.progress(resource);
            long now = System.nanoTime();
            if (!progress.equals(last) || now - lastPrintNanos > REPEAT_INTERVAL.toNanos()) {
                print("  " + progress);
                last = progress;
                lastPrintNanos = now;
            }
            if (now > deadline) {
                throw new CommandFailure(
                        "not ready after %d s: %s%nFor details: kubectl describe ens %s -n %s"
                                .formatted(timeout.toSeconds(), progress, name, namespace));
            }
            TimeUnit.NANOSECONDS.sleep(POLL_INTERVAL.toNanos());
        }
    }

    /// Prints how to connect.
    void printNextSteps(KubernetesClient client, Ensemble resource, String launcher) {
        String name = resource.getMetadata().getName();
        String namespace = kube.namespace(client);
        EnsembleStatus status = resource.getStatus();
        out.println();
        out.print(KubeOptions.table(resource));
        out.println();
        if (status != null && status.endpoints() != null) {
            print("In the cluster, connect a ZooKeeper client to " + status.endpoints().client());
        }
        print("From this machine:");
        print(
                "  kubectl port-forward -n %s svc/%s %d"
                        .formatted(namespace, Labels.client(name), Labels.CLIENT_PORT));
        print("  %s cli -server 127.0.0.1:%d ls /".formatted(launcher, Labels.CLIENT_PORT));
        print("Show its state:");
        print("  kubectl get ens -n %s -w".formatted(namespace));
        print("  %s kubectl -n %s console %s".formatted(launcher, namespace, name));
        print("  %s status --kube -n %s".formatted(launcher, namespace));
    }

    private void print(String line) {
        out.println(line);
        out.flush();
    }
}
