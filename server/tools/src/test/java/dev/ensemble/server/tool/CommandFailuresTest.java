package dev.ensemble.server.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.shell.TerminalOutput;
import dev.ensemble.server.shell.client.ConnectString;
import dev.ensemble.server.testkit.FreePorts;
import dev.ensemble.server.tool.common.AdminOptions;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Runs every command with a missing file, a directory, or a malformed file. The error message must
/// name the file and explain the problem in words, not just with the text of an exception.
final class CommandFailuresTest {
    private static final int UNUSED_PORT = FreePorts.take();

    @TempDir private Path dir = Path.of("");

    /// Runs a command that must fail.
    ///
    /// @return its output on standard error
    private String failure(List<String> words) {
        var said = new ByteArrayOutputStream();
        PrintStream before = System.err;
        int code;
        try (var err = new PrintStream(said, true, UTF_8)) {
            System.setErr(err);
            CommandLine line =
                    EnsembleCommand.commandLine().setErr(new PrintWriter(err, true, UTF_8));
            code = line.execute(words.toArray(String[]::new));
        } finally {
            System.setErr(before);
        }
        String text = said.toString(UTF_8);
        assertNotEquals(0, code, text);
        return text;
    }

    /// Every command with each file or directory that it takes: FILE is the one that cannot be
    /// used.
    static List<String> commands() {
        return List.of(
                "serve FILE",
                "check FILE",
                "status FILE",
                "admin apply-members --config FILE",
                "admin raise-feature-level --config FILE",
                "admin scrub --config FILE",
                "salvage DIR/out --config FILE",
                "clone --config FILE",
                "drain --config FILE",
                "top --config FILE",
                "top --dir FILE",
                "top --token-file FILE --admin 127.0.0.1:PORT",
                "top --ca-file FILE --token-file TOKEN --admin https://127.0.0.1:PORT",
                "backup DIR/out --config FILE",
                "backup DIR/out --from http://127.0.0.1:1 --secret-file FILE",
                "restore FILE --config GOOD --myid 1",
                "restore GOOD --config FILE --myid 1",
                "import zookeeper FILE --config GOOD --myid 1",
                "import zookeeper DIR --config FILE --myid 1",
                "export zookeeper DIR/out --config FILE",
                "export zookeeper DIR/out --backup FILE",
                "mirror start 127.0.0.1:1:1 --config FILE",
                "migrate FILE --stop true",
                "migrate FILE --check",
                "migrate FILE --back",
                "mirror status --config FILE",
                "mirror cut --config FILE",
                "inspect backup FILE",
                "inspect zookeeper FILE",
                "inspect backup s3://bucket/key --s3-credentials FILE",
                "backup s3://bucket/key --s3-credentials FILE --config GOOD",
                "restore s3://bucket/key --s3-credentials FILE --config GOOD --myid 1",
                "export zookeeper DIR/out --s3-credentials FILE --backup s3://bucket/key",
                "inspect zookeeper s3://bucket/folder --s3-credentials FILE",
                "import zookeeper s3://bucket/folder --s3-credentials FILE --config GOOD --myid 1",
                "inspect log FILE",
                "inspect state FILE",
                "inspect identity FILE",
                "cli -client-configuration FILE ls /",
                "cli --jaas FILE -server 127.0.0.1:PORT ls /",
                "backup-secret FILE/secret");
    }

    @Test
    void everyFileOfEveryCommandIsTried() {
        var files = new ArrayList<String>();
        collectFiles(EnsembleCommand.commandLine().getCommandSpec(), "", files);
        assertTrue(files.contains("serve"), files::toString);
        for (String each : files) {
            String[] words = each.split(" --?", 2);
            assertTrue(
                    commands().stream()
                            .filter(command -> command.startsWith(words[0] + " "))
                            .anyMatch(command ->
                                    words.length == 1
                                            || command.contains("-" + words[1] + " FILE")),
                    () -> each + " is not in the list of commands above");
        }
    }

