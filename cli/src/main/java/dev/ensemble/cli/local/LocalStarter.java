package dev.ensemble.cli.local;

import dev.ensemble.operator.memberclient.EnsembleClient;
import dev.ensemble.operator.memberclient.EnsembleClient.StatusAnswer;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.tls.TlsFailure;
import dev.ensemble.server.tool.ConsoleLink;
import dev.ensemble.server.tool.common.CommandFailure;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/// `ensemble up` without Kubernetes: runs the members as local processes. Waits until they serve,
/// prints how to connect, and restarts members that exit.
final class LocalStarter {
    private static final Duration START_TIMEOUT = Duration.ofSeconds(90);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(150);
    private static final Duration QUICK_EXIT = Duration.ofSeconds(10);
    private static final int MAX_QUICK_EXITS = 5;
    private static final int LOG_TAIL_LINES = 15;

    /// Server exit codes for problems that a restart does not fix: invalid invocation, inaccessible
    /// directories, admin server failure, port in use.
    private static final Set<Integer> FATAL_EXIT_CODES = Set.of(2, 3, 4, 14);

    private final LocalDir dir;
    private final LocalProcesses.MemberCommand program;
    private final EnsembleClient client;
    private final PrintWriter out;
    private final String launcher;
    private final Map<Integer, Integer> quickExits = new HashMap<>();

    /// @param launcher command that starts this program, for messages
    LocalStarter(
            LocalDir dir,
            LocalProcesses.MemberCommand program,
            EnsembleClient client,
            PrintWriter out,
            String launcher) {
        this.dir = dir;
        this.program = program;
        this.client = client;
        this.out = out;
        this.launcher = launcher;
    }

    /// Starts the ensemble and returns once all members serve.
    ///
    /// @param portBase value of `--port-base`; null if it was not given
    LocalProcesses start(EnsembleFile file, @Nullable Integer portBase)
            throws InterruptedException {
        rejectIfRunning();
        LocalDir.Identity identity = identity(file, portBase);
        for (int i : identity.ordinals()) {
            dir.writeConfig(identity, i, file.spec().settings());
        }
        LocalProcesses processes = new LocalProcesses(program, dir, identity);
        Runtime.getRuntime().addShutdownHook(new Thread(processes::stop, "stop-members"));
        say(
                "Starting %d member%s of '%s'; data and logs are in %s"
                        .formatted(
                                identity.members(),
                                identity.members() == 1 ? "" : "s",
                                identity.name(),
                                dir.directory()));
        try {
            for (int i : identity.ordinals()) {
                processes.start(identity.myid(i));
            }
            awaitServing(processes);
        } catch (CommandFailure e) {
            processes.stop();
            throw e;
        }
        return processes;
    }

    /// Restarts members that exit, until this process is stopped.
    void watch(LocalProcesses processes) throws InterruptedException {
        while (!processes.isStopping()) {
            LocalProcesses.Exit exit = processes.awaitExit(Duration.ofSeconds(1));
            if (exit == null || processes.isStopping() || restart(processes, exit)) {
                continue;
            }
            say(
                    ("Member %d exited %d times soon after its start and is not restarted. Last"
                                    + " lines of its log (%s):%n%s")
                            .formatted(
                                    exit.myid(),
                                    MAX_QUICK_EXITS,
                                    dir.logFile(exit.myid()),
                                    logTail(exit.myid())));
        }
    }

    /// Restarts a member that has exited.
    ///
    /// @return false if the member is crash-looping and was not restarted
    private boolean restart(LocalProcesses processes, LocalProcesses.Exit exit) {
        boolean quick = exit.uptime().compareTo(QUICK_EXIT) <= 0;
        int consecutive = quick ? quickExits.getOrDefault(exit.myid(), 0) + 1 : 0;
        quickExits.put(exit.myid(), consecutive);
        if (consecutive >= MAX_QUICK_EXITS) {
            return false;
        }
        say(
                "Member %d (process %d) exited (%s); restarting it"
                        .formatted(exit.myid(), exit.pid(), describeExit(exit.code())));
        processes.start(exit.myid());
        return true;
    }

