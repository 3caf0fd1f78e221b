package dev.ensemble.server.tool;

import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.Release;
import dev.ensemble.server.shell.Cli;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

import java.util.ServiceLoader;

/// The command `ensemble` of the server, with all its subcommands.
@Command(
        name = "ensemble",
        description = "A coordination service that speaks ZooKeeper's client protocol.",
        mixinStandardHelpOptions = true,
        versionProvider = EnsembleCommand.Version.class)
public final class EnsembleCommand implements Runnable {
    @Spec private CommandSpec spec = CommandSpec.create();

    /// {@return the command, ready to be executed}
    public static CommandLine commandLine() {
        var line = new CommandLine(new EnsembleCommand());
        line.addSubcommand(new Serve());
        line.addSubcommand(new Drain());
        line.addSubcommand(new Admin());
        line.addSubcommand(Cli.commandLine());
        line.addSubcommand(new Inspect());
        line.addSubcommand(new Backup());
        line.addSubcommand(new BackupSecret());
        line.addSubcommand(new Restore());
        line.addSubcommand(new SalvageData());
        line.addSubcommand(new Migrate());
        line.addSubcommand(new ImportData());
        line.addSubcommand(new ExportData());
        line.addSubcommand(new Mirror());
        for (CommandProvider provider : ServiceLoader.load(CommandProvider.class)) {
            provider.commands().forEach(line::addSubcommand);
        }
        line.setExecutionExceptionHandler((e, command, _) -> {
            command.getErr().println(command.getCommandName() + ": " + FileProblem.describe(e));
            return ExitCode.UNEXPECTED_ERROR.number();
        });
        return line;
    }

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "No command given. See: ensemble --help");
    }

    /// The output of `--version`.
    public static final class Version implements IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {"ensemble " + Release.current().version()};
        }
    }
}
