package dev.ensemble.cli;

import dev.ensemble.server.tool.EnsembleCommand;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.util.ArrayList;
import java.util.List;

/// Passes a command about one server on to the server's own program.
final class ServerTarget {
    @Option(
            names = "--myid",
            paramLabel = "N",
            description = "With a zoo.cfg: the member's id, if it has no myid file.")
    private @Nullable Integer myid;

    /// Returns the exit code of the server's command.
    int run(String command, String target, String... options) {
        List<String> arguments = new ArrayList<>(List.of(command));
        arguments.addAll(List.of(options));
        if (myid != null) {
            arguments.add("--myid=" + myid);
        }
        arguments.addAll(List.of("--", target));
        return EnsembleCommand.commandLine().execute(arguments.toArray(String[]::new));
    }
}
