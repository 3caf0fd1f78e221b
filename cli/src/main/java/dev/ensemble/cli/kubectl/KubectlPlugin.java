package dev.ensemble.cli.kubectl;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;

import dev.ensemble.cli.kubectl.TunnelledCommand.WithoutConnectionOptions;
import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleBackupSpec;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.TlsStage;
import dev.ensemble.operator.memberclient.Audience;
import dev.ensemble.operator.memberclient.EnsembleClient.RequestOutcome;
import dev.ensemble.operator.memberclient.HttpEnsembleClient;
import dev.ensemble.operator.memberclient.RequestSigner;
import dev.ensemble.operator.tool.OperatorKey;
import dev.ensemble.server.tool.RebalanceCommand;
import dev.ensemble.server.tool.common.AdminCommand;
import dev.ensemble.server.tool.common.CommandFailure;
import dev.ensemble.server.tool.diagnosis.DiffCommand;
import dev.ensemble.server.tool.diagnosis.DuCommand;
import dev.ensemble.server.tool.diagnosis.HistoryCommand;
import dev.ensemble.server.tool.diagnosis.LocksCommand;
import dev.ensemble.server.tool.diagnosis.TopCommand;
import dev.ensemble.server.tool.diagnosis.UndoCommand;
import dev.ensemble.server.tool.diagnosis.WhyCommand;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.LocalPortForward;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;

/// The kubectl plugin, `kubectl ensemble`: shows Ensembles and acts on them. It prints what the
/// operator wrote into the status and adds no analysis of its own.
@Command(
        name = "kubectl",
        description = "The kubectl plugin: shows and manages Ensembles on Kubernetes.",
        mixinStandardHelpOptions = true)
public final class KubectlPlugin implements Runnable {
    private static final ObjectMapper JSON =
            new ObjectMapper().enable(SerializationFeature.INDENT_OUTPUT);

    private static final String NAME = "Name of the Ensemble.";
    private static final String OPTIONAL_NAME = NAME + " Default: the only one in the namespace.";
    private static final String OPERATOR_NAMESPACE =
            "Namespace of the operator. Default: ${DEFAULT-VALUE}";
    private static final String NEEDS_TUNNEL =
            "%nNeeds the permissions pods/exec and pods/portforward.";

    @Spec private CommandSpec spec = CommandSpec.create();

    @Mixin private KubeOptions kube = new KubeOptions();

    private final Function<KubeOptions, KubernetesClient> clientFactory;

    KubectlPlugin() {
        this(KubeOptions::client);
    }

    /// @param clientFactory creates a client for the selected cluster
    KubectlPlugin(Function<KubeOptions, KubernetesClient> clientFactory) {
        this.clientFactory = clientFactory;
    }

    @Override
    public void run() {
        throw new ParameterException(
                spec.commandLine(),
                "Missing command: status, why, top, locks, du, history, diff, undo, logs, report,"
                        + " console, cli, restart, rebalance, transfer-leader, backup or recover");
    }

    enum Format {
        text,
        json
    }

    /// An action on one Ensemble. It returns the exit code.
    private interface EnsembleAction {
        int apply(KubernetesClient client, Ensemble resource)
                throws IOException, InterruptedException;
    }

    private int withEnsemble(@Nullable String name, EnsembleAction work)
            throws IOException, InterruptedException {
        try (KubernetesClient client = clientFactory.apply(kube)) {
            String namespace = kube.namespace(client);
            return work.apply(client, find(client, namespace, name));
        } catch (KubernetesClientException e) {
            throw KubeOptions.failure("the API server rejected the request", e);
        }
    }

