package dev.ensemble.server.tool;

import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.Release;
import dev.ensemble.server.shell.Cli;
import dev.ensemble.server.tool.common.CommandFailure;
import dev.ensemble.server.tool.data.Backup;
import dev.ensemble.server.tool.data.BackupSecret;
import dev.ensemble.server.tool.data.Clone;
import dev.ensemble.server.tool.data.ExportData;
import dev.ensemble.server.tool.data.ImportData;
import dev.ensemble.server.tool.data.Inspect;
import dev.ensemble.server.tool.data.Restore;
import dev.ensemble.server.tool.data.SalvageData;
import dev.ensemble.server.tool.diagnosis.DiffCommand;
import dev.ensemble.server.tool.diagnosis.DuCommand;
import dev.ensemble.server.tool.diagnosis.HistoryCommand;
import dev.ensemble.server.tool.diagnosis.LocksCommand;
import dev.ensemble.server.tool.diagnosis.TopCommand;
import dev.ensemble.server.tool.diagnosis.UndoCommand;
import dev.ensemble.server.tool.diagnosis.WhyCommand;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

import java.util.ServiceLoader;

/// The server's `ensemble` command, with all its subcommands.
@Command(
        name = "ensemble",
        description = "A coordination service that speaks ZooKeeper's client protocol.",
        mixinStandardHelpOptions = true,
        versionProvider = EnsembleCommand.Version.class)
public final class EnsembleCommand implements Runnable {
    @Spec private CommandSpec spec = CommandSpec.create();

    /// Returns the command, ready to be executed.
    public static CommandLine commandLine() {
        var line = new CommandLine(new EnsembleCommand());
        line.addSubcommand(new Serve());
        line.addSubcommand(new Check());
        line.addSubcommand(new Status());
        line.addSubcommand(new ConsoleLink());
        line.addSubcommand(new TopCommand());
        line.addSubcommand(new WhyCommand());
        line.addSubcommand(new LocksCommand());
        line.addSubcommand(new DuCommand());
        line.addSubcommand(new Drain());
        line.addSubcommand(new RebalanceCommand());
        line.addSubcommand(new Admin());
        line.addSubcommand(new HistoryCommand());
        line.addSubcommand(new DiffCommand());
        line.addSubcommand(new UndoCommand());
        line.addSubcommand(Cli.commandLine());
        line.addSubcommand(new Inspect());
        line.addSubcommand(new Backup());
        line.addSubcommand(new BackupSecret());
        line.addSubcommand(new Restore());
        line.addSubcommand(new Clone());
        line.addSubcommand(new SalvageData());
        line.addSubcommand(new Migrate());
        line.addSubcommand(new ImportData());
        line.addSubcommand(new ExportData());
        line.addSubcommand(new Mirror());
        for (CommandProvider provider : ServiceLoader.load(CommandProvider.class)) {
            provider.commands().forEach(line::addSubcommand);
        }
        return withZkServerHints(CommandFailure.reportedBy(line));
    }

    /// Makes a program respond to the commands of `zkServer.sh` with a hint at their replacement.
    public static CommandLine withZkServerHints(CommandLine program) {
        IParameterExceptionHandler usual = program.getParameterExceptionHandler();
        return program.setParameterExceptionHandler((e, args) -> {
            String hint = args.length == 0 ? null : zkServerHint(args[0]);
            if (hint == null) {
                return usual.handleParseException(e, args);
            }
            program.getErr().println("ensemble has no command '" + args[0] + "': " + hint);
            program.getErr().flush();
            return ExitCode.INVALID_INVOCATION.number();
        });
    }

    private static @Nullable String zkServerHint(String word) {
        return switch (word) {
            case "start", "start-foreground" ->
                    "'ensemble serve zoo.cfg' runs a server in the foreground; for the background"
                            + " use systemd (systemctl start ensemble)";
            case "stop", "restart" ->
                    "send the server SIGTERM, or use systemd (systemctl " + word + " ensemble)";
            case "print-cmd" ->
                    "'ensemble check zoo.cfg' validates the configuration, and ENSEMBLE_JAVA_OPTS"
                            + " sets JVM options";
            case "version" -> "use 'ensemble --version'";
            default -> null;
        };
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
