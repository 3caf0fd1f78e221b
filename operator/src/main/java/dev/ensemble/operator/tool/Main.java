package dev.ensemble.operator.tool;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// Entry point of the operator's image.
@Command(
        name = "ensemble-operator",
        description = "Runs Ensembles on Kubernetes.",
        mixinStandardHelpOptions = true,
        subcommands = OperatorCommand.class)
public final class Main implements Runnable {
    @Spec private CommandSpec spec = CommandSpec.create();

    public static void main(String[] args) {
        var line = new CommandLine(new Main());
        line.getCommandSpec().version("ensemble " + Release.current().version());
        System.exit(line.execute(args));
    }

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "Missing command");
    }
}
