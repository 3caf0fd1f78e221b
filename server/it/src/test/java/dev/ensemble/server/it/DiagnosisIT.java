package dev.ensemble.server.it;

import dev.ensemble.server.diagnosis.api.Overview;
import dev.ensemble.server.http.Json;
import dev.ensemble.server.it.Incidents.Incident;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.TestClients;
import dev.ensemble.server.tool.CommandRun;

import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// For each of the [Incidents], one command names the cause. The command is sent to a different
/// member from the one that has seen the incident.
@Timeout(900)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class DiagnosisIT {
    @SuppressWarnings("NullAway.Init")
    private static Incidents incidents;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        incidents = new Incidents(directory, "");
    }

    @AfterAll
    static void stop() {
        incidents.close();
    }

    /// Retries a command until its output matches all patterns: a busy member may miss a query, and
    /// some findings appear only after their incident has lasted a while.
    private static void awaitOutput(int member, String command, String... patterns)
            throws InterruptedException {
        String[] arguments =
                Stream.concat(
                                Stream.of(command.split(" ")),
                                Stream.of(
                                        "--config",
                                        incidents.members().configFile(member).toString()))
                        .toArray(String[]::new);
        var output = new AtomicReference<>("");
        Await.until(
                "output of '" + command + "' with " + List.of(patterns),
                () -> {
                    CommandRun run = CommandRun.of(arguments);
                    output.set(run.output());
                    boolean matches =
                            run.code() == 0
                                    && Stream.of(patterns)
                                            .allMatch(each ->
                                                    Pattern.compile(each)
                                                            .matcher(run.output())
                                                            .find());
                    Thread.sleep(matches ? 0 : 400);
                    return matches;
                },
                180,
                output::get);
    }

    @Test
    void whyBlamesThePausedClient() throws Exception {
        try (Incident paused = incidents.pausedClient()) {
            resumeTooLate(paused);
            awaitOutput(
                    1,
                    "why " + paused.session(),
                    "Session " + paused.session() + " \\(127.0.0.1\\), timeout 4 s: expired",
                    " 2 +last heard from the client; its last request was create",
                    "the leader expired the session; deleted 1 ephemeral znode",
                    "tried to resume the session, .* too late",
                    "  " + Incidents.EPHEMERAL,
                    "Likely cause: The client paused, or its network failed");
            awaitOutput(3, "why", paused.session() + " +2 +127.0.0.1");
            awaitOutput(
                    3,
                    "why 127.0.0.1 -o json",
                    "(?s)\\A[^x]*" + paused.session() + ".*\"cause\" : \"clientSilent\"");
        }
    }

    private static void resumeTooLate(Incident expired) throws Exception {
        String server = "127.0.0.1:" + incidents.members().clientPort(expired.member());
        var client =
                new ZooKeeper(
                        server,
                        TestClients.LASTING_SESSION_MILLIS,
                        _ -> {},
                        Long.decode(expired.session()),
                        new byte[16]);
        incidents
                .members()
                .await("the rejection of the session", () -> !client.getState().isAlive());
        client.close();
    }

    @Test
    void topNamesTheFloodingClient() throws Exception {
        try (Incident flood = incidents.flood()) {
            awaitOutput(
                    1,
                    "top --last 1s",
                    "Most of the load comes from session "
                            + flood.session()
                            + " \\(127.0.0.1, digest:indexer\\).*mostly getData "
                            + Incidents.FLOODED,
                    "MOSTLY\n" + flood.session() + " +3 ");
            awaitOutput(
                    2,
                    "top paths",
                    "MOSTLY FROM\n.* getData +"
                            + Incidents.FLOODED
                            + " +session "
                            + flood.session());
        }
    }

    @Test
    void topSlowNamesTheSlowDisk() throws Exception {
        try (Incident disk = incidents.slowDisk()) {
            awaitOutput(
                    disk.member() % 3 + 1,
                    "top slow",
                    "The disk of member " + disk.member() + " is slow",
                    "slow disk on member "
                            + disk.member()
                            + " +\\S+ .* "
                            + disk.member()
                            + " +session");
        }
    }

    @Test
    void locksNamesTheHolder() throws Exception {
        try (Incident lock = incidents.stuckLock()) {
            awaitOutput(
                    1,
                    "locks",
                    Incidents.LOCK
                            + " is held by session "
                            + lock.session()
                            + " \\(127.0.0.1, digest:billing\\).*still connected",
                    "Curator lock",
                    "holds +" + lock.session() + ".*\n +waits .*digest:reports");
            awaitOutput(1, "top watches", "digest:reports", Incidents.LOCK + "/_c_\\*-lock-\\*");
        }
    }

    @Test
    void duNamesTheGrowingSubtree() throws Exception {
        incidents.growingSubtree();
        awaitOutput(
                1,
                "du",
                "(?m)^" + Incidents.GROWING + " has grown by [23],\\d{3} znodes",
                "PATH\n.* /\n +3,003 .* /jobs\n");
    }

    @Test
    void historyNamesWhoDeletedASubtree() throws Exception {
        try (Incident delete = incidents.accidentalDeleteAll()) {
            awaitOutput(3, "history " + Incidents.DELETED, "delete .*digest:intern");
            awaitOutput(3, "history -o json " + Incidents.DELETED, delete.session());
        }
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void answersNameTheMembersThatDidNotReply() throws Exception {
        MemberProcesses members = incidents.members();
        String token = Files.readString(members.tokenFile(1)).strip();
        members.await(
                "an overview of all members",
                () -> {
                    try {
                        var request =
                                HttpRequest.newBuilder().header("Authorization", "Bearer " + token);
                        Overview overview =
                                Json.parse(
                                        Overview.class,
                                        members.send(1, "/v1/overview", request).body());
                        return overview.votersInSync() == 3
                                && overview.mayFail() == 1
                                && overview.members().stream()
                                                .filter(each ->
                                                        each.lag() != null
                                                                && !each.series()
                                                                        .timeMillis()
                                                                        .isEmpty())
                                                .count()
                                        == 3;
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                });
        members.signal(3, "STOP");
        awaitOutput(1, "top", "Member 3 is not included: ");
        members.signal(3, "CONT");
        members.kill(2, 3);
        awaitOutput(
                1,
                "top",
                "Member 2 is not included: no connection",
                "Member 3 is not included: no connection");
    }
}