    /// Returns the Ensemble of this name, or the only one in the namespace if the name is null.
    private static Ensemble find(KubernetesClient client, String namespace, @Nullable String name) {
        if (name != null) {
            Ensemble named =
                    client.resources(Ensemble.class).inNamespace(namespace).withName(name).get();
            if (named == null) {
                throw new CommandFailure(
                        "there is no Ensemble %s in namespace %s".formatted(name, namespace));
            }
            return named;
        }
        List<Ensemble> all =
                client.resources(Ensemble.class).inNamespace(namespace).list().getItems();
        if (all.size() != 1) {
            throw new CommandFailure(
                    all.isEmpty()
                            ? "there is no Ensemble in namespace " + namespace
                            : "there are several Ensembles in namespace %s; specify one of: %s"
                                    .formatted(
                                            namespace,
                                            String.join(
                                                    ", ",
                                                    all.stream()
                                                            .map(each ->
                                                                    each.getMetadata().getName())
                                                            .toList())));
        }
        return all.getFirst();
    }

    private PrintWriter out() {
        return spec.commandLine().getOut();
    }

    private void printJson(Object value) {
        try {
            out().println(JSON.writeValueAsString(value));
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot print it", e);
        }
    }

    @Command(description = "Shows the state and the members of an Ensemble.")
    int status(
            @Parameters(arity = "0..1", paramLabel = "NAME", description = OPTIONAL_NAME)
                    @Nullable String name,
            @Option(
                            names = "-o",
                            defaultValue = "text",
                            description = "Output format: text or json.")
                    Format format)
            throws IOException, InterruptedException {
        return withEnsemble(
                name,
                (_, resource) -> {
                    if (format == Format.json) {
                        printJson(Objects.requireNonNullElse(resource.getStatus(), "no status"));
                        return 0;
                    }
                    out().println(
                                    "Ensemble %s: %s"
                                            .formatted(
                                                    resource.getMetadata().getName(),
                                                    KubeOptions.progress(resource)));
                    out().println();
                    out().print(KubeOptions.table(resource));
                    return 0;
                });
    }

    @Command(
            description = {
                "Lists the problems that the operator reports for an Ensemble.",
                "Exit code 0 if there are none, 3 otherwise."
            })
    int why(
            @Parameters(arity = "0..1", paramLabel = "NAME", description = OPTIONAL_NAME)
                    @Nullable String name,
            @Option(
                            names = "-o",
                            defaultValue = "text",
                            description = "Output format: text or json.")
                    Format format,
            @Option(
                            names = "--session",
                            arity = "0..1",
                            paramLabel = "SESSION|ADDRESS",
                            description =
                                    "Explains instead why this session, or those of this client"
                                            + " address, have ended. Without a value, lists the"
                                            + " sessions that have expired recently. Needs the"
                                            + " permissions pods/exec and pods/portforward.")
                    @Nullable String session)
            throws IOException, InterruptedException {
        if (session != null) {
            var why = new WhyCommand();
            var arguments = new ArrayList<>(List.of("-o", format.name()));
            arguments.addAll(session.isEmpty() ? List.of() : List.of("--", session));
            new CommandLine(why).parseArgs(arguments.toArray(String[]::new));
            return tunnelled(name, why);
        }
        return withEnsemble(
                name,
                (_, resource) -> {
                    List<StatusProblems.Line> lines = StatusProblems.of(resource);
                    if (format == Format.json) {
                        printJson(lines);
                    } else if (lines.isEmpty()) {
                        out().println("No problems found.");
                    } else {
                        lines.forEach(each -> out().println(each.what() + ": " + each.message()));
                    }
                    if (format != Format.json) {
                        StatusProblems.dataSource(resource).ifPresent(out()::println);
                    }
                    return lines.isEmpty() ? 0 : 3;
                });
    }

