package dev.ensemble.server.it;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.Processes;
import dev.ensemble.server.testkit.Repository;
import dev.ensemble.server.testkit.TestClients;

import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import javax.tools.ToolProvider;

/// Runs the programs in `examples/` as `docs/recipes.md` describes them, against three members.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(900)
@SuppressWarnings("NullAway.Init")
final class ExamplesIT {
    private static final Path EXAMPLES = Repository.file("examples");
    private static final Map<String, String> JAVA_CLASSES =
            Map.of(
                    "lock", "FencedLock",
                    "election", "LeaderElection",
                    "discovery", "ServiceDiscovery",
                    "configuration", "WatchedConfiguration",
                    "queue", "WorkQueue");

    private final List<Participant> participants = new ArrayList<>();
    private Path directory;
    private MemberProcesses members;
    private String hosts;

    /// A running example, whose output goes to a file.
    private record Participant(Process process, Path output) {
        void type(String line) throws IOException {
            process.getOutputStream().write((line + "\n").getBytes(UTF_8));
            process.getOutputStream().flush();
        }

        String printed() {
            return contentOf(output);
        }

        Participant await(String text) throws InterruptedException {
            Await.until(text, () -> printed().contains(text), 120, this::printed);
            return this;
        }

        /// Waits until the newest list of instances is this one.
        void awaitInstances(String list) throws InterruptedException {
            Await.until(
                    list,
                    () ->
                            printed()
                                    .substring(printed().lastIndexOf("instances: ") + 1)
                                    .contains(list),
                    120,
                    this::printed);
        }

        /// Presses Ctrl-D.
        void finish() throws IOException, InterruptedException {
            process.getOutputStream().close();
            assertEquals(0, process.waitFor(), this::printed);
        }
    }