    private void rejectIfRunning() {
        LocalDir.Running running = dir.running();
        if (running == null) {
            return;
        }
        if (running.supervisor().ifRunning().isPresent()) {
            throw new CommandFailure(
                    "this ensemble is already running (process %d); show its state with `%s status`, stop it"
                                    .formatted(running.supervisor().pid(), launcher)
                            + " with `%s down`".formatted(launcher));
        }
        List<Long> left =
                running.members().values().stream()
                        .filter(pid -> pid.ifRunning().isPresent())
                        .map(LocalDir.ProcessId::pid)
                        .toList();
        if (!left.isEmpty()) {
            throw new CommandFailure(
                    "members of an earlier `up` that was killed are still running (processes %s); stop them"
                                    .formatted(join(left))
                            + " with `%s down`".formatted(launcher));
        }
    }

    private LocalDir.Identity identity(EnsembleFile file, @Nullable Integer portBase) {
        LocalDir.Identity known = dir.identity();
        int replicas = file.spec().replicas();
        if (known == null) {
            Ports ports = portBase == null ? Ports.findFree(replicas) : new Ports(portBase);
            rejectTakenPorts(ports, replicas);
            LocalDir.Identity made =
                    new LocalDir.Identity(
                            file.name(),
                            UUID.randomUUID().toString(),
                            replicas,
                            file.spec().firstMyid(),
                            ports.base());
            dir.identity(made);
            if (file.spec().bootstrap() != null) {
                say(
                        "The ensemble starts empty: spec.bootstrap has an effect on Kubernetes"
                                + " only");
            }
            return made;
        }
        rejectChange("metadata.name", known.name(), file.name());
        rejectChange("spec.replicas", known.members(), replicas);
        rejectChange("spec.firstMyid", known.firstMyid(), file.spec().firstMyid());
        if (portBase != null) {
            rejectChange("--port-base", known.portBase(), portBase);
        }
        rejectTakenPorts(known.ports(), replicas);
        return known;
    }

    private void rejectChange(String field, Object was, Object asked) {
        if (!was.equals(asked)) {
            throw new CommandFailure(
                    "%s: '%s' is invalid; expected %s, since the ensemble in %s was created with this value. For"
                                    .formatted(field, asked, was, dir.directory())
                            + " another ensemble, choose another directory with --dir");
        }
    }

    private void rejectTakenPorts(Ports ports, int processes) {
        List<Ports.MemberPort> taken = ports.findTaken(processes);
        if (!taken.isEmpty()) {
            throw new CommandFailure(
                    taken.stream()
                                    .map(use ->
                                            "port %d (%s port of member %d) is in use by another program"
                                                    .formatted(
                                                            use.port(),
                                                            use.purpose(),
                                                            use.ordinal() + 1))
                                    .collect(Collectors.joining("\n"))
                            + (dir.identity() == null
                                    ? "\nstop that program, or choose other ports with --port-base"
                                    : "\n"
                                            + "stop that program (an existing ensemble keeps its"
                                            + " ports), or start another ensemble with --dir"));
        }
    }

    private void awaitServing(LocalProcesses processes) throws InterruptedException {
        long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
        while (true) {
            Map<Integer, StatusAnswer> answers = client.askStatus(processes.identity().admins());
            List<Integer> waiting =
                    answers.entrySet().stream()
                            .filter(each -> !isServing(each.getValue()))
                            .map(Map.Entry::getKey)
                            .toList();
            if (waiting.isEmpty()) {
                return;
            }
            LocalProcesses.Exit exit = processes.awaitExit(POLL_INTERVAL);
            if (processes.isStopping()) {
                throw new CommandFailure("stopped before all members were serving");
            }
            // A member that cannot trust its disk discards the data and exits, so it must be
            // started again.
            if (exit != null
                    && (FATAL_EXIT_CODES.contains(exit.code()) || !restart(processes, exit))) {
                throw new CommandFailure(
                        "member %d exited at startup (%s); last lines of its log (%s):%n%s"
                                .formatted(
                                        exit.myid(),
                                        describeExit(exit.code()),
                                        dir.logFile(exit.myid()),
                                        logTail(exit.myid())));
            }
            if (System.nanoTime() > deadline) {
                throw new CommandFailure(
                        "after %d s these members are not serving:%n%s%nTheir logs are in %s"
                                .formatted(
                                        START_TIMEOUT.toSeconds(),
                                        waiting.stream()
                                                .map(myid ->
                                                        "  member %d: %s"
                                                                .formatted(
                                                                        myid,
                                                                        say(answers.get(myid))))
                                                .collect(Collectors.joining("\n")),
                                        dir.directory()));
            }
        }
    }

