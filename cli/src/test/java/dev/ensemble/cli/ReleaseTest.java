package dev.ensemble.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.ensemble.operator.tool.Release;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A release has the same version everywhere, and its launcher works from any location. A fake Java
/// runtime prints its arguments.
final class ReleaseTest {
    private static final Path ROOT = Path.of("..");

    @TempDir private Path temp;
    private Path home = Path.of("");

    @BeforeEach
    void unpack() throws IOException {
        home = temp.resolve("a folder/ensemble-1");
        Path java = home.resolve("lib/runtime/bin/java");
        Files.createDirectories(java.getParent());
        Files.createDirectories(home.resolve("bin"));
        for (String script : List.of("release/ensemble", "kubectl-ensemble")) {
            Path from = ROOT.resolve(script);
            Files.copy(from, home.resolve("bin").resolve(from.getFileName()));
        }
        Files.writeString(java, "#!/bin/sh\nprintf '%s\\n' \"$@\"\n");
        assertTrue(java.toFile().setExecutable(true));
        Files.writeString(home.resolve("lib/server.jars"), "a.jar\nb.jar\n");
        Files.writeString(home.resolve("lib/cli.jars"), "c.jar\n");
        Files.writeString(home.resolve("lib/server.aot"), "");
    }

    private List<String> run(String... command) throws Exception {
        var builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put("ENSEMBLE_JAVA_OPTS", "-Xmx1g -Dx=y");
        Process process = builder.start();
        List<String> lines =
                new String(process.getInputStream().readAllBytes(), UTF_8).lines().toList();
        assertEquals(0, process.waitFor(), lines::toString);
        return lines;
    }

    @Test
    void memberGetsTheHeapOfZooKeepersVariablesUnlessOursSetsOne() throws Exception {
        List<String> called =
                run(
                        "env",
                        "ZK_SERVER_HEAP=100",
                        "JVMFLAGS=-Xmx200m -Da=b",
                        home + "/bin/ensemble",
                        "start-foreground",
                        "zoo.cfg");
        assertEquals(
                List.of("-Xmx100m", "-Xmx200m", "-Xmx1g"),
                called.stream().filter(each -> each.startsWith("-Xmx")).toList());
        assertEquals(List.of("serve", "zoo.cfg"), called.subList(called.size() - 2, called.size()));
    }

    @ParameterizedTest
    @CsvSource({"import", "restore", "backup"})
    void dataCommandsGetTheHeapAndCollectorOfAMember(String command) throws Exception {
        List<String> called =
                run("env", "JVMFLAGS=-Xms200m -Xmx200m", home + "/bin/ensemble", command);
        assertEquals(
                List.of("-Xmx200m", "-Xmx1g"),
                called.stream().filter(each -> each.startsWith("-Xm")).toList());
        assertTrue(called.contains("-XX:+AlwaysActAsServerClassMachine"), called::toString);
    }

    @Test
    void usersCollectorReplacesThatOfShortCommands() throws Exception {
        List<String> called =
                run("env", "ENSEMBLE_JAVA_OPTS=-XX:+UseG1GC", home + "/bin/ensemble", "cli");
        int ours = called.indexOf("@" + home.toRealPath() + "/lib/short.options");
        assertTrue(ours >= 0 && ours < called.indexOf("-XX:-UseSerialGC"), called::toString);
    }

    @Test
    void localeIsUtf8() throws Exception {
        Files.writeString(home.resolve("lib/runtime/bin/java"), "#!/bin/sh\necho \"$LC_ALL\"\n");
        assertEquals(List.of("C.UTF-8"), run("env", "LC_ALL=C", home + "/bin/ensemble", "cli"));
        assertEquals(List.of("C.utf8"), run("env", "LC_ALL=C.utf8", home + "/bin/ensemble", "cli"));
    }

    @Test
    void memberHasItsOptionsAndOnlyTheServersJars() throws Exception {
        Path link =
                Files.createSymbolicLink(temp.resolve("ensemble"), home.resolve("bin/ensemble"));
        List<String> called = run(link.toString(), "serve", "my zoo.cfg");
        String app = home.toRealPath() + "/lib/app/";
        assertEquals(
                List.of("-cp", app + "a.jar:" + app + "b.jar"),
                called.subList(called.indexOf("-cp"), called.indexOf("-cp") + 2));
        assertEquals(
                List.of("dev.ensemble.server.tool.Main", "serve", "my zoo.cfg"),
                called.subList(called.size() - 3, called.size()));
        assertTrue(
                called.containsAll(
                        List.of(
                                "@" + home.toRealPath() + "/lib/common.options",
                                "@" + home.toRealPath() + "/lib/member.options",
                                "-Xmx1g",
                                "-Dx=y",
                                "-XX:AOTCache=" + home.toRealPath() + "/lib/server.aot")),
                called::toString);
    }

    @Test
    void kubectlPluginIsACommand() throws Exception {
        Path link =
                Files.createSymbolicLink(
                        temp.resolve("kubectl-ensemble"), home.resolve("bin/kubectl-ensemble"));
        List<String> called = run(link.toString(), "why", "orders");
        assertEquals(
                List.of("dev.ensemble.cli.Main", "kubectl", "why", "orders"),
                called.subList(called.size() - 4, called.size()));
    }

    @ParameterizedTest
    @CsvSource({
        "operator/api/pom.xml, '<version>(.*)</version>'",
        "charts/ensemble/Chart.yaml, 'version: (.*)'",
        "charts/ensemble/Chart.yaml, 'appVersion: (.*)'",
        "charts/ensemble-operator/Chart.yaml, 'version: (.*)'",
        "charts/ensemble-operator/Chart.yaml, 'appVersion: (.*)'",
        "CHANGELOG.md, '## (.*)'",
    })
    void everyPartHasTheSameVersion(String file, String line) throws IOException {
        Matcher found =
                Pattern.compile("(?m)^ *" + line + "$")
                        .matcher(Files.readString(ROOT.resolve(file)));
        assertTrue(found.find(), () -> "no such line in " + file);
        assertEquals(Release.current().version(), found.group(1));
    }
}