    @BeforeAll
    void startMembersAndCompile(@TempDir Path temporary) throws Exception {
        directory = temporary;
        members = new MemberProcesses(directory, 3).startAll();
        var javac =
                new ArrayList<>(List.of("-proc:none", "-d", directory.resolve("java").toString()));
        try (Stream<Path> files = Files.walk(EXAMPLES.resolve("java/src"))) {
            files.map(Path::toString).filter(name -> name.endsWith(".java")).forEach(javac::add);
        }
        assertEquals(
                0,
                ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, javac.toArray(String[]::new)));
        members.awaitAllSynced();
        hosts =
                members.ids().stream()
                        .map(id -> "127.0.0.1:" + members.clientPort(id))
                        .collect(Collectors.joining(","));
    }

    @AfterEach
    void stopParticipants() {
        participants.forEach(each -> each.process().destroyForcibly());
        participants.clear();
    }

    @AfterAll
    void stopMembers() {
        members.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"java", "python", "go"})
    void lockPassesOnAndFencesItsFormerHolder(String language) throws Exception {
        Path ledger = directory.resolve(language + ".ledger");
        Participant first = start(language, "lock", ledger.toString()).await("acquired");
        first.type("one");
        first.await("written");
        Participant second = start(language, "lock", ledger.toString());
        String lock = "/examples/" + language + "/lock";
        List<String> queue = awaitChildren(lock, 2);
        assertFalse(second.printed().contains("acquired"), second::printed);

        // This is what the expiry of a paused holder's session does.
        ZooKeeper client = TestClients.connect(hosts);
        client.delete(lock + "/" + queue.getFirst(), -1);
        client.close();
        second.await("acquired").type("two");
        second.await("written");
        first.type("stale");
        first.await("rejected").finish();
        second.finish();

        assertEquals(
                List.of("one", "two"),
                Files.readAllLines(ledger).stream().map(line -> line.split(" ", -1)[1]).toList());
    }

    @ParameterizedTest
    @ValueSource(strings = {"java", "python", "go"})
    void nextCandidateLeadsWhenTheLeaderLeaves(String language) throws Exception {
        Participant alice = start(language, "election", "alice").await("alice is the leader");
        Participant bob = start(language, "election", "bob");
        awaitChildren("/examples/" + language + "/election", 2);
        assertFalse(bob.printed().contains("is the leader"), bob::printed);
        alice.finish();
        bob.await("bob is the leader").finish();
    }

    @ParameterizedTest
    @ValueSource(strings = {"java", "python", "go"})
    void instancesSeeEachOtherComeAndGo(String language) throws Exception {
        Participant first = start(language, "discovery", "a:80");
        Participant second = start(language, "discovery", "b:80");
        first.awaitInstances("[a:80, b:80]");
        second.awaitInstances("[a:80, b:80]");
        second.finish();
        first.awaitInstances("[a:80]");
        first.finish();
    }

    @Test
    void configurationReachesItsWatchers() throws Exception {
        Participant watcher = start("java", "configuration");
        Participant publisher = start("java", "configuration");
        for (String value : List.of("color=blue", "color=green")) {
            publisher.type(value);
            watcher.await("configuration: " + value);
        }
        publisher.finish();
        watcher.finish();
    }

    @Test
    void everyJobIsProcessed() throws Exception {
        Participant first = start("java", "queue");
        Participant second = start("java", "queue");
        List<String> jobs = List.of("job-1", "job-2", "job-3");
        for (String job : jobs) {
            first.type(job);
        }
        members.await(
                "all jobs",
                () ->
                        jobs.stream()
                                .allMatch(job ->
                                        (first.printed() + second.printed())
                                                .contains("processing " + job)));
        awaitChildren("/examples/java/queue", 0);
        first.finish();
        second.finish();
    }

    /// Waits for a number of sequential children, and returns them in their order.
    private List<String> awaitChildren(String path, int count) throws Exception {
        var children = new ArrayList<String>();
        ZooKeeper client = TestClients.connect(hosts);
        try {
            members.await(
                    count + " children of " + path,
                    () -> {
                        children.clear();
                        try {
                            children.addAll(client.getChildren(path, false));
                        } catch (KeeperException notYet) {
                            return false;
                        }
                        return children.size() == count;
                    });
        } finally {
            client.close();
        }
        children.sort(Comparator.comparing(name -> name.substring(name.length() - 10)));
        return children;
    }

    private Participant start(String language, String example, String... arguments)
            throws IOException, InterruptedException {
        var command = new ArrayList<>(command(language, example));
        command.add(hosts);
        Collections.addAll(command, arguments);
        Path output = Files.createTempFile(directory, example, ".out");
        var participant =
                new Participant(Processes.start(new ProcessBuilder(command), output), output);
        participants.add(participant);
        return participant;
    }

    private List<String> command(String language, String example)
            throws IOException, InterruptedException {
        if (language.equals("java")) {
            return ServerJvm.commandOf(
                    directory.resolve("java").toString(),
                    List.of(),
                    "dev.ensemble.examples." + Objects.requireNonNull(JAVA_CLASSES.get(example)));
        }
        if (language.equals("python")) {
            assumeTrue(
                    succeeds("python3", "-c", "import kazoo"),
                    "skipped: no python3 with kazoo (pip install -r"
                            + " examples/python/requirements.txt)");
            return List.of("python3", EXAMPLES.resolve("python/" + example + ".py").toString());
        }
        Path program = directory.resolve("go-" + example);
        if (!Files.exists(program)) {
            assumeTrue(
                    succeeds("go", "list", "-deps", "slices", "github.com/go-zookeeper/zk"),
                    "skipped: no Go 1.21 or later that can download go-zookeeper");
            assertTrue(
                    succeeds(
                            "go",
                            "build",
                            "-buildvcs=false",
                            "-o",
                            program.toString(),
                            "./" + example),
                    this::toolOutput);
        }
        return List.of(program.toString());
    }

    private boolean succeeds(String... command) throws InterruptedException {
        try {
            return new ProcessBuilder(command)
                            .directory(EXAMPLES.resolve("go").toFile())
                            .redirectErrorStream(true)
                            .redirectOutput(directory.resolve("tool.out").toFile())
                            .start()
                            .waitFor()
                    == 0;
        } catch (IOException notInstalled) {
            return false;
        }
    }

    private String toolOutput() {
        return contentOf(directory.resolve("tool.out"));
    }

    private static String contentOf(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            return e.toString();
        }
    }
}