    /// Collects the arguments that name files or directories to read, such as `backup --config`.
    private static void collectFiles(CommandSpec command, String name, List<String> files) {
        for (ArgSpec each : command.args()) {
            String option = each instanceof OptionSpec named ? " " + named.longestName() : "";
            boolean isFile =
                    each.type() == Path.class || each.paramLabel().matches("FILE|DIR|CONFIG");
            if (isFile && !option.matches(" --(chart|report|scratch)")) {
                // All commands for the admin port have these options from one class.
                boolean isShared =
                        command.mixins().values().stream()
                                .anyMatch(mixin ->
                                        mixin.userObject() instanceof AdminOptions
                                                && mixin.args().contains(each));
                files.add((isShared ? "top" : name) + option);
            }
        }
        command.subcommands()
                .forEach((word, sub) ->
                        collectFiles(sub.getCommandSpec(), (name + " " + word).strip(), files));
    }

    @ParameterizedTest
    @MethodSource("commands")
    void errorNamesTheFile(String command) throws IOException {
        Path good = dir.resolve("good.cfg");
        Files.writeString(
                good, "dataDir=" + dir.resolve("d") + "\nclientPort=1\nserver.1=127.0.0.1:2:3\n");
        Path token = Files.writeString(dir.resolve("token"), "x");
        Path directory = Files.createDirectory(dir.resolve("folder"));
        Path malformed = Files.write(dir.resolve("malformed"), new byte[] {'a', '=', (byte) 0xe9});
        for (Path file : List.of(dir.resolve("missing"), directory, malformed)) {
            if (file.equals(directory)
                    && command.matches("inspect (log|st|id).*|backup-secret.*")) {
                continue; // These commands take a directory.
            }
            if (file.equals(malformed) && command.contains("--secret-file")) {
                continue; // Any text is a valid secret.
            }
            List<String> words =
                    Arrays.stream(command.split(" ", -1))
                            .map(word ->
                                    word.replace("FILE", "" + file)
                                            .replace("GOOD", "" + good)
                                            .replace("TOKEN", "" + token)
                                            .replace("PORT", "" + UNUSED_PORT)
                                            .replace("DIR", "" + dir))
                            .toList();
            String said = failure(words);
            assertTrue(said.contains(file.toString()), said);
            assertFalse(said.contains("Exception"), said);
            assertFalse(said.contains("\tat "), said);
            String name = file.toString();
            assertFalse(said.strip().endsWith(": " + name) || said.strip().equals(name), said);
        }
    }

    @Test
    void errorExplainsDeniedPermission() {
        String user = System.getProperty("user.name");
        assertEquals(
                "/a is not accessible to user "
                        + user
                        + ", which this process runs as: permission denied",
                FileProblem.describe(new AccessDeniedException("/a")));
    }

    @Test
    void backupRejectsHttpsUrlsAndMissingPorts() throws IOException {
        Path secret = Files.writeString(dir.resolve("s"), "x");
        for (String url : List.of("https://127.0.0.1:1", "http://127.0.0.1")) {
            String said =
                    failure(
                            List.of(
                                    "backup",
                                    dir + "/o",
                                    "--from",
                                    url,
                                    "--secret-file",
                                    "" + secret));
            assertTrue(said.startsWith("--from " + url + ": it must be http://HOST:PORT"), said);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "::1:2191, ::1, 2191",
        "::1, ::1, 2181",
        "[::1]:2191, ::1, 2191",
        "2001:db8::1, 2001:db8::1, 2181",
        "2001:db8:0:0:0:0:0:1:12181, 2001:db8:0:0:0:0:0:1, 12181",
        "zk:2191, zk, 2191"
    })
    void lastColonSeparatesThePort(String text, String host, int port) {
        var address = ConnectString.parse(text).addresses().getFirst();
        assertEquals(host, address.getHostString());
        assertEquals(port, address.getPort());
    }

    @Test
    void controlCharactersAreShownAsText() {
        var shown = new ByteArrayOutputStream();
        new TerminalOutput(new PrintStream(shown, true, UTF_8)).println("a\u001b[2J\u009bé\tb");
        assertEquals("a\\u001b[2J\\u009bé\tb" + System.lineSeparator(), shown.toString(UTF_8));
    }
}
