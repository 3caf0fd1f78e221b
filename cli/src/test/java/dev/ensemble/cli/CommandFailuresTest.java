package dev.ensemble.cli;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import picocli.CommandLine.Model.CommandSpec;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Runs this module's commands with unusable files and directories. The message must name the file
/// and explain the problem in words. The server's commands have their own test.
final class CommandFailuresTest {
    @TempDir private Path dir = Path.of("");

    /// Every command with each file or directory that it takes. FILE stands for the unusable one.
    static List<String> commands() {
        return List.of("up --file FILE", "status --dir FILE", "down --dir FILE");
    }

    @Test
    void everyFileOfEveryCommandIsTried() {
        var files = new ArrayList<String>();
        collectFiles(Main.commandLine().getCommandSpec(), "", files);
        assertTrue(files.contains("up --file"), files::toString);
        for (String each : files) {
            assertTrue(
                    commands().contains(each + " FILE"),
                    () -> each + " is not in the list of commands above");
        }
    }

    /// Collects the options that name files or directories, except outputs and those that another
    /// program reads.
    private static void collectFiles(CommandSpec command, String name, List<String> files) {
        command.options().stream()
                .filter(option -> option.type() == Path.class)
                .map(option -> name + " " + option.longestName())
                .filter(option ->
                        !option.equals("up --dir")
                                && !option.equals("kubectl report --output")
                                && !option.equals("kubectl cli --client-configuration"))
                .forEach(files::add);
        command.subcommands()
                .forEach((word, sub) ->
                        collectFiles(sub.getCommandSpec(), (name + " " + word).strip(), files));
    }

    @ParameterizedTest
    @MethodSource("commands")
    void errorNamesTheFile(String command) throws IOException {
        Path malformed = Files.writeString(dir.resolve("malformed"), "kind: [Ensemble\n");
        Path directory = Files.createDirectory(dir.resolve("folder"));
        for (Path file : List.of(dir.resolve("missing"), directory, malformed)) {
            var said = new StringWriter();
            String[] words =
                    Arrays.stream(command.split(" ", -1))
                            .map(word -> word.replace("FILE", "" + file))
                            .toArray(String[]::new);
            int code = Main.commandLine().setErr(new PrintWriter(said, true)).execute(words);
            assertNotEquals(0, code, command);
            String text = said.toString();
            assertTrue(text.contains(file.toString()), text);
            assertFalse(text.contains("Exception"), text);
            assertFalse(text.contains("\tat "), text);
            assertFalse(text.strip().endsWith(": " + file), text);
        }
    }
}
