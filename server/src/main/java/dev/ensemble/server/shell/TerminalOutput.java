package dev.ensemble.server.shell;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.jspecify.annotations.Nullable;

import java.io.Console;
import java.io.PrintStream;
import java.util.Optional;
import java.util.regex.Pattern;

/// Standard output on a terminal. Shows control characters as text, so that the content of a znode
/// cannot control the terminal.
public final class TerminalOutput extends PrintStream {
    private static final Pattern STEERING = Pattern.compile("[\\p{Cc}&&[^\\n\\t]]");

    public TerminalOutput(PrintStream to) {
        super(to, true, UTF_8);
    }

    /// {@return the output for this stream; control characters are passed on unless a terminal
    /// shows them}
    static PrintStream of(PrintStream to) {
        return Optional.ofNullable(System.console()).map(Console::isTerminal).orElse(false)
                ? new TerminalOutput(to)
                : new PrintStream(to, true, UTF_8);
    }

    @Override
    public void println(@Nullable String line) {
        super.println(
                STEERING.matcher(String.valueOf(line))
                        .replaceAll(each -> "\\\\x%02x".formatted((int) each.group().charAt(0))));
    }
}
