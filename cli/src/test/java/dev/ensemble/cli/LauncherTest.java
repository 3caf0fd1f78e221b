package dev.ensemble.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.tool.EnsembleCommand;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// The launcher passes every command of the server to the server's own program.
final class LauncherTest {
    private static final Pattern WORDS_OF_THE_SERVER =
            Pattern.compile("(?m)^ +([a-z| -]+)\\)\\s+start server ");

    @Test
    void launcherKnowsEveryCommand() throws IOException {
        String text = Files.readString(Path.of("../release/ensemble"));
        Set<String> reached =
                WORDS_OF_THE_SERVER
                        .matcher(text)
                        .results()
                        .flatMap(found -> Pattern.compile(" \\| ").splitAsStream(found.group(1)))
                        .collect(Collectors.toCollection(TreeSet::new));
        var expected = new TreeSet<>(EnsembleCommand.commandLine().getSubcommands().keySet());
        // A command that both programs have, such as `status`, goes to the one that includes the
        // other.
        expected.removeAll(Main.commandLine().getSubcommands().keySet());
        assertEquals(expected, reached);
    }
}
