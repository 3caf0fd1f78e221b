package dev.ensemble.server.migrate;

import dev.ensemble.server.node.MigrationState;
import dev.ensemble.server.process.StartFailure;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/// Stops the ZooKeeper server of this host with the user's command, and verifies that it has
/// exited.
record ZooKeeperStop(Host host, String command) {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration TIMEOUT_AFTER_FAILURE = Duration.ofSeconds(3);

    /// Leaves the host in the phase `STOPPING`.
    ///
    /// @param takePorts binds the server's ports, so that it cannot restart, and returns whether it
    ///   got them all
    /// @throws StartFailure if the server is still running or has restarted
    void run(Host.Condition takePorts) throws IOException, InterruptedException, StartFailure {
        boolean isRepeated = host.phase().compareTo(MigrationState.Phase.STOPPING) >= 0;
        host.enter(MigrationState.Phase.STOPPING);
        int code = 0;
        if (!isRepeated || host.isZooKeeperRunning()) {
            host.printProgress("stopping ZooKeeper: " + command);
            code = host.run(command);
        }
        Path dataDir = host.config().dataDir();
        if (!Host.await(
                () -> ZooKeeperProcess.find(dataDir) == null && takePorts.holds(),
                code == 0 ? TIMEOUT : TIMEOUT_AFTER_FAILURE)) {
            throw Host.failure(
                    "ZooKeeper still runs, or its ports are in use, after --stop exited with "
                            + code
                            + ". The command must stop the server and keep it from restarting."
                            + " Correct it and run 'ensemble migrate' again; no data was changed");
        }
    }
}