    @Command(
            description = {
                "Writes an Ensemble's objects, events, member statuses and logs into a zip file,"
                        + " for a bug report.",
                "Reads no Secrets, and redacts what looks like a credential. Review the file before"
                        + " you share it."
            })
    int report(
            @Parameters(arity = "0..1", paramLabel = "NAME", description = OPTIONAL_NAME)
                    @Nullable String name,
            @Option(
                            names = "--output",
                            paramLabel = "FILE",
                            description = "Default: NAME-report-TIME.zip")
                    @Nullable Path output,
            @Option(
                            names = "--tail",
                            paramLabel = "LINES",
                            defaultValue = "10000",
                            description = "Lines of each log. Default: ${DEFAULT-VALUE}")
                    int tail,
            @Option(
                            names = "--operator-namespace",
                            paramLabel = "NAMESPACE",
                            defaultValue = "ensemble-system",
                            description = OPERATOR_NAMESPACE)
                    String operatorNamespace)
            throws IOException, InterruptedException {
        if (tail < 0) {
            throw new CommandFailure("invalid --tail '" + tail + "': expected 0 or more lines");
        }
        return withEnsemble(
                name,
                (client, resource) -> {
                    String found = resource.getMetadata().getName();
                    String time =
                            Clock.systemUTC().instant().truncatedTo(ChronoUnit.SECONDS).toString();
                    Path file =
                            output != null
                                    ? output
                                    : Path.of(
                                            found
                                                    + "-report-"
                                                    + time.replaceAll("[-:]", "")
                                                    + ".zip");
                    var scope =
                            new ReportCommand.Scope(
                                    kube.namespace(client), found, operatorNamespace, tail);
                    ReportCommand.write(client, scope, file)
                            .forEach(gap ->
                                    spec.commandLine().getErr().println("not included: " + gap));
                    out().println("Wrote " + file);
                    return 0;
                });
    }

    @Command(description = "Restarts the members one at a time, the leader last.")
    int restart(@Parameters(paramLabel = "NAME", description = NAME) String name)
            throws IOException, InterruptedException {
        return withEnsemble(
                name,
                (client, resource) -> {
                    String now =
                            Clock.systemUTC().instant().truncatedTo(ChronoUnit.SECONDS).toString();
                    client.resource(resource)
                            .patch(
                                    PatchContext.of(PatchType.JSON_MERGE),
                                    "{\"spec\":{\"restartedAt\":\"%s\"}}".formatted(now));
                    out().println(
                                    "Set spec.restartedAt of %s to %s; the operator now restarts the members"
                                            .formatted(name, now));
                    return 0;
                });
    }

    @Command(
            name = "transfer-leader",
            description = {
                "Transfers leadership to another member.",
                "Requires permission to read the Secret"
                        + " ensemble-operator-key, which holds the operator's signing"
                        + " key."
            })
    int transferLeader(
            @Parameters(index = "0", paramLabel = "NAME", description = NAME) String name,
            @Parameters(
                            index = "1",
                            paramLabel = "MEMBER",
                            description =
                                    "Ordinal of the member: the number at the end of its pod's"
                                            + " name.")
                    int ordinal,
            @Option(
                            names = "--operator-namespace",
                            paramLabel = "NAMESPACE",
                            defaultValue = "ensemble-system",
                            description = OPERATOR_NAMESPACE)
                    String operatorNamespace)
            throws IOException, InterruptedException {
        return withEnsemble(
                name,
                (client, resource) -> {
                    EnsembleStatus status = resource.getStatus();
                    if (status == null || status.leader() == null || status.ensembleId() == null) {
                        throw new CommandFailure(name + " has no leader");
                    }
                    int first = resource.getSpec() == null ? 1 : resource.getSpec().firstMyid();
                    RequestSigner signer = operatorKey(client, operatorNamespace);
                    try (LocalPortForward to =
                                    portForward(
                                            client,
                                            resource,
                                            status.leader().member(),
                                            Labels.ADMIN_PORT);
                            var members = new HttpEnsembleClient(Duration.ofSeconds(10), signer)) {
                        return printTransfer(
                                members.transferLeadership(
                                        URI.create("http://127.0.0.1:" + to.getLocalPort()),
                                        Audience.of(resource, status.ensembleId()),
                                        first + ordinal),
                                Labels.pod(name, ordinal));
                    }
                });
    }

