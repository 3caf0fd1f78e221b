package dev.ensemble.examples;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.ExponentialBackoffRetry;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// What all examples share: their arguments, the connection and standard input.
final class Examples {
    private Examples() {}

    /// Exits with a usage message unless there is one argument for each name.
    static void requireArguments(String[] arguments, String... names) {
        if (arguments.length != names.length) {
            System.err.println("expected the arguments: " + String.join(" ", names));
            System.exit(2);
        }
    }

    /// Connects with a retry policy, which retries requests after a connection loss.
    static CuratorFramework connect(String hosts) throws InterruptedException {
        CuratorFramework client =
                CuratorFrameworkFactory.builder()
                        .connectString(hosts)
                        .sessionTimeoutMs(15_000)
                        .retryPolicy(new ExponentialBackoffRetry(100, 10))
                        .build();
        client.start();
        if (!client.blockUntilConnected(60, TimeUnit.SECONDS)) {
            System.err.println("cannot connect to " + hosts);
            System.exit(1);
        }
        return client;
    }

    /// Returns the lines of standard input, which end with Ctrl-D.
    @SuppressWarnings("StreamToIterable") // Each program reads its input once.
    static Iterable<String> input() {
        Stream<String> lines = new BufferedReader(new InputStreamReader(System.in, UTF_8)).lines();
        return lines::iterator;
    }

    /// Returns when standard input ends.
    static void awaitEndOfInput() {
        input().forEach(line -> {});
    }
}
