package dev.ensemble.server.bench;

import dev.ensemble.server.bench.cluster.LocalCluster;
import dev.ensemble.server.bench.cluster.Testbed;
import dev.ensemble.server.bench.load.SessionStorm;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.util.List;

/// `ensemble bench sessions`: see [SessionStorm].
@Command(
        name = "sessions",
        description =
                "Lets very many clients reconnect at once, each to another server, and then very"
                    + " many sessions expire at once. Prints how long both took, the longest time"
                    + " in which another client could not write, and whether the leader changed.",
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class ManySessionsBenchmark extends ClusterBenchmark {
    @Option(
            names = "--reconnecting",
            paramLabel = "N",
            defaultValue = "50000",
            description = "Clients that reconnect (${DEFAULT-VALUE}).")
    private int reconnecting;

    @Option(
            names = "--expiring",
            paramLabel = "N",
            split = ",",
            defaultValue = "100000",
            description =
                    "Sessions that expire. Each further number repeats this part, with code that is"
                            + " compiled by then (${DEFAULT-VALUE}).")
    private List<Integer> expiring = List.of();

    @Option(names = "--zookeeper", description = "Measure ZooKeeper instead of Ensemble.")
    private boolean zooKeeper;

    @Override
    void validate() {
        check("--reconnecting", reconnecting, 0, 500_000);
        expiring.forEach(count -> check("--expiring", count, 1, 500_000));
    }

    @Override
    void measure(Testbed testbed) throws Exception {
        LocalCluster servers = zooKeeper ? testbed.zooKeeper() : testbed.ensemble();
        servers.configure(SessionStorm.SETTINGS);
        servers.startAll();
        int leader = servers.awaitLeader();
        try (var storm = new SessionStorm(servers)) {
            storm.reconnectAll(reconnecting);
            int first = reconnecting;
            for (int count : expiring) {
                storm.expireAll(first, count);
                first += count;
            }
            System.out.printf(
                    "longest time without a write: %.1f s%n", storm.longestGap().toMillis() / 1e3);
        }
        System.out.printf(
                "leader: server %d before, server %d after%n", leader, servers.awaitLeader());
    }
}
