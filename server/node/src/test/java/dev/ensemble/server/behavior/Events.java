package dev.ensemble.server.behavior;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// Events that a client has received, in order. Changes of znodes and changes of the client's state
/// are kept apart.
final class Events implements Watcher {
    private final BlockingQueue<WatchedEvent> changes = new LinkedBlockingQueue<>();
    private final BlockingQueue<Event.KeeperState> states = new LinkedBlockingQueue<>();

    @Override
    public void process(WatchedEvent event) {
        if (event.getType() == Event.EventType.None) {
            states.add(event.getState());
        } else {
            changes.add(event);
        }
    }

    void awaitConnected() throws InterruptedException {
        Event.KeeperState state = states.poll(300, TimeUnit.SECONDS);
        assertNotNull(state, "the client did not connect");
    }

    /// Waits for a state and skips all others before it.
    void await(Event.KeeperState wanted) throws InterruptedException {
        for (Event.KeeperState state = null; state != wanted; ) {
            state = states.poll(300, TimeUnit.SECONDS);
            assertNotNull(state, "never " + wanted);
        }
    }

    /// Removes and returns all states received so far.
    List<Event.KeeperState> states() {
        var all = new ArrayList<Event.KeeperState>();
        states.drainTo(all);
        return all;
    }

    WatchedEvent next() throws InterruptedException {
        WatchedEvent event = changes.poll(300, TimeUnit.SECONDS);
        assertNotNull(event, "no event came");
        return event;
    }

    /// Waits for the next events and compares them, each as `NodeCreated /path`.
    void expect(String... expected) throws InterruptedException {
        for (String each : expected) {
            assertEquals(each, text(next()));
        }
    }

    /// Checks that the client has received exactly these events by now.
    void expectOnly(ZooKeeper client, String... expected) throws Exception {
        ZooKeeperClients.settle(client);
        var all = new ArrayList<WatchedEvent>();
        changes.drainTo(all);
        assertEquals(List.of(expected), all.stream().map(Events::text).toList());
    }

    private static String text(WatchedEvent event) {
        return event.getType() + " " + event.getPath();
    }
}
