package dev.ensemble.server.tool;

import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.LogSettings;
import dev.ensemble.server.tool.common.CommandFailure;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/// Entry point of the server's program.
///
/// Does not use picocli itself, so that starting a member does not load it: see
/// [Serve#parseWithoutLibrary].
public final class Main {
    private Main() {}

    /// Runs the command and exits with its exit code.
    public static void main(String[] given) {
        String[] args = withoutZkServer(given);
        try {
            // The JVM has decoded the arguments with this charset, which only the locale sets.
            checkEncoding(
                    args,
                    Charset.forName(
                            System.getProperty("sun.jnu.encoding"), StandardCharsets.US_ASCII));
            LogSettings.of(System.getenv()).apply();
        } catch (IllegalArgumentException e) {
            System.exit(CommandFailure.print(ExitCode.INVALID_INVOCATION, e.getMessage()));
        }
        Serve serve = Serve.parseWithoutLibrary(args);
        System.exit(serve == null ? EnsembleCommand.commandLine().execute(args) : serve.call());
    }

    /// Translates the command of the official image, which Compose files often repeat.
    private static String[] withoutZkServer(String[] args) {
        return Arrays.equals(args, new String[] {"zkServer.sh", "start-foreground"})
                ? new String[] {"serve"}
                : args;
    }

    /// Rejects arguments that would be stored as different bytes from those typed.
    static void checkEncoding(String[] args, Charset decodedWith) {
        for (int i = 0; i < args.length; i++) {
            if (!decodedWith.equals(StandardCharsets.UTF_8)
                    && args[i].chars().anyMatch(c -> c > 127)) {
                throw new IllegalArgumentException(
                        "argument "
                                + (i + 1)
                                + " is not ASCII, but the locale's encoding is "
                                + decodedWith
                                + ": set LC_ALL to an installed UTF-8 locale, such as C.UTF-8");
            }
            if (args[i].indexOf('\ufffd') >= 0) {
                throw new IllegalArgumentException("argument " + (i + 1) + " is invalid UTF-8");
            }
        }
    }
}
