package dev.ensemble.server.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.it.MemberProcesses;
import dev.ensemble.server.it.ServerJvm;
import dev.ensemble.server.process.LogSettings;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.FreePorts;
import dev.ensemble.server.testkit.Processes;
import dev.ensemble.server.tool.common.JvmOptions;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// What administrators who ran ZooKeeper on hosts expect of the commands and of environment
/// variables.
@Timeout(1800)
final class HostCommandsIT {
    @TempDir Path directory;

    @Test
    void serverIsCheckedStartedAndAsked() throws Exception {
        int port = FreePorts.take(1)[0];
        Path data = directory.resolve("member");
        String config =
                Files.writeString(
                                directory.resolve("zoo.cfg"),
                                "dataDir=%s\nclientPort=%d\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n"
                                        .formatted(data, port))
                        .toString();
        assertEquals(
                new CommandRun(0, config + " is valid: a standalone server\n"),
                CommandRun.of("check", config));
        assertFalse(Files.exists(data));
        assertEquals(1, CommandRun.of("status", config).code());

        Path log = directory.resolve("log");
        var serve = new ProcessBuilder(MemberProcesses.command("serve", config));
        serve.environment()
                .putAll(Map.of("ENSEMBLE_LOG_FORMAT", "json", "KAFKA_HEAP_OPTS", "-Xmx77m"));
        Process server = Processes.start(serve, log);
        try {
            Await.until("role", () -> CommandRun.of("status", config).code() == 0);
            assertEquals(
                    new CommandRun(0, "Mode: standalone\n"),
                    CommandRun.of("status", "127.0.0.1:" + port));
            assertEquals(0, CommandRun.of("inspect", "identity", data.toString()).code());
            assertEquals(0, listRootByNameWithTwoAddresses(port));
        } finally {
            server.destroyForcibly().waitFor();
        }
        Map<String, Object> first = JSON.std.mapFrom(Files.readAllLines(log).getFirst());
        assertEquals("WARN", first.get("level"));
        assertTrue(
                String.valueOf(first.get("formattedMessage")).contains("-Xmx77m has no effect"),
                first::toString);
    }

    private int listRootByNameWithTwoAddresses(int port) throws Exception {
        Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.9 zk\n127.0.0.1 zk\n");
        List<String> command =
                ServerJvm.command(
                        List.of("-Djdk.net.hosts.file=" + hosts),
                        Main.class.getName(),
                        "cli",
                        "-server",
                        "zk:" + port,
                        "ls",
                        "/");
        return Processes.run(new ProcessBuilder(command)).code();
    }

    @Test
    void checkRejectsWhatAStartWouldReject() throws Exception {
        Path file =
                Files.writeString(
                        directory.resolve("zoo.cfg"),
                        "dataDir=%s\nsecureClientPort=2281\nssl.keyStore.location=/missing.pem\nssl.trustStore.location=/missing.pem\n"
                                .formatted(directory));
        CommandRun run = CommandRun.of("check", file.toString());
        assertEquals(2, run.code());
        assertTrue(run.output().contains("/missing.pem"), run::output);
    }

    @Test
    void wordsOfZkServerNameTheirReplacement() {
        CommandRun run = CommandRun.of("start", "zoo.cfg");
        assertEquals(2, run.code());
        assertTrue(run.output().contains("ensemble serve zoo.cfg"), run::output);
    }

    @Test
    void argumentsThatTheLocaleHasChangedAreRejected() {
        Main.checkEncoding(new String[] {"Grüße"}, StandardCharsets.UTF_8);
        Main.checkEncoding(new String[] {"plain"}, StandardCharsets.US_ASCII);
        assertThrows(
                IllegalArgumentException.class,
                () -> Main.checkEncoding(new String[] {"Grüße"}, StandardCharsets.ISO_8859_1));
        assertThrows(
                IllegalArgumentException.class,
                () -> Main.checkEncoding(new String[] {"Gr\ufffd"}, StandardCharsets.UTF_8));
    }

    @Test
    void zooKeepersLogLevelsApply() {
        assertEquals(Level.ERROR, LogSettings.of(Map.of("ZOO_LOG_LEVEL", "error")).level());
        assertEquals(Level.WARN, LogSettings.of(Map.of("ZOO_LOG4J_PROP", "WARN,CONSOLE")).level());
        assertEquals(
                Level.DEBUG,
                LogSettings.of(Map.of("JVMFLAGS", "-Dzookeeper.root.logger=DEBUG,CONSOLE"))
                        .level());
        assertEquals(
                Level.INFO,
                LogSettings.of(Map.of("ENSEMBLE_LOG_LEVEL", "INFO", "ZOO_LOG_LEVEL", "ERROR"))
                        .level());
        assertThrows(
                IllegalArgumentException.class,
                () -> LogSettings.of(Map.of("ZOO_LOG_LEVEL", "loud")));
    }

    @Test
    void onlyOptionsWithoutEffectAreReportedAndWithoutTheirValues() {
        var environment =
                Map.of(
                        "JVMFLAGS",
                        "-Xmx1g -Dzookeeper.skipACL=no -Djava.security.krb5.conf=/k"
                                + " -Djavax.net.ssl.keyStorePassword=secret");
        assertEquals(
                List.of(
                        "JVMFLAGS is not passed to the JVM, so -Djavax.net.ssl.keyStorePassword has"
                                + " no effect: use ENSEMBLE_JAVA_OPTS, or JDK_JAVA_OPTIONS in a"
                                + " container"),
                JvmOptions.ignored(environment, () -> List.of("-Xmx1g")));
    }
}
