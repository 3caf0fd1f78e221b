package dev.ensemble.server.it.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;

import dev.ensemble.server.it.MemberProcesses;
import dev.ensemble.server.it.ZooKeeperProcesses;
import dev.ensemble.server.mirror.CutStep;
import dev.ensemble.server.testkit.LocalEnsemble;
import dev.ensemble.server.tool.Main;

import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// A mirror of real ZooKeeper servers in a separate process. After a step of its cutover it can
/// kill itself, or another process.
final class MirrorProcess implements AutoCloseable {
    /// Status of a request that the mirror did not answer, since it has exited.
    static final int ENDED = LocalEnsemble.NO_RESPONSE;

    static final int DONE = 200;
    private static final int NOT_FOUND = 404;

    private static final int ID = 1;
    private static final int KILLED = 137;

    private final ZooKeeperProcesses servers;
    private final MemberProcesses members;

    /// @param directory for the mirror's data and log; it must not exist
    MirrorProcess(Path directory, ZooKeeperProcesses servers) throws IOException {
        this.servers = servers;
        this.members = new MemberProcesses(Files.createDirectory(directory), 1);
    }

    /// The program of the mirror, as users run it.
    public static final class Program {
        private Program() {}

        /// @param args configuration file, id, and the ZooKeeper servers
        public static void main(String[] args) {
            Path killFile = killFile(Path.of(args[0]));
            var log = (Logger) LoggerFactory.getLogger(CutStep.class);
            var appender =
                    new AppenderBase<ILoggingEvent>() {
                        @Override
                        protected void append(ILoggingEvent event) {
                            killIfOrdered(killFile, (CutStep) event.getArgumentArray()[0]);
                        }
                    };
            appender.setContext(log.getLoggerContext());
            appender.start();
            log.addAppender(appender);
            List<String> command = new ArrayList<>(List.of("mirror", "start"));
            command.addAll(Arrays.asList(args).subList(2, args.length));
            command.addAll(List.of("--config", args[0], "--myid", args[1]));
            Main.main(command.toArray(String[]::new));
        }

        /// Called on the cutover's thread, which waits meanwhile.
        private static void killIfOrdered(Path killFile, CutStep done) {
            try {
                if (!Files.exists(killFile)) {
                    return;
                }
                String[] stepAndProcess = Files.readString(killFile).split(" ", -1);
                if (!stepAndProcess[0].equals(done.name())) {
                    return;
                }
                Files.delete(killFile);
                long pid = Long.parseLong(stepAndProcess[1]);
                if (pid == ProcessHandle.current().pid()) {
                    Runtime.getRuntime().halt(KILLED);
                }
                ProcessHandle other = ProcessHandle.of(pid).orElseThrow();
                other.destroyForcibly();
                other.onExit().join();
            } catch (IOException e) {
                throw new AssertionError(e);
            }
        }
    }

    /// Returns the file that names a step and a process id.
    private static Path killFile(Path configFile) {
        return configFile.resolveSibling("kill");
    }

    /// Starts or resumes the mirror.
    void start() throws IOException {
        members.startProgram(ID, Program.class, servers.mirrorSources());
    }

    void kill() {
        members.kill(ID);
    }

    Process process() {
        return members.process(ID);
    }

    /// Kills a process as soon as this step of the next cutover is done.
    void killAfter(CutStep step, Process victim) throws IOException {
        Files.writeString(killFile(members.configFile(ID)), step.name() + " " + victim.pid());
    }

    /// Returns whether the last requested kill has not happened yet.
    boolean isKillPending() {
        return Files.exists(killFile(members.configFile(ID)));
    }

    void assertKilled() {
        assertEquals(KILLED, members.exitCode(ID));
    }

    /// Waits until clients are served, by the mirror or by the member that it has become.
    void awaitReady() throws InterruptedException {
        members.await("mirror", () -> members.isReady(ID));
    }

    /// Returns whether the cutover is done.
    boolean isMember() throws IOException, InterruptedException {
        return members.get(ID, "/v1/mirror").statusCode() == NOT_FOUND;
    }

    /// Returns the status of the response, or [#ENDED].
    ///
    /// @param parameters such as `?whenStopped=20`
    int cut(String parameters) throws IOException {
        return members.post(ID, "/v1/mirror:cut" + parameters, "");
    }

    /// Returns the connect string for clients of the mirror.
    String address() {
        return members.connectString();
    }

    /// Returns the connect string for clients of a ZooKeeper server that also know the mirror.
    String withServer(int id) {
        return servers.address(id) + "," + address();
    }

    @Override
    public void close() {
        members.close();
    }
}