    private static RequestSigner operatorKey(KubernetesClient client, String namespace) {
        RequestSigner signer;
        try {
            signer = OperatorKey.readExisting(client, namespace, Clock.systemUTC());
        } catch (KubernetesClientException e) {
            throw KubeOptions.failure("cannot read the Secret " + OperatorKey.SECRET, e);
        }
        if (signer == null) {
            throw new CommandFailure(
                    "there is no Secret %s in namespace %s; set the operator's namespace with"
                                    .formatted(OperatorKey.SECRET, namespace)
                            + " --operator-namespace");
        }
        return signer;
    }

    private int printTransfer(RequestOutcome outcome, String member) {
        switch (outcome) {
            case RequestOutcome.Done _ -> out().println(member + " is now the leader");
            case RequestOutcome.Rejected(String why) ->
                    throw new CommandFailure(
                            "the leader refuses to transfer leadership to " + member + ": " + why);
            case RequestOutcome.Unknown(String why) ->
                    throw new CommandFailure(
                            "no confirmation that " + member + " leads now: " + why);
        }
        return 0;
    }

    private static LocalPortForward portForward(
            KubernetesClient client, Ensemble resource, String pod, int port) {
        return client.pods()
                .inNamespace(resource.getMetadata().getNamespace())
                .withName(pod)
                // Without an address the port would be open to other hosts.
                .portForward(port, InetAddress.ofLiteral("127.0.0.1"), 0);
    }

    @Command(
            description = {
                "Recovers an Ensemble from permanent quorum loss, using one" + " member's data,",
                "or replaces the data of any Ensemble with a backup.",
                "Without --approve it shows the operator's plan and changes nothing. Exit code 0 if"
                        + " there is a plan or it was approved, 3 if there is none."
            })
    int recover(
            @Parameters(paramLabel = "NAME", description = NAME) String name,
            @Option(
                            names = "--from-backup",
                            paramLabel = "BACKUP",
                            description = "EnsembleBackup to restore.")
                    @Nullable String backup,
            @Option(
                            names = "--file",
                            paramLabel = "FILE",
                            description =
                                    "Path of the backup file, with --claim or --bucket, instead"
                                            + " of --from-backup.")
                    @Nullable String file,
            @Mixin BackupLocationOptions storage,
            @Option(
                            names = "--approve",
                            paramLabel = "PLAN",
                            description = "Id of the plan that was shown.")
                    @Nullable String approve,
            @Option(
                            names = "--wait",
                            paramLabel = "SECONDS",
                            defaultValue = "30",
                            description =
                                    "How long to wait for the operator's plan. Default:"
                                            + " ${DEFAULT-VALUE}")
                    int seconds)
            throws IOException, InterruptedException {
        return withEnsemble(
                name,
                (client, resource) -> {
                    var recover = new RecoverCommand(client, resource, out());
                    EnsembleSpec.FromBackup source = recover.backupSource(backup, file, storage);
                    if (approve == null) {
                        return recover.show(source, Duration.ofSeconds(seconds));
                    }
                    if (source != null) {
                        throw new CommandFailure(
                                "the plan in --approve already contains its backup: remove the"
                                        + " options for the backup");
                    }
                    return recover.approve(approve);
                });
    }

