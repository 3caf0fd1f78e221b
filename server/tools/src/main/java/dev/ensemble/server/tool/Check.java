package dev.ensemble.server.tool;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.node.Preflight;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.tool.common.MyidOption;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.nio.file.Path;
import java.util.concurrent.Callable;

/// `ensemble check`: validates a member's configuration without starting it.
@Command(
        name = "check",
        description =
                "Validates a zoo.cfg and the key stores that it refers to,"
                        + " without starting a server or changing a file.",
        mixinStandardHelpOptions = true,
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:it is valid, possibly with warnings",
            "2:it is invalid",
            "3:the data directory holds ZooKeeper's data, which must be imported first"
        })
final class Check implements Callable<Integer> {
    @Parameters(paramLabel = "FILE", description = "The configuration file.")
    private Path file = Path.of("zoo.cfg");

    @Mixin private MyidOption myid = new MyidOption();

    @Override
    public Integer call() throws InvalidConfig, StartFailure {
        Config config = myid.load(file);
        Preflight.check(config).forEach(warning -> System.err.println("warning: " + warning));
        Config.Membership members = config.membership();
        System.out.println(
                file
                        + " is valid: "
                        + (members.standalone()
                                ? "a standalone server"
                                : "member "
                                        + config.myid()
                                        + " of "
                                        + members.declared().members().keySet()));
        return ExitCode.NORMAL.number();
    }
}
