package dev.ensemble.server.tool;

import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.tls.TlsFailure;
import dev.ensemble.server.tool.common.AdminResponse;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;

/// `ensemble drain`: takes the member on this host out of service and returns when it has no
/// clients left. The preStop hook of a pod runs it.
@Command(
        name = "drain",
        description =
                "Takes the running server out of service and waits until all its clients have"
                        + " left.",
        mixinStandardHelpOptions = true)
final class Drain implements Callable<Integer> {

    @Option(
            names = "--config",
            paramLabel = "FILE",
            required = true,
            description = "The configuration file of the running server.")
    private Path file = Path.of("zoo.cfg");

    @Option(
            names = "--timeout",
            paramLabel = "SECONDS",
            defaultValue = "25",
            description = "How long to wait, ${DEFAULT-VALUE} by default.")
    private int timeoutSeconds;

    @Override
    public Integer call() {
        Duration silence = Duration.ofSeconds(timeoutSeconds);
        try (AdminResponse answer =
                AdminResponse.fromLocalMember(file, "POST", Route.DRAIN.path(), silence)) {
            System.out.println(AdminResponse.reason(answer.text()));
            return answer.status() == 200
                    ? ExitCode.NORMAL.number()
                    : ExitCode.UNEXPECTED_ERROR.number();
        } catch (InvalidConfig | IllegalArgumentException e) {
            System.err.println(e.getMessage());
            return ExitCode.INVALID_INVOCATION.number();
        } catch (IOException | TlsFailure e) {
            System.err.println("cannot drain the server: " + FileProblem.describe(e));
            return ExitCode.UNEXPECTED_ERROR.number();
        }
    }
}
