package dev.ensemble.e2e.harness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.e2e.check.CheckResult;
import dev.ensemble.e2e.check.Entry;
import dev.ensemble.e2e.check.HistoryFile;
import dev.ensemble.e2e.client.ClientLoad;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Several ZooKeeper clients under load, and their history so far.
public final class Clients implements AutoCloseable {
    public static final int COUNT = 4;

    /// Default session timeout.
    public static final int SESSION_MILLIS = 15_000;

    /// Longest session timeout that servers allow by default. Clients need it when a member stops
    /// responding without closing connections, which they notice only after two thirds of the
    /// timeout.
    public static final int LONG_SESSION_MILLIS = 40_000;

    /// Pause of a client between two writes. A few hundred requests per second are enough to notice
    /// every fault, and leave the machine's capacity to the cluster.
    private static final int PAUSE_MILLIS = 40;

    private static final int PROGRESS_WRITES = 100;

    private final Report report;
    private final HistoryFile history;
    private final Cluster.Program program;

    /// Options for the clients' connections.
    ///
    /// @param sessionMillis session timeout
    /// @param trusted PEM file with the trusted CAs, read for each connection; null for plaintext
    /// @param pauseMillis pause of a client between two writes
    public record Options(int sessionMillis, @Nullable Path trusted, int count, int pauseMillis) {
        /// Plaintext with the default session timeout.
        public static final Options PLAIN = new Options(SESSION_MILLIS, null);

        /// Plaintext with the longest session timeout, for faults that stop all members at once or
        /// without closing connections. A ZooKeeper client gives up its session after four thirds
        /// of the timeout without a server.
        public static final Options LONG_SESSIONS = new Options(LONG_SESSION_MILLIS, null);

        public Options(int sessionMillis, @Nullable Path trusted) {
            this(sessionMillis, trusted, COUNT, PAUSE_MILLIS);
        }
    }

    Clients(
            Cluster cluster,
            Report report,
            Path directory,
            String servers,
            String id,
            Options how) {
        this.report = report;
        Path file =
                directory.resolve("history-%s.jsonl".formatted(id.substring(id.indexOf('-') + 1)));
        this.history = new HistoryFile(file);
        try {
            Files.createDirectories(directory);
            Files.deleteIfExists(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Path trusted = how.trusted();
        var arguments =
                new ArrayList<>(
                        List.of(
                                servers,
                                "/fleet-" + id,
                                Integer.toString(how.count()),
                                Integer.toString(how.sessionMillis()),
                                Integer.toString(how.pauseMillis())));
        if (trusted != null) {
            cluster.requireLocalFiles();
            arguments.add(trusted.toString());
        }
        program = cluster.start("fleet-" + id, file, ClientLoad.class.getName(), arguments);
        Await.until(
                "clients to write",
                () -> {
                    assertTrue(program.running(), program::errors);
                    return acknowledged() >= PROGRESS_WRITES
                            ? ""
                            : acknowledged() + " writes acknowledged";
                });
        report.say(
                "%d clients write, watch and hold an ephemeral each%s"
                        .formatted(how.count(), trusted == null ? "" : ", by TLS"));
    }

    /// Returns the number of acknowledged writes so far.
    public long acknowledged() {
        return history.read().of(Entry.Acked.class).count();
    }

    /// Returns the number of failed requests so far.
    public long failed() {
        return history.read().of(Entry.Failed.class).count();
    }

    /// Returns the number of closed connections so far.
    public long disconnects() {
        return CheckResult.closed(history.read());
    }

    /// Waits until the clients have made progress. Lost writes are detected by [#finishAndCheck].
    public void awaitProgress() {
        long before = acknowledged();
        Await.until(
                "progress of the clients",
                () ->
                        acknowledged() >= before + PROGRESS_WRITES
                                ? ""
                                : (acknowledged() - before) + " more writes");
    }

    /// Stops the clients and checks their history: no acknowledged write lost, no session lost, no
    /// errors except closed connections.
    public CheckResult finishAndCheck() {
        program.finish();
        CheckResult findings = CheckResult.of(history.read());
        report.say("clients: " + findings.summary());
        findings.violations().forEach(broken -> report.say("BROKEN " + broken));
        assertEquals(List.of(), findings.violations());
        assertTrue(findings.watches() > 0, "no watch had to fire");
        return findings;
    }

    @Override
    public void close() {
        program.close();
    }
}
