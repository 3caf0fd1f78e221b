package dev.ensemble.cli.kubectl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;

import dev.ensemble.cli.kubectl.ConsoleTunnel.Member;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.tool.common.AdminCommand;

import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/// The plugin's diagnosis and history commands, from their arguments to the request at a member.
@Timeout(600)
final class TunnelledCommandTest {
    /// One member, whose admin port records each request and replies with 404.
    private static final class OneMember implements ConsoleTunnel.Cluster {
        final List<String> requests = new CopyOnWriteArrayList<>();
        final HttpServer server;
        volatile String permitted = "";
        boolean isClosed;

        OneMember() throws IOException {
            server =
                    HttpServer.create(
                            new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
            server.createContext(
                    "/",
                    exchange -> {
                        String secret =
                                exchange.getRequestHeaders()
                                        .getFirst("Authorization")
                                        .substring("Bearer ".length());
                        requests.add(
                                Config.sha256(secret).equals(permitted)
                                        ? exchange.getRequestURI().toString()
                                        : "no permit");
                        exchange.sendResponseHeaders(404, -1);
                        exchange.close();
                    });
            server.start();
        }

        @Override
        public List<Member> runningMembers() {
            return List.of(new Member("orders-0", "a", 0));
        }

        @Override
        public void permit(Member member, String secretHash) {
            permitted = secretHash;
        }

        @Override
        public ConsoleTunnel.Forward forward(Member member, int localPort) {
            return new ConsoleTunnel.Forward(
                    server.getAddress().getPort(),
                    () -> {
                        server.stop(0);
                        isClosed = true;
                    });
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    top orders paths --last 2m -o json | /v1/top?view=paths&seconds=120
                    locks orders /a --all -n shop      | /v1/locks?path=%2Fa&all=true
                    du orders                          | /v1/tree?path=%2F&
                    history orders /a                  | /v1/history?path=%2Fa
                    diff orders /a --at 10m            | /v1/diff?path=%2Fa
                    undo orders /a --to 10m            | /v1/tree:undo
                    """)
    void commandReachesAMemberWithItsPermit(String arguments, String request) throws Exception {
        CommandSpec parsed =
                new CommandLine(new KubectlPlugin())
                        .parseArgs(arguments.split(" "))
                        .subcommand()
                        .commandSpec();
        var command =
                (AdminCommand)
                        parsed.mixins().values().stream()
                                .map(CommandSpec::userObject)
                                .filter(AdminCommand.class::isInstance)
                                .findAny()
                                .orElseThrow();
        var member = new OneMember();

        assertEquals(1, TunnelledCommand.run(command, member));

        assertEquals("orders", parsed.positionalParameters().getFirst().getValue());
        assertEquals(1, member.requests.size());
        assertTrue(member.requests.getFirst().startsWith(request), member.requests::toString);
        assertTrue(member.isClosed);
        String help = parsed.commandLine().getUsageMessage();
        assertTrue(
                help.contains(parsed.name() + " ")
                        && help.contains("--output")
                        && !help.contains("--token-file"),
                help);
    }
}