    private static boolean isServing(StatusAnswer answer) {
        return answer instanceof StatusAnswer.Known known && known.status().serving();
    }

    private static String say(@Nullable StatusAnswer answer) {
        return switch (answer) {
            case StatusAnswer.Known known -> "its role is " + known.status().role();
            case StatusAnswer.Unknown unknown -> unknown.reason();
            case null -> "was not asked";
        };
    }

    /// Prints how to connect, and commands to try next.
    void printNextSteps(LocalProcesses processes) {
        LocalDir.Identity identity = processes.identity();
        out.println();
        out.print(StatusTable.of(identity, client.askStatus(identity.admins()), processes::pid));
        out.println();
        say("Connect a ZooKeeper client to %s".formatted(identity.connect()));
        printConsoleLink(identity);
        out.println();
        say("Try, in another terminal:");
        say("  %s cli -server 127.0.0.1:%d ls /".formatted(launcher, identity.ports().client(0)));
        say("  %s status%s".formatted(launcher, dirOption(identity)));
        say(
                "  kill -9 %d     (any member: clients continue, and the member is restarted)"
                        .formatted(processes.pid(identity.firstMyid())));
        say(
                "  %s down%s       (or Ctrl-C here; the data stays)"
                        .formatted(launcher, dirOption(identity)));
        out.flush();
    }

    private void printConsoleLink(LocalDir.Identity identity) {
        try {
            String link = ConsoleLink.ofLocalMember(dir.configFile(identity.firstMyid()));
            say(
                    "Open the web console (for a new link: %s console --write%s)"
                            .formatted(launcher, dirOption(identity)));
            say("  " + link);
        } catch (InvalidConfig | TlsFailure | IOException e) {
            say("No link to the web console: " + e.getMessage());
        }
    }

    private String dirOption(LocalDir.Identity identity) {
        return LocalEnsembles.defaultDirectory(identity.name()).equals(dir.directory())
                ? ""
                : " --dir " + dir.directory();
    }

    private String logTail(int myid) {
        try {
            List<String> lines = Files.readAllLines(dir.logFile(myid));
            return lines.stream()
                    .skip(Math.max(0, lines.size() - LOG_TAIL_LINES))
                    .map(line -> "  " + line)
                    .collect(Collectors.joining("\n"));
        } catch (IOException e) {
            return "  (cannot be read: " + FileProblem.describe(e) + ")";
        }
    }

    private static String describeExit(int code) {
        return code > 128 ? "by signal " + (code - 128) : "exit code " + code;
    }

    private static String join(List<Long> pids) {
        return pids.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }

    private void say(String line) {
        out.println(line);
        out.flush();
    }

    /// Starts members with the launcher script, which knows the JDK and the build.
    ///
    /// @param options JVM options
    record LauncherCommand(Path launcher, String options) implements LocalProcesses.MemberCommand {
        @Override
        public List<String> commandLine(Path configFile, int myid) {
            return List.of(
                    launcher.toString(),
                    "serve",
                    configFile.toString(),
                    "--myid",
                    Integer.toString(myid));
        }

        @Override
        public Map<String, String> environment() {
            return options.isEmpty() ? Map.of() : Map.of("ENSEMBLE_JAVA_OPTS", options);
        }
    }
}
