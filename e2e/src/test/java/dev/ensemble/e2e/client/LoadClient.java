package dev.ensemble.e2e.client;

import dev.ensemble.e2e.check.CheckResult;
import dev.ensemble.e2e.check.Entry;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// One client under load. It writes increasing numbers to its own znode, creates further znodes,
/// holds an ephemeral, and watches the znode and the ephemeral of the next client. Each request is
/// retried until its result is known.
///
/// Runs on its own thread; watch events arrive on the client library's thread.
final class LoadClient implements Runnable {
    /// Latches that synchronize all clients.
    ///
    /// @param stop reaches zero when no further writes should start
    /// @param begun counts clients that have created their znodes
    /// @param written counts clients that have stopped writing
    /// @param idle counts clients that have read their neighbor's last write
    /// @param release reaches zero when the sessions may be closed
    record Phases(
            CountDownLatch stop,
            CountDownLatch begun,
            CountDownLatch written,
            CountDownLatch idle,
            CountDownLatch release) {}

    private static final int WRITES_FOR_EACH_CREATION = 10;
    private static final int RETRY_PAUSE_MILLIS = 50;

    private final int client;
    private final String root;
    private final String own;
    private final String ephemeral;
    private final String neighbour;
    private final String neighboursEphemeral;
    private final ConnectionOptions servers;
    private final int pauseMillis;
    private final Recorder recorder;
    private final Phases phases;

    /// Events of the watch on the neighbor's znode. The next read sets the watch again.
    private final ConcurrentLinkedQueue<WatchedEvent> events = new ConcurrentLinkedQueue<>();

    private long watches;
    private boolean ended;

    LoadClient(
            int client,
            int neighbour,
            String root,
            ConnectionOptions servers,
            int pauseMillis,
            Recorder recorder,
            Phases phases) {
        this.client = client;
        this.root = root;
        this.own = CheckResult.znodeOf(root, client);
        this.ephemeral = root + "/ephemeral-" + client;
        this.neighbour = CheckResult.znodeOf(root, neighbour);
        this.neighboursEphemeral = root + "/ephemeral-" + neighbour;
        this.servers = servers;
        this.pauseMillis = pauseMillis;
        this.recorder = recorder;
        this.phases = phases;
    }

    @Override
    public void run() {
        try {
            var zk = new Connected(servers);
            createZnodes(zk.zk);
            phases.begun.countDown();
            phases.begun.await();
            writeUntilStopped(zk.zk);
            recorder.record(new Entry.Stopping(recorder.now(), client));
            phases.written.countDown();
            phases.written.await();
            // ZooKeeper delivers a watch event before the data that caused it. So after this read
            // all events have arrived.
            attempt("exists", () -> read(zk.zk, neighbour, null));
            phases.idle.countDown();
            phases.release.await();
            zk.zk.close();
        } catch (InterruptedException | IOException e) {
            throw new IllegalStateException("client " + client, e);
        } finally {
            phases.begun.countDown();
            phases.written.countDown();
            phases.idle.countDown();
        }
    }

    private void createZnodes(ZooKeeper zk) throws InterruptedException {
        create(zk, own, "0", CreateMode.PERSISTENT);
        create(zk, ephemeral, "", CreateMode.EPHEMERAL);
        Stat stat = attempt("exists", () -> zk.exists(ephemeral, false));
        if (stat != null) {
            recorder.record(
                    new Entry.Ephemeral(
                            recorder.now(),
                            client,
                            ephemeral,
                            ClientLoad.hex(stat.getEphemeralOwner()),
                            ClientLoad.hex(stat.getCzxid())));
        }
    }

    private void writeUntilStopped(ZooKeeper zk) throws InterruptedException {
        watchEphemeral(zk);
        watchNeighbour(zk);
        long number = 0;
        while (!ended && !phases.stop.await(pauseMillis, TimeUnit.MILLISECONDS)) {
            number++;
            write(zk, number);
            if (number % WRITES_FOR_EACH_CREATION == 0) {
                String path = root + "/made-%d-%d".formatted(client, number);
                if (create(zk, path, "", CreateMode.PERSISTENT)) {
                    recorder.record(new Entry.Created(recorder.now(), client, path));
                }
            }
            if (events.poll() != null) {
                watchNeighbour(zk);
            }
        }
    }

    /// Writes a number if the znode has the previous version. If the reply is lost, reads the znode
    /// and retries the write only if it did not happen.
    private void write(ZooKeeper zk, long number) throws InterruptedException {
        while (!ended) {
            long began = recorder.now();
            try {
                Stat stat = zk.setData(own, bytes(Long.toString(number)), (int) number - 1);
                recorder.record(
                        new Entry.Acked(
                                recorder.now(),
                                client,
                                number,
                                stat.getVersion(),
                                recorder.now() - began));
                return;
            } catch (KeeperException e) {
                recordFailure("write", e, began);
            }
            Entry.Settled settled = attempt("settle", () -> readOwnZnode(zk));
            if (settled != null) {
                recorder.record(settled);
                if (settled.number() == number) {
                    return;
                }
            }
        }
    }

