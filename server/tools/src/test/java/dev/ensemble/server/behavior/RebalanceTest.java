package dev.ensemble.server.behavior;

import static org.apache.zookeeper.CreateMode.EPHEMERAL_SEQUENTIAL;
import static org.apache.zookeeper.ZooDefs.Ids.OPEN_ACL_UNSAFE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.FreePorts;
import dev.ensemble.server.testkit.TestClients;
import dev.ensemble.server.tool.CommandRun;

import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.HostProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// `ensemble rebalance` on three voters and an observer, with ZooKeeper's client. Sessions begin as
/// local ones, and become global with their first ephemeral znode.
@Timeout(600)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class RebalanceTest {
    @TempDir Path directory;

    private final List<ZooKeeper> clients = new ArrayList<>();

    /// Makes the order in which a client tries the members repeatable.
    private record Hosts(Supplier<InetSocketAddress> choice) implements HostProvider {
        @Override
        public int size() {
            return 1;
        }

        @Override
        public InetSocketAddress next(long spinDelay) {
            return choice.get();
        }

        @Override
        public void onConnected() {}

        @Override
        public boolean updateServerList(
                Collection<InetSocketAddress> servers, InetSocketAddress current) {
            return false;
        }
    }

    @Test
    void idleGlobalSessionsMoveUntilOneIsLost() throws Exception {
        try (var ensemble =
                VotersAndObserver.start(
                        directory,
                        "admin.serverAddress=127.0.0.1",
                        "admin.serverPort=0",
                        "admin.tokenFile=" + directory.resolve("token{id}"),
                        "localSessionsEnabled=true",
                        "localSessionsUpgradingEnabled=true",
                        "maxSessionTimeout=" + TestClients.LASTING_SESSION_MILLIS)) {
            try {
                spreadsSessions(ensemble);
                stopsAtALostSession(ensemble);
            } finally {
                closeClients();
            }
            ensemble.stop(VotersAndObserver.OBSERVER);
            CommandRun run = rebalance(ensemble, each -> each.output().contains("member 4"));
            assertEquals(1, run.code(), run.output());
        }
    }

    private void spreadsSessions(VotersAndObserver ensemble) throws Exception {
        var localDisconnects = new AtomicInteger();
        ZooKeeper local =
                connect(
                        () -> ensemble.address(1),
                        TestClients.LASTING_SESSION_MILLIS,
                        localDisconnects::incrementAndGet);
        var moves = new AtomicInteger();
        var sessions = new ArrayList<Long>();
        var paths = new ArrayList<String>();
        for (int i = 0; i < 5; i++) {
            var hasConnected = new AtomicInteger();
            ZooKeeper client =
                    connect(
                            () ->
                                    ensemble.address(
                                            hasConnected.get() == 0
                                                    ? 1
                                                    : 2 + moves.getAndIncrement() % 3),
                            TestClients.LASTING_SESSION_MILLIS,
                            () -> {});
            paths.add(
                    TestClients.retried(() ->
                            client.create("/e", null, OPEN_ACL_UNSAFE, EPHEMERAL_SEQUENTIAL)));
            sessions.add(client.getSessionId());
            hasConnected.set(1);
        }

        CommandRun plan = rebalance(ensemble, run -> run.code() == 0, "--dry-run");
        assertTrue(plan.output().matches("(?s).*\n1 +6 +1 .*would have to move.*"), plan.output());
        assertEquals(0, moves.get());

        CommandRun run = rebalance(ensemble, each -> each.code() == 0);
        // A client whose attempt to connect fails skips a member.
        assertTrue(run.output().matches("(?s).*\n1 +[12] +1 .*\n4 +[12] +0 .*"), run.output());
        assertEquals(0, localDisconnects.get());
        for (int i = 0; i < 5; i++) {
            String path = paths.get(i);
            for (ZooKeeper client : List.of(local, clients.get(i + 1))) {
                assertEquals(
                        sessions.get(i),
                        TestClients.retried(() -> client.exists(path, false)).getEphemeralOwner());
            }
        }
    }

    /// These clients connect to a closed port after a disconnect. Their timeout is short, so a busy
    /// machine may expire them early; then the test starts over with new ones.
    private void stopsAtALostSession(VotersAndObserver ensemble) throws Exception {
        var closed = new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.take(1)[0]);
        CommandRun run = new CommandRun(-1, "");
        for (int attempt = 0; attempt < 10 && !run.output().contains("Lost session"); attempt++) {
            closeClients();
            var reachable = new AtomicBoolean(true);
            try {
                for (int i = 0; i < 3; i++) {
                    connect(() -> reachable.get() ? ensemble.address(1) : closed, 6000, () -> {})
                            .create("/lost-", null, OPEN_ACL_UNSAFE, EPHEMERAL_SEQUENTIAL);
                }
            } catch (KeeperException _) {
                continue;
            }
            reachable.set(false);
            run = rebalance(ensemble, _ -> true);
        }
        assertTrue(run.output().contains("Lost session"), run.output());
        assertEquals(1, run.code());
        assertTrue(run.output().contains("Disconnected 1 client."), run.output());
        assertTrue(run.output().contains("of the client at 127.0.0.1"), run.output());
        assertTrue(
                clients.stream()
                        .map(each -> "Lost session 0x" + Long.toHexString(each.getSessionId()))
                        .anyMatch(run.output()::contains),
                run.output());
    }

    private ZooKeeper connect(
            Supplier<InetSocketAddress> choice, int timeoutMillis, Runnable onDisconnect)
            throws Exception {
        Watcher watcher =
                event -> {
                    if (event.getState() == Watcher.Event.KeeperState.Disconnected) {
                        onDisconnect.run();
                    }
                };
        var client = new ZooKeeper("127.0.0.1", timeoutMillis, watcher, false, new Hosts(choice));
        clients.add(client);
        TestClients.retried(() -> client.exists("/", false));
        return client;
    }

    private void closeClients() throws InterruptedException {
        for (ZooKeeper client : clients) {
            client.close();
        }
        clients.clear();
    }

    /// Retries the command, because a run stops when a busy machine makes a member unready.
    private CommandRun rebalance(
            VotersAndObserver ensemble, Predicate<CommandRun> isFinal, String... options)
            throws InterruptedException {
        String[] command =
                Stream.concat(
                                Stream.of(
                                        "rebalance",
                                        "--admin=127.0.0.1:" + ensemble.adminPort(1),
                                        "--token-file=" + directory.resolve("token1")),
                                Stream.of(options))
                        .toArray(String[]::new);
        var runs = new ArrayList<CommandRun>();
        Await.until(
                "expected result",
                () -> {
                    runs.add(CommandRun.of(command));
                    return isFinal.test(runs.getLast());
                },
                120,
                () -> runs.getLast().output());
        return runs.getLast();
    }
}
