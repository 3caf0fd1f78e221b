package dev.ensemble.cli.local;

import dev.ensemble.cli.kubectl.KubeOptions;
import dev.ensemble.cli.kubectl.Launcher;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.memberclient.HttpEnsembleClient;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.text.Durations;
import dev.ensemble.server.tool.common.CommandFailure;

import io.fabric8.kubernetes.client.KubernetesClient;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;

/// `ensemble up`: reads an Ensemble and starts it, on this machine or on Kubernetes.
@Command(
        name = "up",
        description = {
            "Starts an ensemble on this machine or on Kubernetes.",
            "Its members run as processes on 127.0.0.1 until Ctrl-C or `ensemble down`. The data is"
                + " kept for the next start. With --kube they run on a Kubernetes cluster, managed"
                + " by the operator."
        },
        mixinStandardHelpOptions = true)
public final class UpCommand implements Callable<Integer> {
    @Spec private CommandSpec command = CommandSpec.create();

    @Option(
            names = {"-f", "--file"},
            paramLabel = "FILE",
            description =
                    "YAML file with the Ensemble. Default: ./ensemble.yaml if it"
                            + " exists, otherwise three members with default settings.")
    private @Nullable Path file;

    @Option(
            names = "--members",
            paramLabel = "N",
            description = "Number of members, instead of spec.replicas.")
    private @Nullable Integer members;

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description = "Directory for data and logs. Default: ./.ensemble/<name>.")
    private @Nullable Path dir;

    @Option(
            names = "--port-base",
            paramLabel = "PORT",
            description =
                    "Client port of the first member; all other ports are computed from it."
                            + " Default: 2181, or 3181 and so on if ports are in use.")
    private @Nullable Integer portBase;

    @Mixin private KubeOptions kube = new KubeOptions();

    @Option(
            names = "--helm",
            paramLabel = "COMMAND",
            defaultValue = "helm",
            description = "With --kube: command that runs Helm. Default: ${DEFAULT-VALUE}")
    private String helm = "";

    @Option(
            names = "--operator-namespace",
            paramLabel = "NAMESPACE",
            defaultValue = "ensemble-system",
            description = "With --kube: namespace of the operator. Default: ${DEFAULT-VALUE}")
    private String operatorNamespace = "";

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description = "With --kube: a value for the operator's chart, such as image.tag=1.2.0.")
    private List<String> values = List.of();

    @Option(
            names = "--load-images",
            paramLabel = "COMMAND",
            description =
                    "With --kube, in a checkout: command that loads an image archive into the"
                        + " cluster's nodes. Default: detected for kind, k3d, minikube and a k3s on"
                        + " this machine.")
    private @Nullable String loadImages;

    @Option(
            names = "--skip-operator",
            description = "With --kube: uses an operator that is already installed.")
    private boolean skipOperator;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            defaultValue = "10m",
            description = "With --kube: how long to wait for Ready. Default: ${DEFAULT-VALUE}")
    private String timeout = "";

    @Override
    public Integer call() throws InterruptedException {
        EnsembleFile ensemble = read();
        if (kube.isKubernetes()) {
            onKubernetes(ensemble);
            return 0;
        }
        onThisMachine(ensemble);
        return 0;
    }

    private void onKubernetes(EnsembleFile ensemble) throws InterruptedException {
        if (members != null || dir != null || portBase != null) {
            throw new CommandFailure(
                    "--members, --dir and --port-base are for this machine; with --kube set"
                            + " spec.replicas in the file");
        }
        Duration patience;
        try {
            patience = Durations.ofOption("--timeout", timeout, "99999h");
        } catch (IllegalArgumentException e) {
            throw new CommandFailure(FileProblem.describe(e));
        }
        Launcher launcher = Launcher.fromEnvironment();
        KubernetesStarter starter = new KubernetesStarter(kube, command.commandLine().getOut());
        try (KubernetesClient client = kube.client()) {
            if (!skipOperator) {
                provideImages(client, launcher);
                starter.install(
                        client,
                        words(helm),
                        launcher.charts().resolve("ensemble-operator"),
                        operatorNamespace,
                        values);
            }
            String name = starter.apply(client, ensemble, sourceFile());
            starter.printNextSteps(
                    client, starter.awaitReady(client, name, patience), launcher.commandName());
        }
    }

    /// Builds the images of a checkout and loads them into a local cluster, unless the chart's
    /// values select other images.
    private void provideImages(KubernetesClient client, Launcher launcher)
            throws InterruptedException {
        var images =
                new CheckoutImages(
                        launcher.path().resolveSibling("images"), command.commandLine().getOut());
        if (loadImages != null) {
            images.buildAndLoad(words(loadImages));
        } else if (images.canBeBuilt()
                && values.stream().noneMatch(value -> value.contains("image.repository="))) {
            List<String> loader = CheckoutImages.loaderOf(client);
            if (loader.isEmpty()) {
                command.commandLine()
                        .getOut()
                        .println(
                                "This is not a known kind of local cluster, so its nodes must"
                                        + " already have the images. Otherwise add --load-images"
                                        + " COMMAND, or push the images and add --set"
                                        + " image.repository=... --set serverImage.repository=...");
            } else {
                images.buildAndLoad(loader);
            }
        }
    }

    private static List<String> words(String command) {
        return List.of(command.strip().split("\\s+", -1));
    }

    private void onThisMachine(EnsembleFile ensemble) throws InterruptedException {
        Launcher launcher = Launcher.fromEnvironment();
        LocalDir directory =
                new LocalDir(dir == null ? LocalEnsembles.defaultDirectory(ensemble.name()) : dir);
        List<String> options = ensemble.spec().jvm().options();
        try (var client = new HttpEnsembleClient(Duration.ofSeconds(2))) {
            LocalStarter starter =
                    new LocalStarter(
                            directory,
                            new LocalStarter.LauncherCommand(
                                    launcher.path(),
                                    options == null ? "" : String.join(" ", options)),
                            client,
                            command.commandLine().getOut(),
                            launcher.commandName());
            LocalProcesses processes = starter.start(ensemble, portBase);
            starter.printNextSteps(processes);
            starter.watch(processes);
        }
    }

    /// Returns the file with the Ensemble; null for the built-in defaults.
    private @Nullable Path sourceFile() {
        Path here = Path.of("ensemble.yaml");
        return file != null ? file : Files.exists(here) ? here : null;
    }

    private EnsembleFile read() {
        Path source = sourceFile();
        EnsembleFile ensemble =
                source == null
                        ? new EnsembleFile("ensemble", EnsembleSpec.defaults())
                        : EnsembleFile.read(source);
        return members == null
                ? ensemble
                : new EnsembleFile(ensemble.name(), ensemble.spec().withReplicas(members))
                        .checked("--members");
    }
}
