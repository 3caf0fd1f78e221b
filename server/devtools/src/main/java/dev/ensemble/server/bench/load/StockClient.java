package dev.ensemble.server.bench.load;

import dev.ensemble.server.testkit.SteadyWriter;
import dev.ensemble.server.testkit.SteadyWriter.Calls;
import dev.ensemble.server.testkit.SteadyWriter.JavaCalls;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.ExponentialBackoffRetry;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// A [SteadyWriter] on ZooKeeper's Java library or on Curator, whose lost connections are counted.
public final class StockClient {
    private static final int SESSION_MILLIS = 30_000;

    /// Totals of several clients.
    ///
    /// @param done requests that failed for the client but took effect
    /// @param disconnects lost connections
    public record Totals(long acknowledged, long failed, long done, long disconnects) {
        public Totals plus(Totals other) {
            return new Totals(
                    acknowledged + other.acknowledged,
                    failed + other.failed,
                    done + other.done,
                    disconnects + other.disconnects);
        }
    }

    private final SteadyWriter writer;
    private final AtomicLong disconnects;
    private final AutoCloseable library;

    private StockClient(SteadyWriter writer, AtomicLong disconnects, AutoCloseable library) {
        this.writer = writer;
        this.disconnects = disconnects;
        this.library = library;
    }

    /// Returns a client of ZooKeeper's own library.
    public static StockClient java(String address, String path, int pauseMillis) throws Exception {
        var disconnects = new AtomicLong();
        var connected = new CountDownLatch(1);
        var client =
                new ZooKeeper(
                        address,
                        SESSION_MILLIS,
                        event -> {
                            if (event.getState() == Watcher.Event.KeeperState.Disconnected) {
                                disconnects.incrementAndGet();
                            } else {
                                connected.countDown();
                            }
                        });
        if (!connected.await(SESSION_MILLIS, TimeUnit.MILLISECONDS)) {
            client.close();
            throw new IOException("cannot connect to " + address);
        }
        var calls = new TolerantCalls(new JavaCalls(client));
        return new StockClient(
                new SteadyWriter(client, calls, path, pauseMillis), disconnects, client);
    }

    /// Returns a client of Curator, with the retry policy of its documentation.
    public static StockClient curator(String address, String path, int pauseMillis)
            throws Exception {
        var disconnects = new AtomicLong();
        CuratorFramework client =
                CuratorFrameworkFactory.newClient(
                        address, SESSION_MILLIS, 15_000, new ExponentialBackoffRetry(1000, 3));
        client.getConnectionStateListenable()
                .addListener((_, state) -> {
                    if (state == ConnectionState.SUSPENDED) {
                        disconnects.incrementAndGet();
                    }
                });
        client.start();
        client.blockUntilConnected();
        ZooKeeper session = client.getZookeeperClient().getZooKeeper();
        var calls = new TolerantCalls(new CuratorCalls(client));
        return new StockClient(
                new SteadyWriter(session, calls, path, pauseMillis), disconnects, client);
    }

    private record CuratorCalls(CuratorFramework client) implements Calls {
        @Override
        public void write(String path, byte[] data, int version) throws Exception {
            client.setData().withVersion(version).forPath(path, data);
        }

        @Override
        public @Nullable Stat exists(String path) throws Exception {
            return client.checkExists().forPath(path);
        }
    }

    /// Treats a rejected version as an unknown outcome: a retry finds a different version if the
    /// lost write took effect, and Curator retries by itself.
    private record TolerantCalls(Calls calls) implements Calls {
        @Override
        public void write(String path, byte[] data, int version) throws Exception {
            try {
                calls.write(path, data, version);
            } catch (KeeperException.BadVersionException _) {
                throw new KeeperException.ConnectionLossException();
            }
        }

        @Override
        public @Nullable Stat exists(String path) throws Exception {
            return calls.exists(path);
        }
    }

    public SteadyWriter writer() {
        return writer;
    }

    /// Stops writing and closes the session.
    ///
    /// @param problems is told of a lost write or session
    public Totals finish(Consumer<String> problems) throws Exception {
        Optional.ofNullable(writer.check()).ifPresent(problems);
        library.close();
        long done = writer.count() - writer.acknowledged();
        return new Totals(writer.acknowledged(), writer.failed(), done, disconnects.get());
    }
}
