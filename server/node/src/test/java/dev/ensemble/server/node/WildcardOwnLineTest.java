package dev.ensemble.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.status.MembershipWarnings;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.FreePorts;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;

/// Each file has `0.0.0.0` in its own line, and in the others an alias that is not the machine's
/// host name.
@Timeout(600)
final class WildcardOwnLineTest {
    @TempDir Path directory;
    private final int[] ports = FreePorts.take(6);
    private final List<ServerNode> members = new ArrayList<>();

    @AfterEach
    void stop() {
        members.forEach(ServerNode::close);
    }

    private Config config(int myid, int size) throws Exception {
        var text =
                new StringBuilder(
                        """
                        initLimit=10
                        syncLimit=5
                        clientPort=0
                        clientPortAddress=127.0.0.1
                        admin.enableServer=false
                        failoverWarmup=false
                        """);
        text.append("dataDir=").append(directory.resolve("d" + myid)).append('\n');
        for (int id = 1; id <= size; id++) {
            text.append(
                    "server.%d=%s:%d:%d%n"
                            .formatted(
                                    id,
                                    id == myid ? "0.0.0.0" : "localhost",
                                    ports[2 * id - 2],
                                    ports[2 * id - 1]));
        }
        return Config.load(
                Files.writeString(directory.resolve(myid + ".cfg"), text), OptionalInt.of(myid));
    }

    private QuorumConfig awaitCommitted(ServerNode member, int size) throws InterruptedException {
        Await.until(
                size + " members",
                () -> {
                    MemberStatus status = member.statusSource().latest();
                    return status != null
                            && status.serving()
                            && status.configuration().version() != 0
                            && status.configuration().members().size() == size;
                },
                120,
                () -> "" + member.statusSource().reasonNotReady());
        return Objects.requireNonNull(member.statusSource().latest()).configuration();
    }

    @ParameterizedTest(name = "begins alone: {0}")
    @ValueSource(booleans = {false, true})
    void committedHostsAreThoseThatTheOthersUse(boolean beginsAlone) throws Exception {
        if (beginsAlone) {
            try (ServerNode alone = ServerNode.start(config(1, 0))) {
                var _ = awaitCommitted(alone, 1);
            }
        }
        for (int myid = 1; myid <= 3; myid++) {
            members.add(ServerNode.start(config(myid, 3)));
        }

        for (ServerNode member : members) {
            QuorumConfig committed = awaitCommitted(member, 3);
            assertEquals(
                    List.of("localhost", "localhost", "localhost"),
                    committed.members().values().stream().map(QuorumConfig.Server::host).toList());
            assertEquals(
                    List.of(), MembershipWarnings.of(member.statusSource().config(), committed));
        }
    }
}
