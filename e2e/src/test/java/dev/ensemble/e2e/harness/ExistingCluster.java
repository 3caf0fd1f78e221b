package dev.ensemble.e2e.harness;

import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import java.util.Locale;

/// The cluster that `KUBECONFIG` names. Commands from the environment load images and start
/// programs in it.
final class ExistingCluster implements Cluster {
    private final Settings settings;
    private final Path kubeconfig;
    private final KubernetesClient client;

    ExistingCluster(Settings settings, Path kubeconfig) {
        this.settings = settings;
        this.kubeconfig = kubeconfig;
        try {
            Config config = Config.fromKubeconfig(Files.readString(kubeconfig));
            if (isElliptic(config.getClientKeyData())) {
                config.setClientKeyAlgo("EC");
            }
            this.client = new KubernetesClientBuilder().withConfig(config).build();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read KUBECONFIG=" + kubeconfig, e);
        }
    }

    /// Returns whether this is an EC key. The client library treats it as RSA if the PEM header
    /// does not name the algorithm.
    private static boolean isElliptic(@Nullable String key) {
        if (key == null) {
            return false;
        }
        String pem =
                new String(Base64.getMimeDecoder().decode(key), StandardCharsets.UTF_8)
                        .replaceAll("-----.*?-----|\\s", "");
        try {
            KeyFactory.getInstance("EC")
                    .generatePrivate(new PKCS8EncodedKeySpec(Base64.getDecoder().decode(pem)));
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    @Override
    public String name() {
        return "Kubernetes %s at %s, %d nodes"
                .formatted(
                        client.getKubernetesVersion().getGitVersion(),
                        client.getMasterUrl(),
                        client.nodes().list().getItems().size());
    }

    @Override
    public KubernetesClient client() {
        return client;
    }

    @Override
    public void loadImage(Path archive) {
        Commands.run(kubeconfig, Commands.append(settings.load(), archive.toString()));
    }

    @Override
    public String helm(String... arguments) {
        return Commands.run(kubeconfig, Commands.append(settings.helm(), arguments));
    }

    @Override
    public String runLocally(List<String> command) {
        return Commands.run(kubeconfig, command);
    }

    @Override
    public String runOnNode(String node, String... command) {
        assumeFalse(
                settings.onNode().isEmpty(), "ENSEMBLE_E2E_ON_NODE is not set: no access to nodes");
        return runLocally(
                Commands.append(
                        Commands.append(settings.onNode(), List.of(number(node))), command));
    }

    @Override
    public void controlNode(String node, NodeAction power) {
        assumeFalse(
                settings.node().isEmpty(),
                "ENSEMBLE_E2E_NODE is not set: cannot turn off a node's power or network");
        runLocally(
                Commands.append(
                        settings.node(), number(node), power.name().toLowerCase(Locale.ROOT)));
    }

    private static String number(String node) {
        return node.replaceAll("\\D", "");
    }

    @Override
    public Program start(String name, Path output, String mainClass, List<String> arguments) {
        List<String> java =
                List.of(
                        Commands.jdkProgram("java"),
                        "-Xmx256m",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        mainClass);
        return RunningProgram.start(
                name,
                output,
                kubeconfig,
                Commands.append(Commands.append(settings.exec(), java), arguments),
                () -> {});
    }

    @Override
    public void requireLocalFiles() {
        // The command that starts programs makes the files available.
    }

    @Override
    public void close() {
        client.close();
    }
}
