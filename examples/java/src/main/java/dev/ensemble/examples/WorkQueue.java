package dev.ensemble.examples;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.queue.DistributedQueue;
import org.apache.curator.framework.recipes.queue.QueueBuilder;
import org.apache.curator.framework.recipes.queue.QueueConsumer;
import org.apache.curator.framework.recipes.queue.QueueSerializer;
import org.apache.curator.framework.state.ConnectionState;

/// Adds each input line to a queue, and processes the jobs that any participant has added.
///
/// A job is locked while it is processed and removed afterwards. If its worker crashes, another one
/// processes it again, so jobs must be idempotent.
public final class WorkQueue implements QueueConsumer<String>, QueueSerializer<String> {
    private WorkQueue() {}

    public static void main(String[] arguments) throws Exception {
        Examples.requireArguments(arguments, "HOSTS");
        var worker = new WorkQueue();
        try (CuratorFramework client = Examples.connect(arguments[0]);
                DistributedQueue<String> queue =
                        QueueBuilder.builder(client, worker, worker, "/examples/java/queue")
                                .lockPath("/examples/java/queue-locks")
                                .putInBackground(false)
                                .buildQueue()) {
            queue.start();
            for (String line : Examples.input()) {
                queue.put(line);
            }
        }
    }

    @Override
    public void consumeMessage(String job) {
        System.out.println("processing " + job);
    }

    @Override
    public void stateChanged(CuratorFramework client, ConnectionState state) {
        System.out.println("connection: " + state);
    }

    @Override
    public byte[] serialize(String job) {
        return job.getBytes(UTF_8);
    }

    @Override
    public String deserialize(byte[] bytes) {
        return new String(bytes, UTF_8);
    }
}
