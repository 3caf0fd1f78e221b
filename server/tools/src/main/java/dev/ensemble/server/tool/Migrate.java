package dev.ensemble.server.tool;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.migrate.HostCheck;
import dev.ensemble.server.migrate.Migration;
import dev.ensemble.server.migrate.Rollback;
import dev.ensemble.server.node.ServerNode;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.tool.common.JvmOptions;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.Callable;

/// `ensemble migrate`: replaces the ZooKeeper server of this host, or rolls back to it.
@Command(
        name = "migrate",
        description = {
            "Replaces the running ZooKeeper server of this host, 3.4 to 3.9, and continues as a"
                    + " member with its ports, settings, data and sessions.",
            "Run the same command on every host, observers too, as ZooKeeper's user. No server is"
                + " stopped before all hosts have verified the data. After an interruption, run it"
                + " again."
        },
        mixinStandardHelpOptions = true,
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:the member was stopped, --check found no problem, or --back is done",
            "1:the migration cannot continue; the message explains what to do",
            "2:the command or the configuration is invalid",
            "3:the data directory cannot be used"
        })
final class Migrate implements Callable<Integer> {
    @Parameters(
            paramLabel = "CONFIG",
            description = "The zoo.cfg of the ZooKeeper server on this host.")
    private Path file = Path.of("");

    @Option(
            names = "--stop",
            paramLabel = "COMMAND",
            description =
                    "Shell command that stops ZooKeeper on this host and keeps it from restarting."
                            + " With --back: one that stops Ensemble.")
    private @Nullable String stop;

    @Option(
            names = "--check",
            description =
                    "Print the state of this host and the plan, and change nothing. With --back:"
                            + " check that this host can go back.")
    private boolean check;

    @Option(
            names = "--back",
            description =
                    "Go back to ZooKeeper with all data, during or after a migration, or after an"
                            + " import. Run it on every host.")
    private boolean back;

    @Option(
            names = "--start",
            paramLabel = "COMMAND",
            description = "With --back: shell command that starts ZooKeeper on this host.")
    private @Nullable String start;

    @Option(
            names = "--jvm-options",
            paramLabel = "FLAGS",
            description = "ZooKeeper's -D flags, in place of those of its running process.")
    private @Nullable String jvmOptions;

    @Option(
            names = "--ignore-digest",
            description = "Continue even if the digest of all znodes differs from ZooKeeper's.")
    private boolean ignoreDigest;

    @Override
    public Integer call() throws InvalidConfig, StartFailure, IOException, InterruptedException {
        Serve.cacheNamesBriefly();
        Map<String, String> options = JvmOptions.ofZooKeeper();
        if (!back && start != null) {
            throw new InvalidConfig("--start needs --back");
        }
        if (back) {
            Config config = Config.load(file, OptionalInt.empty(), options);
            if (check) {
                Rollback.printPlan(config, System.out);
            } else {
                Rollback.run(config, stop, start);
            }
            return ExitCode.NORMAL.number();
        }
        if (check) {
            HostCheck.run(file, options, jvmOptions).printPlan(System.out, stop);
            return ExitCode.NORMAL.number();
        }
        if (stop == null || stop.isBlank()) {
            throw new InvalidConfig(
                    "--stop is missing: give the command that stops ZooKeeper on this host,"
                            + " such as --stop 'systemctl disable --now zookeeper'");
        }
        HostCheck checked = HostCheck.run(file, options, jvmOptions);
        Serve.haltOnUncaughtException();
        ServerNode member = Migration.run(checked, options, stop, ignoreDigest);
        return Serve.run(() -> member);
    }
}
