package dev.ensemble.cli;

import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

import java.util.concurrent.Callable;

/// `ensemble completion`: prints a completion script for bash and zsh.
@Command(
        name = "completion",
        description = "Prints a completion script for bash and zsh.",
        mixinStandardHelpOptions = true,
        footer = {"", "In ~/.bashrc (or ~/.zshrc):  source <(ensemble completion)"})
final class Completion implements Callable<Integer> {
    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() {
        spec.commandLine().getOut().println(AutoComplete.bash("ensemble", Main.allCommands()));
        return CommandLine.ExitCode.OK;
    }
}
