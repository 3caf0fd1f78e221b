package dev.ensemble.server.shell;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.ensemble.server.auth.login.SaslLogin;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.shell.client.Client;
import dev.ensemble.server.tls.TlsDialer;
import dev.ensemble.server.tls.TlsFailure;

import io.netty.util.internal.logging.InternalLoggerFactory;
import io.netty.util.internal.logging.JdkLoggerFactory;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

import java.io.BufferedReader;
import java.io.Console;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/// `ensemble cli`: runs one command, the commands on standard input, or an interactive shell.
@Command(
        name = "cli",
        description = "Reads and writes the znodes of an ensemble, like zkCli.sh.",
        mixinStandardHelpOptions = true,
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:the command succeeded",
            "1:the server rejected the command: no such node, no"
                    + " permission, wrong version ...",
            "2:the command or its arguments are invalid",
            "3:no connection, a failed login, or the connection was lost before the reply"
        },
        footer = {
            "",
            "Without COMMAND, commands are read from standard input, and the exit"
                    + " code is that of the first one that failed.",
            "Results go to standard output, everything else to standard error."
        })
public final class Cli implements Callable<Integer> {
    @Option(
            names = {"-server", "--server"},
            paramLabel = "HOST:PORT",
            defaultValue = "localhost:2181",
            description =
                    "Servers: HOST:PORT, several separated by commas, optionally"
                            + " followed by a /path that becomes the root (${DEFAULT-VALUE}).")
    private String server = "";

    @Option(
            names = {"-timeout", "--timeout"},
            paramLabel = "MILLIS",
            defaultValue = "30000",
            description =
                    "Session timeout, and how long to wait for a connection (${DEFAULT-VALUE}).")
    private int timeoutMillis;

    @Option(
            names = {"-client-configuration", "--client-configuration"},
            paramLabel = "FILE",
            description = {
                "Configuration file of a ZooKeeper client. With"
                        + " zookeeper.client.secure=true the connection uses TLS with the"
                        + " settings zookeeper.ssl.*. The keys of SASL configure the login. Other"
                        + " keys have no effect."
            })
    private @Nullable Path configuration;

    @Option(
            names = {"-r", "-readonly", "--readonly"},
            description =
                    "Accept a member without a quorum, if it serves reads"
                            + " (readonlymode.enabled).")
    private boolean readOnly;

    @Mixin private SaslOptions sasl = new SaslOptions();

    @Parameters(
            paramLabel = "COMMAND",
            description = "A command with its arguments. 'help' lists all commands.")
    private List<String> command = new ArrayList<>();

    @Spec private CommandSpec spec = CommandSpec.create();

    /// Returns the command line; options after the shell command belong to that command, as in `ls
    /// -R /`.
    public static CommandLine commandLine() {
        var line = new CommandLine(new Cli());
        line.getCommandSpec()
                .addOption(
                        OptionSpec.builder("-waitforconnection", "--waitforconnection")
                                .type(boolean.class)
                                .description("No effect: commands always wait for the connection.")
                                .build());
        return line.setStopAtPositional(true);
    }

    @Override
    public Integer call() throws IOException {
        if (timeoutMillis < 1) {
            throw new ParameterException(
                    spec.commandLine(), "-timeout " + timeoutMillis + ": it must be at least 1 ms");
        }
        // Netty's buffers would load our logging library, which takes a third of the run time and
        // has nothing to log.
        InternalLoggerFactory.setDefaultFactory(JdkLoggerFactory.INSTANCE);
        Client.Options options = new Client.Options(tls(), readOnly, login(), sasl.isExplicit());
        Console console = command.isEmpty() ? System.console() : null;
        boolean talks = console != null && console.isTerminal();
        try (Shell shell = shell(talks, options)) {
            if (!command.isEmpty()) {
                return isLocal(command.getFirst()) || shell.connect() == Shell.OK
                        ? shell.run(command)
                        : Shell.NOT_CONNECTED;
            }
            int connected = shell.connect();
            if (talks) {
                return InteractiveShell.run(shell);
            }
            return connected == Shell.OK ? runInput(shell) : connected;
        }
    }

    private @Nullable TlsDialer tls() {
        if (configuration == null) {
            return null;
        }
        try {
            TlsDialer.Settings settings = Config.loadClient(configuration);
            return settings == null ? null : TlsDialer.load(settings);
        } catch (InvalidConfig | TlsFailure e) {
            throw new ParameterException(
                    spec.commandLine(), "-client-configuration: " + e.getMessage(), e);
        }
    }

    private @Nullable SaslLogin login() {
        try {
            return sasl.login(configuration);
        } catch (InvalidConfig | IOException e) {
            if (sasl.isExplicit()) {
                throw new ParameterException(spec.commandLine(), "" + e.getMessage(), e);
            }
            // The settings may be those of a server on this host. zkCli.sh continues too.
            System.err.println(Shell.WITHOUT_SASL + e.getMessage());
            return null;
        }
    }

    private static boolean isLocal(String command) {
        return command.equals("help");
    }

    private Shell shell(boolean talks, Client.Options options) {
        try {
            return new Shell(
                    server,
                    timeoutMillis,
                    talks,
                    options,
                    TerminalOutput.of(System.out),
                    new PrintStream(System.err, true, UTF_8));
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), "-server: " + e.getMessage(), e);
        }
    }

    private static int runInput(Shell shell) throws IOException {
        int first = Shell.OK;
        var in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line = in.readLine(); line != null && !shell.isQuit(); line = in.readLine()) {
            int code = shell.run(line);
            first = first == Shell.OK ? code : first;
        }
        return first;
    }
}
