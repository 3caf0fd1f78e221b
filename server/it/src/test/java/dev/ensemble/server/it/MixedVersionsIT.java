package dev.ensemble.server.it;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.admin.api.HistoryJson;
import dev.ensemble.server.http.Json;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.tool.CommandRun;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/// Members of this build and of an earlier release form one ensemble with the same data, while
/// ZooKeeper clients use it: a rolling upgrade, and a rollback to the old release halfway.
///
/// Each release consists of its own frozen classes (`frozen/builds/README.md`) and the libraries of
/// this build.
@Timeout(1800)
final class MixedVersionsIT {
    /// Directory with the server's classes of each release, `server-VERSION.jar`.
    private static final String BUILDS = "/frozen/builds";

    private static final int WORKERS = 6;
    private static final int WRITES = 10 * WORKERS;

    @TempDir Path directory;

    @ParameterizedTest
    @MethodSource("releasedBuilds")
    void membersUpgradeAndGoBackBeforeTheFeatureLevelRises(String before) throws Exception {
        try (var members = new MemberProcesses(directory, 3)) {
            for (int id : members.ids()) {
                members.configure(
                        id, "reconfigEnabled=true\nskipACL=yes\nadmin.tokenMayWrite=true\n");
                members.useBuild(id, before);
                members.start(id);
            }
            members.awaitAllSynced();
            try (var workers = new CheckedClients(WORKERS, members.connectString())) {
                workers.awaitWrites(members, WRITES);
                int leader = members.awaitLeader();
                int levelBefore = level(members, leader);
                List<Integer> others = new ArrayList<>(members.ids());
                others.removeIf(id -> id == leader);
                int first = others.getFirst();

                // One member of this build follows, then leads two members of the previous release.
                become(members, workers, first, null);
                String top =
                        CommandRun.of("top", "--config", members.configFile(first).toString())
                                .output();
                boolean isBeforeDiagnosis = levelBefore < 4;
                assertEquals(
                        isBeforeDiagnosis,
                        top.contains(
                                "Member "
                                        + leader
                                        + " is not included: the member runs an older release"),
                        top);
                members.transferLeadership(leader);
                workers.awaitWrites(members, WRITES);
                members.transferLeadership(first);
                workers.awaitWrites(members, WRITES);
                if (isBeforeDiagnosis) {
                    assertUndoWaitsForTheFeatureLevel(members, first);
                }

                // Back to the previous release, with another leadership transfer.
                become(members, workers, first, before);
                awaitLevel(members, levelBefore);

                int last = members.awaitLeader();
                others = new ArrayList<>(members.ids());
                others.removeIf(id -> id == last);
                for (int id : others) {
                    become(members, workers, id, null);
                    awaitLevel(members, levelBefore);
                }
                become(members, workers, last, null);
                awaitLevel(members, levelBefore);
                members.await("a raised feature level", () -> raiseFeatureLevel(members));
                awaitLevel(members, QuorumConfig.HIGHEST_FEATURE_LEVEL);
                workers.awaitWrites(members, WRITES);
                workers.stopAndCheck(members);
            }
        }
    }

    private static boolean raiseFeatureLevel(MemberProcesses members) throws InterruptedException {
        String config = members.configFile(members.awaitLeader()).toString();
        return CommandRun.of("admin", "raise-feature-level", "--config", config).code() == 0;
    }

    /// Members of the earlier release could not apply the transactions of an undo.
    private static void assertUndoWaitsForTheFeatureLevel(MemberProcesses members, int leader)
            throws Exception {
        String config = members.configFile(leader).toString();
        String plan =
                CommandRun.of("undo", "/", "--to", "0s", "-o", "json", "--config", config).output();
        String id = Json.parse(HistoryJson.Plan.class, plan).plan();
        CommandRun approved = CommandRun.of("undo", "/", "--approve", id, "--config", config);
        assertEquals(1, approved.code());
        assertTrue(approved.output().contains("raise-feature-level"), approved.output());
    }

    static List<String> releasedBuilds() throws Exception {
        URI directory = Objects.requireNonNull(MixedVersionsIT.class.getResource(BUILDS)).toURI();
        try (Stream<Path> files = Files.list(Path.of(directory))) {
            return files.map(Path::toString)
                    .filter(each -> each.endsWith(".jar"))
                    .sorted()
                    .toList();
        }
    }

    /// Returns the feature level of the committed configuration.
    private static int level(MemberProcesses members, int id) throws Exception {
        Map<String, Object> status = Objects.requireNonNull(members.status(id));
        var configuration = (Map<?, ?>) Objects.requireNonNull(status.get("configuration"));
        return (Integer) Objects.requireNonNull(configuration.get("level"));
    }

    private static void become(
            MemberProcesses members, CheckedClients workers, int id, @Nullable String build)
            throws Exception {
        workers.terminate(members, id, WORKERS);
        members.useBuild(id, build);
        members.start(id);
        members.awaitAllSynced();
        workers.awaitWrites(members, WRITES);
    }

    private static void awaitLevel(MemberProcesses members, int level) throws InterruptedException {
        for (int id : members.ids()) {
            members.awaitStatus(
                    id,
                    "at level " + level,
                    status ->
                            status.get("configuration") instanceof Map<?, ?> configuration
                                    && Integer.valueOf(level).equals(configuration.get("level")));
        }
    }
}
