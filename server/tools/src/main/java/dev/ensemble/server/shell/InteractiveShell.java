package dev.ensemble.server.shell;

import org.jline.reader.Candidate;
import org.jline.reader.EndOfFileException;
import org.jline.reader.LineReader;
import org.jline.reader.LineReaderBuilder;
import org.jline.reader.ParsedLine;
import org.jline.reader.UserInterruptException;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// The interactive mode of `ensemble cli`: line editing, history, and completion of commands and
/// paths.
final class InteractiveShell {
    private InteractiveShell() {}

    /// Runs commands until the end of the input or `quit`.
    ///
    /// @return always exit code 0, since the user has seen each error
    static int run(Shell shell) throws IOException {
        try (Terminal terminal = TerminalBuilder.builder().system(true).build()) {
            LineReader reader = reader(terminal, shell);
            while (!shell.isQuit()) {
                try {
                    shell.run(reader.readLine(shell.prompt()));
                } catch (UserInterruptException _) {
                    // Ctrl-C discards the line, not the session.
                } catch (EndOfFileException _) {
                    break;
                }
            }
            return Shell.OK;
        }
    }

    private static LineReader reader(Terminal terminal, Shell shell) throws IOException {
        LineReaderBuilder builder =
                LineReaderBuilder.builder()
                        .terminal(terminal)
                        .appName("ensemble")
                        .completer((_, line, candidates) -> complete(shell, line, candidates))
                        // An exclamation mark is ordinary text, not a reference to the history.
                        .option(LineReader.Option.DISABLE_EVENT_EXPANSION, true)
                        // Keep credentials out of the history file.
                        .variable(LineReader.HISTORY_IGNORE, "addauth *");
        String home = System.getenv("HOME");
        if (home != null && Files.isWritable(Path.of(home))) {
            Path directory = Files.createDirectories(Path.of(home, ".ensemble"));
            builder.variable(LineReader.HISTORY_FILE, directory.resolve("cli_history"));
        }
        return builder.build();
    }

    /// Completes the first word to a command, and later words to the path of a znode.
    static void complete(Shell shell, ParsedLine line, List<Candidate> candidates) {
        if (line.wordIndex() == 0) {
            CliCommands.names().forEach(name -> candidates.add(new Candidate(name)));
            return;
        }
        String word = line.word().substring(0, line.wordCursor());
        int slash = word.lastIndexOf('/');
        if (!word.startsWith("/")) {
            return;
        }
        String parent = slash == 0 ? "/" : word.substring(0, slash);
        for (String child : shell.children(parent)) {
            String path = (slash == 0 ? "/" : parent + "/") + child;
            // The candidate may continue with a child, so it is not a complete word.
            candidates.add(new Candidate(path, path, null, null, null, null, false));
        }
    }
}
