package dev.ensemble.server.shell;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.ensemble.server.text.Text;

import org.jspecify.annotations.Nullable;

import java.io.PrintStream;

/// Standard output on a terminal. Shows control characters as text, so that the content of a znode
/// cannot control the terminal.
public final class TerminalOutput extends PrintStream {

    public TerminalOutput(PrintStream to) {
        super(to, true, UTF_8);
    }

    /// Returns the output for this stream; control characters pass through unless the stream is a
    /// terminal.
    static PrintStream of(PrintStream to) {
        return Text.terminal() != null ? new TerminalOutput(to) : new PrintStream(to, true, UTF_8);
    }

    @Override
    public void println(@Nullable String line) {
        super.println(Text.lines(String.valueOf(line)));
    }
}
