package dev.ensemble.e2e.harness;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.fabric8.kubernetes.api.model.Pod;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/// The operator, installed with its chart. All scenarios share one installation unless one of them
/// needs other values. The first use replaces the installation of an earlier run.
///
/// Thread-safe, since scenarios may run in parallel.
public final class Operator implements AutoCloseable {
    /// Fixed, since Helm assigns the CRDs to the release that first installed them.
    private static final String RELEASE = "ensemble-e2e";

    public static final String NAMESPACE = "ensemble-e2e-system";

    /// ServiceAccount of the operator.
    public static final String ACCOUNT = RELEASE + "-ensemble-operator";

    private static final int MEGABYTES_AT_MOST = 120;

    private final Cluster cluster;
    private final Settings settings;
    private final Namespaces namespaces;
    private final List<String> images = new ArrayList<>();
    private boolean ownInstallation;

    /// Values of the current installation; null if there is none.
    private @Nullable List<String> values;

    Operator(Cluster cluster, Settings settings) {
        this.cluster = cluster;
        this.settings = settings;
        this.namespaces = new Namespaces(cluster.client());
    }

    /// Returns the namespaces of this run.
    Namespaces namespaces() {
        return namespaces;
    }

    /// Returns one line about each image.
    public synchronized List<String> images() {
        return List.copyOf(images);
    }

    /// Installs the operator with exactly these values, such as `replicas=2`, unless it already has
    /// them.
    public synchronized void install(String... wanted) {
        List<String> asked = List.of(wanted);
        if (asked.equals(values)) {
            return;
        }
        loadImages();
        if (!ownInstallation) {
            uninstall();
            ownInstallation = true;
        }
        namespaces.create(NAMESPACE);
        List<String> command =
                new ArrayList<>(
                        List.of(
                                "upgrade",
                                "--install",
                                RELEASE,
                                settings.chart().toString(),
                                "--namespace",
                                NAMESPACE,
                                "--set",
                                "image.tag=" + settings.version(),
                                "--wait",
                                Scenario.TIMEOUT_OPTION));
        for (String value : asked) {
            command.add("--set");
            command.add(value);
        }
        cluster.helm(command.toArray(String[]::new));
        values = asked;
    }

    /// Installs the operator of the previous release instead of the one under test. The next
    /// [#install] upgrades it.
    public synchronized void install(PreviousRelease previous) {
        uninstall();
        previous.images().forEach(cluster::loadImage);
        namespaces.create(NAMESPACE);
        cluster.helm(
                "upgrade",
                "--install",
                RELEASE,
                previous.chart().toString(),
                "--namespace",
                NAMESPACE,
                "--wait",
                Scenario.TIMEOUT_OPTION);
    }

    /// Uninstalls the operator and waits until its pods are gone.
    public synchronized void uninstall() {
        namespaces.awaitDeletions();
        values = null;
        cluster.helm("uninstall", RELEASE, "--namespace", NAMESPACE, "--ignore-not-found");
        Await.until("the end of the operator's pods", this::remainingPods);
    }

    public List<Pod> pods() {
        return cluster.client().pods().inNamespace(NAMESPACE).list().getItems();
    }

    /// Returns one line about each pod in the operator's namespace.
    private String remainingPods() {
        return pods().stream()
                .map(Operator::describe)
                .collect(Collectors.joining(System.lineSeparator()));
    }

    private static String describe(Pod pod) {
        return "pod %s is %s and %s"
                .formatted(
                        pod.getMetadata().getName(),
                        pod.getStatus().getPhase(),
                        pod.isMarkedForDeletion() ? "terminating" : "not deleted");
    }

    /// Marks the installation as changed by a scenario, so that the next one gets a new
    /// installation.
    public synchronized void markChanged() {
        values = null;
        ownInstallation = false;
    }

    private void loadImages() {
        if (!images.isEmpty()) {
            return;
        }
        for (String image : List.of("ensemble-server", "ensemble-operator")) {
            Path archive = settings.image(image);
            cluster.loadImage(archive);
            try {
                double megabytes = Files.size(archive) / 1e6;
                images.add("image %s: %.1f MB compressed".formatted(image, megabytes));
                assertTrue(
                        megabytes < MEGABYTES_AT_MOST,
                        () ->
                                "%s should be under %d MB, compressed"
                                        .formatted(image, MEGABYTES_AT_MOST));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    @Override
    public synchronized void close() {
        if (values != null || !ownInstallation) {
            uninstall();
            namespaces.delete(NAMESPACE);
        }
        namespaces.awaitDeletions();
    }
}
