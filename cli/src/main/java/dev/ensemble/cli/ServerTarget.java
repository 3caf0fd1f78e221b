package dev.ensemble.cli;

import dev.ensemble.server.tool.EnsembleCommand;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

/// Passes a command about one server on to the server's own program.
final class ServerTarget {
    @Option(
            names = "--myid",
            paramLabel = "N",
            description = "With a zoo.cfg: the member's id, if it has no myid file.")
    private @Nullable Integer myid;

    /// Returns the exit code of the server's command.
    int run(String command, String target) {
        return myid == null
                ? EnsembleCommand.commandLine().execute(command, "--", target)
                : EnsembleCommand.commandLine().execute(command, "--myid=" + myid, "--", target);
    }
}
