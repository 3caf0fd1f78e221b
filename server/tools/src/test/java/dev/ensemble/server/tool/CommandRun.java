package dev.ensemble.server.tool;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;

/// A command of `ensemble` that a test has run in the test's JVM. A separate process would take
/// about a second of CPU time, and prove no more than the few tests that start one.
///
/// @param output text of both streams
public record CommandRun(int code, String output) {
    /// True in the thread of a command and in those that it starts. Clients of earlier tests may
    /// still log in others.
    private static final InheritableThreadLocal<Boolean> IS_COMMAND =
            new InheritableThreadLocal<>();

    /// Writes the output of a command's threads to one stream, and all other output to another.
    private static final class Sorted extends OutputStream {
        private final OutputStream command;
        private final OutputStream others;

        Sorted(OutputStream command, PrintStream others) {
            this.command = command;
            this.others = others;
        }

        private OutputStream target() {
            return Boolean.TRUE.equals(IS_COMMAND.get()) ? command : others;
        }

        @Override
        public void write(int one) throws IOException {
            target().write(one);
        }

        @Override
        public void write(byte[] bytes, int from, int length) throws IOException {
            target().write(bytes, from, length);
        }
    }

    /// Runs a command to completion.
    public static CommandRun of(String... arguments) {
        var said = new ByteArrayOutputStream();
        PrintStream out = System.out;
        PrintStream err = System.err;
        IS_COMMAND.set(true);
        try (var intoOut = new PrintStream(new Sorted(said, out), true, UTF_8);
                var intoErr = new PrintStream(new Sorted(said, err), true, UTF_8)) {
            System.setOut(intoOut);
            System.setErr(intoErr);
            int code =
                    EnsembleCommand.commandLine()
                            .setOut(new PrintWriter(intoOut, true, UTF_8))
                            .setErr(new PrintWriter(intoErr, true, UTF_8))
                            .execute(arguments);
            return new CommandRun(code, said.toString(UTF_8));
        } finally {
            System.setOut(out);
            System.setErr(err);
            IS_COMMAND.remove();
        }
    }
}
