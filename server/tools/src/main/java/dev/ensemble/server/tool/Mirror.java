package dev.ensemble.server.tool;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.config.LoginConfig;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.mirror.FormerZooKeeper;
import dev.ensemble.server.mirror.MirrorClients;
import dev.ensemble.server.mirror.MirrorCredentials;
import dev.ensemble.server.mirror.MirrorNode;
import dev.ensemble.server.mirror.MirrorSource;
import dev.ensemble.server.mirror.ServerReport;
import dev.ensemble.server.node.ServerNode;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.tls.TlsFailure;
import dev.ensemble.server.tls.TlsSettings;
import dev.ensemble.server.tool.common.AdminResponse;
import dev.ensemble.server.tool.common.CommandFailure;
import dev.ensemble.server.tool.common.ConfigOption;
import dev.ensemble.server.tool.common.MyidOption;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/// `ensemble mirror`: follows a running ZooKeeper ensemble, and replaces it.
@Command(
        name = "mirror",
        description = "Mirrors a running ZooKeeper ensemble, and replaces it on request.",
        mixinStandardHelpOptions = true,
        subcommands = {Mirror.Start.class, Mirror.Status.class, Mirror.Cut.class})
final class Mirror implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(Mirror.class);
    private static final int HTTP_OK = 200;
    private static final int HTTP_NOT_FOUND = 404;
    private static final int HTTP_TOO_EARLY = 425;

    /// Returned instead of an exit code: the ZooKeeper servers are still running, and the request
    /// must be retried.
    private static final int WAITING = -1;

    /// Time that one request waits. The admin port closes a connection that is silent for longer.
    private static final int WAIT_SECONDS = 10;

    /// Advice for a mirror that has exited during a cutover. ZooKeeper servers that start before it
    /// may commit writes that the new ensemble lacks.
    private static final String AFTER_END =
            ". If it has exited, start it again with the same command,"
                    + " before any ZooKeeper server. 'ensemble mirror status' then"
                    + " shows whether the cutover is done";

    /// How long the command watches for a ZooKeeper server that restarts after the cutover.
    private static final Duration RESTART_TIME = Duration.ofSeconds(10);

    private static final Duration STOP_TIMEOUT = Duration.ofMinutes(10);

    /// The last checks wait up to 10 s for the mirror to catch up.
    private static final Duration CUT_TIMEOUT = Duration.ofSeconds(60);

    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public void run() {
        throw new ParameterException(
                spec.commandLine(), "Missing subcommand: start, status or cut");
    }

    @Command(
            name = "start",
            description = {
                "Copies the data of a running ZooKeeper ensemble, 3.4 to 3.9,"
                        + " and every later change, until the process is stopped. After"
                        + " a restart it resumes.",
                "It serves clients, whose writes go to that ensemble. After"
                        + " 'ensemble mirror cut' the same process continues as a"
                        + " member, like 'ensemble serve'."
            },
            mixinStandardHelpOptions = true,
            exitCodeListHeading = "%nExit codes:%n",
            exitCodeList = {
                "0:the mirror was stopped (SIGTERM)",
                "1:an unexpected error; see the log",
                "2:the command or the configuration is invalid",
                "3:the data directory cannot be used",
                "4:the admin port cannot be opened",
                "14:the peer port or the client port cannot be opened, after" + " the cutover"
            })
    static final class Start implements Callable<Integer> {
        @Parameters(
                paramLabel = "SERVER",
                arity = "1..*",
                description =
                        "Every server of the ZooKeeper ensemble, observers too, as"
                                + " HOST:QUORUMPORT:CLIENTPORT, such as zk-1:2888:2181.")
        private List<String> servers = List.of();

        @Option(
                names = "--config",
                paramLabel = "CONFIG",
                required = true,
                description = "The configuration file of this member, not of ZooKeeper.")
        private Path config = Path.of("");

        @Mixin private MyidOption myid = new MyidOption();

        @Option(
                names = "--plaintext",
                description =
                        "Connect to the ZooKeeper servers without TLS, although the members of this"
                                + " ensemble use it among each other (sslQuorum).")
        private boolean plaintext;

        @Option(
                names = "--tls",
                paramLabel = "KEY=VALUE",
                description =
                        "A key ssl.quorum.* for the connections with the ZooKeeper servers, such as"
                                + " ssl.quorum.keyStore.location=/zookeeper/tls.crt. The keys in"
                                + " CONFIG are then only for the members of this ensemble. Give the"
                                + " option once for each key.")
        private Map<String, String> tls = Map.of();

        @Option(
                names = "--sasl",
                paramLabel = "KEY=VALUE",
                description =
                        "Log in to ZooKeeper servers that use SASL among each other"
                            + " (quorum.auth.enableSasl). Keys: java.security.auth.login.config, a"
                            + " JAAS file with the section QuorumLearner; for Kerberos also"
                            + " quorum.auth.kerberos.servicePrincipal and java.security.krb5.conf."
                            + " Give the option once for each key. Default: the keys quorum.auth.*"
                            + " in CONFIG.")
        private Map<String, String> sasl = Map.of();

        @Override
        public Integer call() throws InvalidConfig, StartFailure {
            Serve.cacheNamesBriefly();
            try {
                List<MirrorSource> sources = servers.stream().map(MirrorSource::parse).toList();
                Config loaded = myid.load(config);
                var credentials =
                        new MirrorCredentials(
                                tls(loaded),
                                sasl.isEmpty()
                                        ? loaded.auth().mirrorLogin()
                                        : LoginConfig.ofMirror(sasl, loaded));
                return MirrorNode.isFinished(loaded)
                        ? resume(loaded, sources, credentials)
                        : mirror(loaded, sources, credentials);
            } catch (IllegalArgumentException e) {
                return CommandFailure.print(ExitCode.INVALID_INVOCATION, e.getMessage());
            } catch (IOException e) {
                return CommandFailure.print(
                        ExitCode.DATA_DIR_INACCESSIBLE, FileProblem.describe(e));
            }
        }

        /// Returns the settings for the connections with ZooKeeper; null for plaintext.
        private @Nullable TlsSettings tls(Config config) throws InvalidConfig {
            if (tls.isEmpty()) {
                return plaintext ? null : MirrorNode.tls(config);
            }
            if (plaintext) {
                throw new InvalidConfig("--plaintext and --tls are mutually exclusive");
            }
            return Config.mirrorTls(tls);
        }

        /// Mirrors until the cutover, then runs the member.
        private static int mirror(
                Config config, List<MirrorSource> sources, MirrorCredentials credentials)
                throws StartFailure, IOException {
            MirrorNode node = MirrorNode.start(config, sources, credentials);
            Serve.haltOnUncaughtException();
            var stop = new Thread(() -> stop(node), "stop");
            Runtime.getRuntime().addShutdownHook(stop);
            ExitCode code = node.ended().join();
            try {
                Runtime.getRuntime().removeShutdownHook(stop);
            } catch (IllegalStateException _) {
                return ExitCode.UNEXPECTED_ERROR.number(); // The shutdown hook halts the process.
            }
            node.close();
            if (code != ExitCode.NORMAL) {
                return code.number();
            }
            MirrorClients clients = node.clientsAfterCut();
            return clients == null
                    ? resume(config, sources, credentials)
                    : Serve.run(
                            () -> watching(sources, ServerNode.startAfterMirror(config, clients)));
        }

        /// Runs a member whose cutover happened before this start.
        private static int resume(
                Config config, List<MirrorSource> sources, MirrorCredentials credentials)
                throws StartFailure, IOException {
            FormerZooKeeper.requireNoLaterWrites(config, sources, credentials);
            return Serve.run(() -> watching(sources, ServerNode.start(config)));
        }

        private static ServerNode watching(List<MirrorSource> sources, ServerNode member) {
            FormerZooKeeper.watch(sources, member.statusSource());
            return member;
        }

        private static void stop(MirrorNode node) {
            int code = ExitCode.NORMAL.number();
            try {
                node.close();
                LOG.info("stopped");
            } catch (IOException e) {
                LOG.atError().setCause(e).log("the mirror did not shut down cleanly");
                code = ExitCode.UNEXPECTED_ERROR.number();
            }
            Runtime.getRuntime().halt(code);
        }
    }

    @Command(
            name = "status",
            description = "Prints the state of the mirror on this host.",
            mixinStandardHelpOptions = true,
            exitCodeListHeading = "%nExit codes:%n",
            exitCodeList = {
                "0:the mirror follows the leader, and no digest differs",
                "1:it does not ('reason' explains why), or no mirror responds",
                "2:the command or the configuration is invalid"
            })
    static final class Status implements Callable<Integer> {
        @Mixin private ConfigOption config = new ConfigOption();

        @Override
        public Integer call() {
            return ask(
                    config.file(),
                    "GET",
                    Route.MIRROR.path(),
                    AdminResponse.READ_TIMEOUT,
                    answer -> {
                        answer.forEach((key, value) ->
                                System.out.printf("%-9s %s%n", key, value == null ? "-" : value));
                        return "mirroring".equals(answer.get("state"))
                                        && !"different".equals(answer.get("digest"))
                                ? ExitCode.NORMAL
                                : ExitCode.UNEXPECTED_ERROR;
                    });
        }
    }

    @Command(
            name = "cut",
            description = {
                "Cuts over: the mirror on this host replaces ZooKeeper and"
                        + " continues as a member with all data and sessions.",
                "Fails without changing anything unless the ZooKeeper"
                        + " ensemble has no clients of its own any more and the mirror"
                        + " has every transaction. With --when-stopped it may have"
                        + " clients until its servers are stopped."
            },
            mixinStandardHelpOptions = true,
            exitCodeListHeading = "%nExit codes:%n",
            exitCodeList = {
                "0:the mirror is a member now; stop ZooKeeper",
                "1:rejected, and the mirror continues; or ZooKeeper has"
                        + " restarted after the cutover",
                "2:the command or the configuration is invalid"
            })
    static final class Cut implements Callable<Integer> {
        @Mixin private ConfigOption config = new ConfigOption();

        @Option(
                names = "--client-port",
                paramLabel = "PORT",
                defaultValue = "0",
                description =
                        "The client port of the ZooKeeper servers, if it has changed"
                                + " since the mirror was started.")
        private int clientPort;

        @Option(
                names = "--when-stopped",
                description =
                        "Wait until the ZooKeeper servers have been stopped, except the leader, and"
                                + " take over in that moment. They may have clients until then."
                                + " Needs ZooKeeper 3.5 or later.")
        private boolean whenStopped;

        @Option(
                names = "--ignore-digest",
                description = "Cut over even if the digest of all znodes differs from ZooKeeper's.")
        private boolean ignoreDigest;

        private String nextStep = "";
        private String leader = "";

        @Override
        public Integer call() {
            if (!whenStopped) {
                return cut("?clientPort=" + clientPort);
            }
            int code =
                    ask(
                            config.file(),
                            "GET",
                            Route.MIRROR.path(),
                            AdminResponse.READ_TIMEOUT,
                            answer -> {
                                leader = "" + answer.get("leader");
                                return ExitCode.NORMAL;
                            });
            if (code != 0) {
                return code;
            }
            long start = System.nanoTime();
            int waiting = WAITING;
            int seconds = 1; // The first response tells the user what to do.
            while (waiting == WAITING) {
                waiting = cut("?whenStopped=" + seconds);
                seconds = WAIT_SECONDS;
                if (System.nanoTime() - start > STOP_TIMEOUT.toNanos()) {
                    return waiting == WAITING
                            ? CommandFailure.print(
                                    ExitCode.UNEXPECTED_ERROR,
                                    "the ZooKeeper servers were not stopped within "
                                            + STOP_TIMEOUT.toMinutes()
                                            + " minutes; nothing has changed")
                            : waiting;
                }
            }
            return waiting;
        }

        private void printNextStep(String step) {
            if (nextStep.isEmpty()) {
                System.out.printf(
                        "Stop the ZooKeeper servers one by one, each when it is asked"
                                + " for here, and the leader, %s, last. Ctrl-C cancels the"
                                + " cutover.%n",
                        leader);
            }
            if (!step.equals(nextStep)) {
                nextStep = step;
                System.out.println(step);
            }
        }

        private int cut(String parameters) {
            return ask(
                    config.file(),
                    "POST",
                    Route.CUT.path() + parameters + (ignoreDigest ? "&ignoreDigest=true" : ""),
                    CUT_TIMEOUT,
                    this::printNextStep,
                    answer -> {
                        Object note = answer.get("note");
                        System.out.printf(
                                "ZooKeeper's last transaction here is %s; this ensemble"
                                        + " starts at %s%n%sStop ZooKeeper now.%n",
                                answer.get("last"),
                                answer.get("first"),
                                note == null ? "" : note + "\n");
                        return whenStopped && answer.get("servers") instanceof List<?> servers
                                ? checkStaysStopped(servers)
                                : ExitCode.NORMAL;
                    });
        }

        /// Fails if ZooKeeper regains its quorum, because a supervisor has restarted a server.
        /// Otherwise its leader steps down within a tick.
        private static ExitCode checkStaysStopped(List<?> servers) {
            List<Endpoint> ports = servers.stream().map(each -> Endpoint.parse("" + each)).toList();
            long start = System.nanoTime();
            while (System.nanoTime() - start < RESTART_TIME.toNanos()) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(500));
                // A follower serves only while its leader has a quorum.
                for (Endpoint port : ports) {
                    if (ServerReport.isZooKeeperFollowing(port)
                            && System.nanoTime() - start > RESTART_TIME.toNanos() / 2) {
                        System.err.println(
                                "the cutover is done, but ZooKeeper has a quorum again, with "
                                        + port
                                        + ". Stop all its servers now and turn off their automatic"
                                        + " restart: writes there are lost, and a lock can have two"
                                        + " owners");
                        return ExitCode.UNEXPECTED_ERROR;
                    }
                }
            }
            return ExitCode.NORMAL;
        }
    }

    /// Prints the response of the mirror on this host.
    private interface Printer {
        ExitCode print(Map<String, Object> answer);
    }

    private static int ask(
            Path config, String method, String path, Duration silence, Printer printer) {
        return ask(config, method, path, silence, _ -> {}, printer);
    }

    /// @param stillRunning receives the response while the ZooKeeper servers are still running:
    ///   what to do next
    private static int ask(
            Path config,
            String method,
            String path,
            Duration silence,
            Consumer<String> stillRunning,
            Printer printer) {
        try (AdminResponse answer = AdminResponse.fromLocalMember(config, method, path, silence)) {
            String text = answer.text();
            if (answer.status() == HTTP_TOO_EARLY) {
                stillRunning.accept(AdminResponse.reason(text));
                return WAITING;
            }
            if (answer.status() == HTTP_NOT_FOUND) {
                return CommandFailure.print(
                        ExitCode.UNEXPECTED_ERROR,
                        "the member on this host is not a mirror. If it was one, the"
                                + " cutover is done: stop all ZooKeeper servers");
            }
            if (answer.status() != HTTP_OK) {
                return CommandFailure.print(ExitCode.UNEXPECTED_ERROR, AdminResponse.reason(text));
            }
            return printer.print(JSON.std.mapFrom(text)).number();
        } catch (InvalidConfig | IllegalArgumentException e) {
            return CommandFailure.print(ExitCode.INVALID_INVOCATION, e.getMessage());
        } catch (IOException | TlsFailure e) {
            return CommandFailure.print(
                    ExitCode.UNEXPECTED_ERROR,
                    "no mirror responds on this host: "
                            + FileProblem.describe(e)
                            + (method.equals("POST") ? AFTER_END : ""));
        }
    }
}
