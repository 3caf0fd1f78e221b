package dev.ensemble.cli.local;

import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.tool.common.CommandFailure;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Builds the container images of a checkout and loads them into the nodes of a local cluster, so
/// that trying the operator needs no registry.
///
/// @param directory the checkout's directory `images`
record CheckoutImages(Path directory, PrintWriter out) {
    private static final Pattern KIND_PROVIDER = Pattern.compile("kind://[^/]+/([^/]+)/.*");
    private static final Pattern K3D_NODE = Pattern.compile("k3d-(.+)-(?:server|agent)-\\d+");

    /// Returns the command that loads an archive into this cluster, or an empty list if none is
    /// known.
    static List<String> loaderOf(KubernetesClient client) {
        try {
            return loaderOf(client.nodes().list().getItems(), client.getMasterUrl().getHost());
        } catch (KubernetesClientException e) {
            // A user who may not list nodes is not on a local cluster. Helm reports other failures.
            return List.of();
        }
    }

    static List<String> loaderOf(List<Node> nodes, String apiServerHost) {
        if (nodes.isEmpty()) {
            return List.of();
        }
        Node node = nodes.getFirst();
        String provider = Objects.requireNonNullElse(node.getSpec().getProviderID(), "");
        Matcher kind = KIND_PROVIDER.matcher(provider);
        if (kind.matches()) {
            return List.of("kind", "load", "image-archive", "--name", kind.group(1));
        }
        String minikube = node.getMetadata().getLabels().get("minikube.k8s.io/name");
        if (minikube != null) {
            return List.of("minikube", "--profile", minikube, "image", "load");
        }
        Matcher k3d = K3D_NODE.matcher(node.getMetadata().getName());
        if (k3d.matches()) {
            return List.of("k3d", "image", "import", "--cluster", k3d.group(1));
        }
        boolean isOnThisMachine = nodes.size() == 1 && apiServerHost.equals("127.0.0.1");
        if (provider.startsWith("k3s://") && isOnThisMachine) {
            // Only root may use the socket of k3s's containerd.
            return "root".equals(System.getProperty("user.name"))
                    ? List.of("k3s", "ctr", "images", "import")
                    : List.of("sudo", "k3s", "ctr", "images", "import");
        }
        return List.of();
    }

    boolean canBeBuilt() {
        return Files.isExecutable(directory.resolve("build"));
    }

    /// Builds the images unless they are up to date, and passes each archive to the loader.
    void buildAndLoad(List<String> loader) throws InterruptedException {
        if (!canBeBuilt()) {
            throw new CommandFailure(
                    "--load-images needs a checkout, because it builds the images. For a release,"
                            + " load its .oci.tar files yourself");
        }
        run(List.of(directory.resolve("build").toString()));
        for (String image : List.of("ensemble-server", "ensemble-operator")) {
            var command = new ArrayList<>(loader);
            command.add(directory.resolve("target").resolve(image + ".tar").toString());
            run(command);
        }
    }

    private void run(List<String> command) throws InterruptedException {
        String line = String.join(" ", command);
        out.println("Running " + line);
        out.flush();
        try {
            int code = new ProcessBuilder(command).inheritIO().start().waitFor();
            if (code != 0) {
                throw new CommandFailure("'%s' exited with code %d".formatted(line, code));
            }
        } catch (IOException e) {
            throw new CommandFailure(
                    "cannot run '%s': %s. Add it to the PATH, or set another command with --load-images"
                            .formatted(command.getFirst(), FileProblem.describe(e)));
        }
    }
}
