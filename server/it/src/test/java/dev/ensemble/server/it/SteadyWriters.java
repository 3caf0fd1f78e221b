package dev.ensemble.server.it;

import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.SteadyWriter;
import dev.ensemble.server.testkit.TestClients;

import org.apache.zookeeper.ZooKeeper;

import java.util.ArrayList;
import java.util.List;

/// A group of [SteadyWriter] clients.
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
public final class SteadyWriters implements AutoCloseable {
    private static final int TIMEOUT_SECONDS = 300;

    private final List<SteadyWriter> writers = new ArrayList<>();

    /// @param servers connect string of each client
    /// @param name of their znodes, which must not exist
    /// @param pauseMillis between two writes of a client
    public SteadyWriters(String name, List<String> servers, int pauseMillis) throws Exception {
        for (String each : servers) {
            writers.add(start(each, path(name, writers.size()), pauseMillis));
        }
    }

    /// Starts a single writer with a long-lived session.
    public static SteadyWriter start(String servers, String path, int pauseMillis)
            throws Exception {
        var client = new ZooKeeper(servers, TestClients.LASTING_SESSION_MILLIS, _ -> {});
        var writer =
                new SteadyWriter(client, new SteadyWriter.JavaCalls(client), path, pauseMillis);
        writer.start();
        return writer;
    }

    public static String path(String name, int writer) {
        return "/" + name + "-" + writer;
    }

    /// Waits until each client has made this many more writes.
    public void await(int writes) throws InterruptedException {
        for (SteadyWriter writer : writers) {
            int before = writer.count();
            Await.until(
                    "writes",
                    () -> writer.count() > before + writes,
                    TIMEOUT_SECONDS,
                    () -> "after " + before);
        }
    }

    /// Stops writing. Returns what is wrong with writes and sessions.
    public List<String> check() throws InterruptedException {
        var problems = new ArrayList<String>();
        for (SteadyWriter writer : writers) {
            String problem = writer.check();
            if (problem != null) {
                problems.add(problem);
            }
        }
        return problems;
    }

    /// Closes the sessions. That is quick only while a server responds.
    @Override
    public void close() throws InterruptedException {
        for (SteadyWriter writer : writers) {
            writer.close();
        }
    }
}