    @Command(
            description = {
                "Takes a backup to a PVC or a bucket, verifies it, and waits" + " for the result.",
                "Exit code 0 if it is complete, 3 if it failed or timed out."
            })
    int backup(
            @Parameters(paramLabel = "NAME", description = NAME) String name,
            @Mixin BackupLocationOptions storage,
            @Option(
                            names = "--path",
                            paramLabel = "DIR",
                            description = "With --claim: directory in the volume.")
                    @Nullable String path,
            @Option(
                            names = "--prefix",
                            paramLabel = "DIR",
                            description = "With --bucket: prefix of the key.")
                    @Nullable String prefix,
            @Option(
                            names = "--wait",
                            paramLabel = "SECONDS",
                            defaultValue = "600",
                            description = "How long to wait. Default: ${DEFAULT-VALUE}")
                    int seconds)
            throws IOException, InterruptedException {
        EnsembleBackupSpec.Destination destination = storage.destination(path, prefix);
        return withEnsemble(
                name,
                (client, resource) ->
                        new BackupCommand(client, resource, out())
                                .run(destination, Duration.ofSeconds(seconds)));
    }

    @Command(description = "Prints the log of a member.")
    int logs(
            @Parameters(index = "0", paramLabel = "NAME", description = NAME) String name,
            @Parameters(
                            index = "1",
                            paramLabel = "MEMBER",
                            description =
                                    "Ordinal of the member: the number at the end of its pod's"
                                            + " name.")
                    int ordinal,
            @Option(
                            names = "--previous",
                            description = "Log of the container before the last restart.")
                    boolean previous,
            @Option(
                            names = "--tail",
                            defaultValue = "200",
                            description = "Lines. Default: ${DEFAULT-VALUE}")
                    int tail)
            throws IOException, InterruptedException {
        return withEnsemble(
                name,
                (client, resource) -> {
                    var pod =
                            client.pods()
                                    .inNamespace(resource.getMetadata().getNamespace())
                                    .withName(Labels.pod(name, ordinal));
                    String log =
                            previous
                                    ? pod.terminated().tailingLines(tail).getLog()
                                    : pod.tailingLines(tail).getLog();
                    out().print(log);
                    return 0;
                });
    }

    @Command(
            description = {
                "Opens the web console in a browser, through a port forward to a member.",
                "Needs the permissions pods/exec and pods/portforward."
            })
    int console(
            @Parameters(arity = "0..1", paramLabel = "NAME", description = OPTIONAL_NAME)
                    @Nullable String name,
            @Mixin ConsoleCommand console)
            throws IOException, InterruptedException {
        return withEnsemble(
                name,
                (client, resource) -> console.run(client, resource, spec.commandLine().getOut()));
    }

    @Command(modelTransformer = WithoutConnectionOptions.class, footer = NEEDS_TUNNEL)
    int top(
            @Parameters(index = "0", paramLabel = "NAME", description = NAME) String name,
            @Mixin TopCommand command)
            throws IOException, InterruptedException {
        return tunnelled(name, command);
    }

    @Command(modelTransformer = WithoutConnectionOptions.class, footer = NEEDS_TUNNEL)
    int locks(
            @Parameters(index = "0", paramLabel = "NAME", description = NAME) String name,
            @Mixin LocksCommand command)
            throws IOException, InterruptedException {
        return tunnelled(name, command);
    }

    @Command(modelTransformer = WithoutConnectionOptions.class, footer = NEEDS_TUNNEL)
    int du(
            @Parameters(index = "0", paramLabel = "NAME", description = NAME) String name,
            @Mixin DuCommand command)
            throws IOException, InterruptedException {
        return tunnelled(name, command);
    }

    @Command(modelTransformer = WithoutConnectionOptions.class, footer = NEEDS_TUNNEL)
    int history(
            @Parameters(index = "0", paramLabel = "NAME", description = NAME) String name,
            @Mixin HistoryCommand command)
            throws IOException, InterruptedException {
        return tunnelled(name, command);
    }

    @Command(modelTransformer = WithoutConnectionOptions.class, footer = NEEDS_TUNNEL)
    int diff(
            @Parameters(index = "0", paramLabel = "NAME", description = NAME) String name,
            @Mixin DiffCommand command)
            throws IOException, InterruptedException {
        return tunnelled(name, command);
    }

