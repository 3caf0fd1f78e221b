package dev.ensemble.cli;

import dev.ensemble.cli.kubectl.KubectlPlugin;
import dev.ensemble.cli.local.CheckCommand;
import dev.ensemble.cli.local.DownCommand;
import dev.ensemble.cli.local.StatusCommand;
import dev.ensemble.cli.local.UpCommand;
import dev.ensemble.operator.tool.OperatorCommand;
import dev.ensemble.server.tool.EnsembleCommand;
import dev.ensemble.server.tool.common.CommandFailure;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// Entry point of the `ensemble` command.
///
/// For the server's commands the launchers start the server's own program instead, so that a member
/// loads nothing else.
@Command(
        name = "ensemble",
        description = {
            "Runs Ensembles on this machine or on Kubernetes: a coordination service that speaks"
                    + " ZooKeeper's client protocol."
        },
        mixinStandardHelpOptions = true,
        versionProvider = EnsembleCommand.Version.class,
        subcommands = {
            UpCommand.class,
            DownCommand.class,
            StatusCommand.class,
            CheckCommand.class,
            KubectlPlugin.class,
            OperatorCommand.class,
            Completion.class
        })
public final class Main implements Runnable {
    @Spec private CommandSpec spec = CommandSpec.create();

    public static void main(String[] args) {
        CommandLine own = commandLine();
        // Building the server's commands takes time, which `up` and `status` should not spend.
        boolean isOwn = args.length > 0 && own.getSubcommands().containsKey(args[0]);
        CommandLine program = isOwn ? own : allCommands();
        int code = program.execute(args);
        // PrintWriter flushes automatically only after println.
        program.getOut().flush();
        System.exit(code);
    }

    /// Returns the commands of this module, which report a [CommandFailure] without a stack trace.
    static CommandLine commandLine() {
        return CommandFailure.reportedBy(new CommandLine(new Main()));
    }

    /// Returns the commands of this module and those of the server.
    static CommandLine allCommands() {
        CommandLine all = commandLine();
        EnsembleCommand.commandLine()
                .getSubcommands()
                .forEach((name, command) -> {
                    // This module's `status` and `check` include the server's.
                    if (!all.getSubcommands().containsKey(name)) {
                        all.addSubcommand(name, command);
                    }
                });
        return EnsembleCommand.withZkServerHints(all);
    }

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "Missing command");
    }
}