    private static @Nullable Stat read(ZooKeeper zk, String path, @Nullable Watcher watcher)
            throws InterruptedException, KeeperException {
        zk.sync(path, (_, _, _) -> {}, null);
        return zk.exists(path, watcher);
    }

    private Entry.Settled readOwnZnode(ZooKeeper zk) throws InterruptedException, KeeperException {
        zk.sync(own, (_, _, _) -> {}, null);
        var stat = new Stat();
        byte[] data = zk.getData(own, false, stat);
        return new Entry.Settled(
                recorder.now(),
                client,
                Long.parseLong(new String(data, StandardCharsets.UTF_8)),
                stat.getVersion());
    }

    /// Returns whether the znode exists afterwards; false only if the session is lost.
    private boolean create(ZooKeeper zk, String path, String data, CreateMode mode)
            throws InterruptedException {
        Boolean made =
                attempt(
                        "create",
                        () -> {
                            try {
                                zk.create(path, bytes(data), ZooDefs.Ids.OPEN_ACL_UNSAFE, mode);
                            } catch (KeeperException.NodeExistsException e) {
                                // Only this client creates the path, so the reply to an earlier
                                // attempt was lost.
                            }
                            return true;
                        });
        return made != null;
    }

    private void watchNeighbour(ZooKeeper zk) throws InterruptedException {
        long watch = watches++;
        Watcher watcher =
                event -> {
                    if (event.getType() != Watcher.Event.EventType.None) {
                        recordEvent(watch, event);
                        events.add(event);
                    }
                };
        var stat = new Stat();
        if (attempt("watch", () -> zk.getData(neighbour, watcher, stat)) != null) {
            recorder.record(
                    new Entry.Armed(recorder.now(), client, watch, neighbour, stat.getVersion()));
        }
    }

    private void watchEphemeral(ZooKeeper zk) throws InterruptedException {
        long watch = watches++;
        Watcher watcher =
                event -> {
                    if (event.getType() != Watcher.Event.EventType.None) {
                        recordEvent(watch, event);
                    }
                };
        // The ephemeral exists, but this client's server may not have it yet.
        Stat stat = attempt("watch", () -> read(zk, neighboursEphemeral, watcher));
        if (stat != null) {
            recorder.record(
                    new Entry.Armed(
                            recorder.now(), client, watch, neighboursEphemeral, stat.getVersion()));
        }
    }

    private void recordEvent(long watch, WatchedEvent event) {
        recorder.record(new Entry.Fired(recorder.now(), client, watch, event.getType().name()));
    }

    @FunctionalInterface
    private interface Attempt<T> {
        @Nullable T get() throws InterruptedException, KeeperException;
    }

    /// Retries the request until it has a result; returns null if the session is lost.
    private <T> @Nullable T attempt(String request, Attempt<T> attempt)
            throws InterruptedException {
        while (!ended) {
            long began = recorder.now();
            try {
                return attempt.get();
            } catch (KeeperException e) {
                recordFailure(request, e, began);
            }
        }
        return null;
    }

    private void recordFailure(String request, KeeperException e, long began)
            throws InterruptedException {
        long now = recorder.now();
        recorder.record(new Entry.Failed(now, client, request, e.code().name(), now - began));
        switch (e.code()) {
            case SESSIONEXPIRED, SESSIONMOVED, AUTHFAILED -> ended = true;
            default -> TimeUnit.MILLISECONDS.sleep(RETRY_PAUSE_MILLIS);
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /// Connection of the client. Records its states in the history.
    private final class Connected {
        private final CountDownLatch first = new CountDownLatch(1);
        private final ZooKeeper zk;

        Connected(ConnectionOptions servers) throws IOException, InterruptedException {
            var made = new CountDownLatch(1);
            var self = new ZooKeeper[1];
            zk =
                    servers.open(event -> {
                        await(made);
                        recorder.record(
                                new Entry.Connection(
                                        recorder.now(),
                                        client,
                                        event.getState().name(),
                                        ClientLoad.hex(self[0].getSessionId())));
                        if (event.getState() == Watcher.Event.KeeperState.SyncConnected) {
                            first.countDown();
                        }
                    });
            self[0] = zk;
            made.countDown();
            if (!first.await(5, TimeUnit.MINUTES)) {
                zk.close();
                throw new IOException("client " + client + ": no connection within five minutes");
            }
        }

        /// The library may call back before its constructor returns.
        private static void await(CountDownLatch latch) {
            try {
                latch.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
