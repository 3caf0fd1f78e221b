package dev.ensemble.server.bench.load;

import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/// Idle ZooKeeper clients, and how many lost their connection or session.
public final class IdleClients implements AutoCloseable {
    private static final int CLIENTS = 8;
    private static final int SESSION_MILLIS = 6000;

    private final AtomicInteger disconnected = new AtomicInteger();
    private final AtomicInteger expired = new AtomicInteger();
    private final List<ZooKeeper> clients = new ArrayList<>();

    public IdleClients(String servers) throws IOException {
        for (int i = 0; i < CLIENTS; i++) {
            clients.add(
                    new ZooKeeper(
                            servers,
                            SESSION_MILLIS,
                            event -> {
                                if (event.getState() == Watcher.Event.KeeperState.Disconnected) {
                                    disconnected.incrementAndGet();
                                } else if (event.getState() == Watcher.Event.KeeperState.Expired) {
                                    expired.incrementAndGet();
                                }
                            }));
        }
    }

    @Override
    @SuppressWarnings("try") // ZooKeeper's close may be interrupted.
    public void close() {
        try {
            for (ZooKeeper client : clients) {
                client.close();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    public int disconnected() {
        return disconnected.get();
    }

    public int expired() {
        return expired.get();
    }
}
