package dev.ensemble.cli.local;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

import java.nio.file.Path;
import java.util.concurrent.Callable;

/// `ensemble check`: validates a `zoo.cfg` or an `Ensemble` resource.
@Command(
        name = "check",
        description =
                "Validates a zoo.cfg, or an Ensemble in a .yaml file, without starting anything."
                        + " Exits with 0 if it is valid.",
        mixinStandardHelpOptions = true)
public final class CheckCommand implements Callable<Integer> {
    @Spec private CommandSpec command = CommandSpec.create();

    @Parameters(paramLabel = "FILE", description = "The file to validate.")
    private Path file = Path.of("");

    @Mixin private ServerTarget server = new ServerTarget();

    @Override
    public Integer call() {
        if (!file.toString().matches("(?i).*\\.ya?ml")) {
            return server.run("check", file.toString());
        }
        command.commandLine()
                .getOut()
                .println(file + " is valid: Ensemble " + EnsembleFile.read(file).name());
        return 0;
    }
}
