package dev.ensemble.server.it;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Every member is restarted under load, the leader last, as in an upgrade.
///
/// Only the clients of the member that stops lose their connections, and no write is lost.
@Timeout(1800)
final class RollingRestartIT {
    private static final Logger LOG = LoggerFactory.getLogger(RollingRestartIT.class);
    private static final int WORKERS = 12;
    private static final int WRITES = 10 * WORKERS;

    /// Default of an installation. `ServerJvm` switches the warm-up off in other tests.
    private static final List<String> WARM = List.of("-Dzookeeper.failoverWarmup=true");

    @TempDir Path directory;

    @Test
    void clientsSeeNothingButClosedConnections() throws Exception {
        try (var members = new MemberProcesses(directory, 3, WARM).startAll()) {
            members.awaitAllSynced();
            try (var workers = new CheckedClients(WORKERS, members.connectString())) {
                workers.awaitWrites(members, WRITES);
                List<Integer> order = new ArrayList<>(members.ids());
                int leader = members.awaitLeader();
                order.removeIf(id -> id == leader);
                order.add(leader);
                for (int id : order) {
                    workers.terminate(members, id, WRITES);
                    members.start(id);
                    members.awaitAllSynced();
                    workers.awaitWrites(members, WRITES);
                }
                workers.stopAndCheck(members);
                LOG.info(
                        "{} writes acknowledged, {} requests cut off with their connection, {} of"
                                + " them of clients that pause",
                        workers.acknowledged(),
                        workers.lost(),
                        workers.lostByPausing());
            }
        }
    }
}
