package dev.ensemble.cli.local;

import dev.ensemble.cli.kubectl.KubeOptions;
import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.memberclient.HttpEnsembleClient;
import dev.ensemble.server.tool.common.CommandFailure;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;

/// `ensemble status`: shows role and state of each member.
@Command(
        name = "status",
        description = {
            "Shows the members of an Ensemble.",
            "With a zoo.cfg or an address, prints the role of that server instead, and exits with 0"
                    + " only if it serves clients."
        },
        mixinStandardHelpOptions = true)
public final class StatusCommand implements Callable<Integer> {
    @Spec private CommandSpec command = CommandSpec.create();

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description = "Directory of the ensemble. Default: the only one under ./.ensemble.")
    private @Nullable Path dir;

    @Mixin private KubeOptions kube = new KubeOptions();

    @Parameters(
            arity = "0..1",
            paramLabel = "FILE|HOST:PORT",
            description = "One server's zoo.cfg, or its plaintext client port.")
    private @Nullable String target;

    @Option(
            names = "--round-trips",
            description =
                    "With a zoo.cfg: also prints the round-trip times to the other members. The"
                            + " table of an ensemble always has them.")
    private boolean showsRoundTrips;

    @Mixin private ServerTarget server = new ServerTarget();

    @Override
    public Integer call() {
        if (target != null) {
            return showsRoundTrips
                    ? server.run("status", target, "--round-trips")
                    : server.run("status", target);
        }
        if (kube.isKubernetes()) {
            onKubernetes();
        } else {
            onThisMachine();
        }
        return 0;
    }

    private void onKubernetes() {
        PrintWriter out = command.commandLine().getOut();
        try (KubernetesClient client = kube.client()) {
            String namespace = kube.namespace(client);
            List<Ensemble> found =
                    client.resources(Ensemble.class).inNamespace(namespace).list().getItems();
            if (found.isEmpty()) {
                throw new CommandFailure("there is no Ensemble in namespace " + namespace);
            }
            for (Ensemble each : found) {
                out.println(
                        "Ensemble %s: %s"
                                .formatted(
                                        each.getMetadata().getName(), KubeOptions.progress(each)));
                out.println();
                out.print(KubeOptions.table(each));
                out.println();
            }
        } catch (KubernetesClientException e) {
            throw KubeOptions.failure("cannot read Ensembles", e);
        }
    }

    private void onThisMachine() {
        LocalDir directory = LocalEnsembles.existing(dir);
        LocalDir.Identity identity = directory.identity();
        if (identity == null) {
            throw new CommandFailure("there is no ensemble in " + directory.directory());
        }
        LocalDir.Running running = directory.running();
        PrintWriter out = command.commandLine().getOut();
        out.println("Ensemble " + identity.name() + " in " + directory.directory());
        out.println("Connect  " + identity.connect());
        out.println();
        try (var client = new HttpEnsembleClient(Duration.ofSeconds(2))) {
            out.print(
                    StatusTable.of(
                            identity,
                            client.askStatus(identity.admins()),
                            myid -> pid(running, myid)));
        }
    }

    private static long pid(LocalDir.@Nullable Running running, int myid) {
        LocalDir.ProcessId pid = running == null ? null : running.members().get(myid);
        return pid == null || pid.ifRunning().isEmpty() ? 0 : pid.pid();
    }
}
