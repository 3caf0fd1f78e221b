package dev.ensemble.server.tool;

import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.admin.api.StatusJson;
import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.config.PartialConfig;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.shell.client.ConnectString;
import dev.ensemble.server.tool.common.AdminResponse;
import dev.ensemble.server.tool.common.CommandFailure;
import dev.ensemble.server.tool.common.MyidOption;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;

/// `ensemble status TARGET`: reports the role of one server, as `zkServer.sh status` does.
@Command(
        name = "status",
        description = "Prints the role of a running server. Suitable as a health check.",
        mixinStandardHelpOptions = true,
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:the server serves clients",
            "1:it does not, or it does not reply",
            "2:the command or the configuration is invalid"
        })
final class Status implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final int MAX_REPLY_BYTES = 16 << 10;

    @Parameters(
            arity = "0..1",
            paramLabel = "FILE|HOST:PORT",
            description =
                    "The server's zoo.cfg, or its plaintext client port. By default the server that"
                            + " runs in this container.")
    private String target = "";

    @Option(
            names = "--round-trips",
            description =
                    "Also prints the round-trip times to the other members. Needs a zoo.cfg with a"
                            + " plaintext admin port.")
    private boolean showsRoundTrips;

    @Mixin private MyidOption myid = new MyidOption();

    @Override
    public Integer call() {
        try {
            if (target.isEmpty()) {
                target = ContainerStart.configFile().toString();
            }
            System.out.println("Mode: " + mode());
            if (showsRoundTrips) {
                printRoundTrips();
            }
            return ExitCode.NORMAL.number();
        } catch (InvalidConfig | IllegalArgumentException e) {
            return CommandFailure.print(ExitCode.INVALID_INVOCATION, e.getMessage());
        } catch (IOException e) {
            return CommandFailure.print(
                    ExitCode.UNEXPECTED_ERROR, target + ": " + FileProblem.describe(e));
        }
    }

    /// @throws IOException if the server does not serve clients
    private String mode() throws InvalidConfig, IOException {
        if (isAddress()) {
            InetSocketAddress address = ConnectString.parse(target).addresses().getFirst();
            return askClientPort(new Endpoint(address.getHostString(), address.getPort()));
        }
        PartialConfig config = myid.read(Path.of(target));
        Endpoint clients = config.clientPort();
        if (clients != null) {
            return askClientPort(clients);
        }
        Endpoint admin = config.plaintextAdminPort();
        if (admin == null) {
            throw new InvalidConfig(
                    target
                            + " has neither a plaintext client port nor a plaintext admin port to"
                            + " ask");
        }
        return askAdminPort(admin);
    }

    private boolean isAddress() {
        return target.contains(":") && !Files.exists(Path.of(target));
    }

    private void printRoundTrips() throws InvalidConfig, IOException {
        Endpoint admin = isAddress() ? null : myid.read(Path.of(target)).plaintextAdminPort();
        if (admin == null) {
            throw new InvalidConfig("--round-trips needs a zoo.cfg with a plaintext admin port");
        }
        List<StatusJson.RoundTrip> links = status(admin).roundTrips();
        // A starting member and an earlier release report none.
        for (StatusJson.RoundTrip link : links == null ? List.<StatusJson.RoundTrip>of() : links) {
            System.out.println(
                    "Round trip to member " + link.myid() + ": " + link.millis() + " ms");
        }
    }

    /// Sends `srvr`, which every whitelist allows and ZooKeeper's own servers understand too.
    private static String askClientPort(Endpoint endpoint) throws IOException {
        try (Socket socket = connect(endpoint)) {
            socket.getOutputStream().write("srvr".getBytes(StandardCharsets.US_ASCII));
            String reply =
                    new String(
                            socket.getInputStream().readNBytes(MAX_REPLY_BYTES),
                            StandardCharsets.UTF_8);
            return reply.lines()
                    .filter(line -> line.matches("Mode: [a-z-]+"))
                    .map(line -> line.substring("Mode: ".length()))
                    .findFirst()
                    .orElseThrow(() ->
                            new IOException(
                                    "not serving: " + reply.strip().replaceAll("\\p{Cc}+", " ")));
        }
    }

    private static String askAdminPort(Endpoint endpoint) throws IOException {
        StatusJson status = status(endpoint);
        if (!status.serving()) {
            throw new IOException("not serving: its role is " + status.role());
        }
        return status.role();
    }

    private static StatusJson status(Endpoint endpoint) throws IOException {
        try (var response = AdminResponse.send(connect(endpoint), "GET", Route.STATUS.path(), "")) {
            return response.parse(StatusJson.class);
        }
    }

    private static Socket connect(Endpoint endpoint) throws IOException {
        InetSocketAddress address = endpoint.toSocketAddress();
        boolean isWildcard = !address.isUnresolved() && address.getAddress().isAnyLocalAddress();
        return AdminResponse.connect(
                isWildcard ? "localhost" : endpoint.host(), endpoint.port(), TIMEOUT);
    }
}