    @Command(modelTransformer = WithoutConnectionOptions.class, footer = NEEDS_TUNNEL)
    int undo(
            @Parameters(index = "0", paramLabel = "NAME", description = NAME) String name,
            @Mixin UndoCommand command)
            throws IOException, InterruptedException {
        return withEnsemble(
                name,
                (client, resource) -> {
                    String readOnlyReason = ConsoleCommand.readOnlyReason(resource);
                    if (readOnlyReason != null) {
                        spec.commandLine()
                                .getErr()
                                .println("This command can only show a plan: " + readOnlyReason);
                        spec.commandLine().getErr().flush();
                    }
                    return TunnelledCommand.run(
                            command,
                            new MemberPods(
                                    client,
                                    resource,
                                    readOnlyReason == null,
                                    MemberPods.Use.COMMAND));
                });
    }

    @Command(modelTransformer = WithoutConnectionOptions.class, footer = NEEDS_TUNNEL)
    int rebalance(
            @Parameters(index = "0", paramLabel = "NAME", description = NAME) String name,
            @Mixin RebalanceCommand command)
            throws IOException, InterruptedException {
        return tunnelled(name, command, MemberPods.Use.REBALANCE);
    }

    private int tunnelled(@Nullable String name, AdminCommand command)
            throws IOException, InterruptedException {
        return tunnelled(name, command, MemberPods.Use.COMMAND);
    }

    private int tunnelled(@Nullable String name, AdminCommand command, MemberPods.Use use)
            throws IOException, InterruptedException {
        return withEnsemble(
                name,
                (client, resource) ->
                        TunnelledCommand.run(
                                command, new MemberPods(client, resource, false, use)));
    }

    @Command(description = "Runs ZooKeeper's command line client against the leader.")
    int cli(
            @Parameters(index = "0", paramLabel = "NAME", description = NAME) String name,
            @Parameters(
                            index = "1..*",
                            paramLabel = "COMMAND",
                            description =
                                    "A command of `ensemble cli`. Default: an interactive shell.")
                    @Nullable List<String> words,
            @Option(
                            names = "--client-configuration",
                            paramLabel = "FILE",
                            description = {
                                "Properties file of a ZooKeeper client, for TLS. It must trust the"
                                    + " members' certificates and turn host name verification off,"
                                    + " since the connection goes through this machine."
                            })
                    @Nullable Path configuration)
            throws IOException, InterruptedException {
        return withEnsemble(
                name,
                (client, resource) -> {
                    EnsembleStatus status = resource.getStatus();
                    if (status == null || status.leader() == null) {
                        throw new CommandFailure(name + " has no leader");
                    }
                    TlsStage.Mode mode = TlsStage.target(name, resource.getSpec()).clients().mode();
                    if (configuration == null && mode == TlsStage.Mode.Required) {
                        throw new CommandFailure(
                                name
                                        + " accepts only TLS from clients: set a file with TLS"
                                        + " properties with --client-configuration");
                    }
                    if (configuration != null && mode == TlsStage.Mode.Off) {
                        throw new CommandFailure(
                                name
                                        + " has no TLS for clients (spec.tls.client): remove"
                                        + " --client-configuration");
                    }
                    try (LocalPortForward to =
                            portForward(
                                    client,
                                    resource,
                                    status.leader().member(),
                                    configuration == null
                                            ? Labels.CLIENT_PORT
                                            : Labels.SECURE_PORT)) {
                        List<String> command = new ArrayList<>();
                        command.add(Launcher.fromEnvironment().path().toString());
                        command.addAll(List.of("cli", "-server", "127.0.0.1:" + to.getLocalPort()));
                        if (configuration != null) {
                            command.addAll(
                                    List.of("-client-configuration", configuration.toString()));
                        }
                        if (words != null) {
                            command.addAll(words);
                        }
                        return new ProcessBuilder(command).inheritIO().start().waitFor();
                    }
                });
    }
}
