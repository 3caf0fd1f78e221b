package dev.ensemble.cli.local;

import dev.ensemble.server.tool.EnsembleCommand;
import dev.ensemble.server.tool.common.MyidOption;

import picocli.CommandLine.Mixin;

import java.util.ArrayList;
import java.util.List;

/// Delegates a command about one server to the server's own program.
final class ServerTarget {
    @Mixin private MyidOption myid = new MyidOption();

    /// Returns the exit code of the server's command.
    int run(String command, String target, String... options) {
        List<String> arguments = new ArrayList<>(List.of(command));
        arguments.addAll(List.of(options));
        myid.value().ifPresent(id -> arguments.add("--myid=" + id));
        arguments.addAll(List.of("--", target));
        return EnsembleCommand.commandLine().execute(arguments.toArray(String[]::new));
    }
}
