package dev.ensemble.server.differential;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.node.ServerNode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.testkit.Pause;
import dev.ensemble.server.testkit.RawConnection;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalInt;

/// A single Ensemble server in this process.
final class EnsembleServer implements AutoCloseable {
    private final Path directory;
    private final ServerOptions flavour;
    private ServerNode node;
    private int starts;

    EnsembleServer(Path directory, ServerOptions flavour) {
        this.directory = directory;
        this.flavour = flavour;
    }

    /// Replaces the server by a new one without data, as [ReferenceServer#fresh()].
    int fresh() throws IOException {
        close();
        Path data = Files.createDirectories(directory.resolve("ours" + ++starts));
        Path file = data.resolve("zoo.cfg");
        Files.writeString(
                file,
                String.join(
                        "\n",
                        "dataDir=" + data.resolve("data"),
                        "clientPort=0",
                        "clientPortAddress=127.0.0.1",
                        "tickTime=2000",
                        "maxClientCnxns=0",
                        "watches.resume=false",
                        "admin.serverAddress=127.0.0.1",
                        "admin.serverPort=0",
                        "extendedTypesEnabled=" + flavour.extendedTypes(),
                        "enforceQuota=" + flavour.enforceQuota(),
                        "znode.container.checkIntervalMs=1000000000",
                        "DigestAuthenticationProvider.superDigest=" + ReferenceServer.superDigest(),
                        ""));
        try {
            node = ServerNode.start(Config.load(file, OptionalInt.empty()));
        } catch (InvalidConfig | StartFailure e) {
            throw new IllegalStateException(e);
        }
        awaitServing(node.ports().client());
        return node.ports().client();
    }

    /// The port is open a moment before the member has elected itself.
    private static void awaitServing(int port) throws IOException {
        boolean serving = false;
        while (!serving) {
            try (var connection = new RawConnection(port, ProgramRun.SILENCE_MILLIS)) {
                connection.send(RawConnection.handshake(0, 1000, 1, new byte[16], true));
                serving = connection.receiveUnlessClosed() != null; // rejected, but with a reply
            }
            Pause.millis(1);
        }
    }

    @Override
    public void close() {
        if (node != null) {
            node.close();
            node = null;
        }
    }
}
