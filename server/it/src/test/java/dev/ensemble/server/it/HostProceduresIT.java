package dev.ensemble.server.it;

import static dev.ensemble.server.testkit.TestClients.connect;
import static dev.ensemble.server.testkit.TestClients.retried;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.node.ServerNode;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.FreePorts;
import dev.ensemble.server.testkit.Processes;
import dev.ensemble.server.testkit.Repository;
import dev.ensemble.server.tool.CommandRun;
import dev.ensemble.server.tool.EnsembleCommand;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import picocli.CommandLine.ParseResult;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/// Follows the procedures of `docs/hosts.md`, with the commands and steps on that page and the
/// certificates of `docs/tls.md`. Each host is a directory and a loopback address, and the members
/// run in this JVM.

@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
@Timeout(1800)
final class HostProceduresIT {
    private static final String HOSTS = "docs/hosts.md";
    private static final String TLS = "docs/tls.md";

    @TempDir Path directory;

    private final int[] ports = FreePorts.take(4);
    private final Map<Integer, Host> hosts = new TreeMap<>();

    /// The host names in the `server.N` lines, by id.
    private final Map<Integer, String> lines = new TreeMap<>();

    private boolean usesTls;
    private int znodes;

    private interface Action {
        void run() throws Exception;
    }

    /// @param words part of the step's text on the page
    private record Step(String words, Action action) {}

    private final class Host {
        final int myid;
        final Path home = Files.createTempDirectory(directory, "host");
        String address;
        @Nullable ServerNode node;

        Host(int myid) throws IOException {
            this.myid = myid;
            this.address = "127.0.0." + myid;
            hosts.put(myid, this);
        }

        void writeFile() throws IOException {
            var text =
                    new StringBuilder(
                            """
                            dataDir=%1$s/data
                            admin.tokenFile=%1$s/token
                            clientPortAddress=%2$s
                            admin.serverAddress=%2$s
                            clientPort=%3$d
                            admin.serverPort=%4$d
                            initLimit=10
                            syncLimit=5
                            maxSessionTimeout=600000
                            heartbeatTimeoutMillis=2000
                            failoverWarmup=false
                            """
                                    .formatted(home, address, ports[0], ports[1]));
            lines.forEach((id, host) ->
                    text.append("server.%d=%s:%d:%d\n".formatted(id, host, ports[2], ports[3])));
            if (usesTls) {
                text.append(block(TLS, "sslQuorum=true").replace("/tls/", home + "/"));
            }
            Files.writeString(home.resolve("zoo.cfg"), text);
        }

        void start() throws Exception {
            if (usesTls) {
                Files.copy(
                        directory.resolve("ca.pem"),
                        home.resolve("ca.pem"),
                        StandardCopyOption.REPLACE_EXISTING);
                shell(
                        block(TLS, "-out ca.pem").lines().findFirst().orElseThrow()
                                + "\n"
                                + block(TLS, "-out member.crt")
                                        .replace("DNS:zk-1.example.com", "IP:" + address)
                                + "mv member.crt member.key "
                                + home.getFileName());
            }
            writeFile();
            String[] words =
                    words(block(HOSTS, "ensemble serve").replace("--myid 1", "--myid " + myid));
            ParseResult serve = EnsembleCommand.commandLine().parseArgs(words).subcommand();
            Path file = serve.matchedPositionalValue(0, Path.of(""));
            node =
                    ServerNode.start(
                            Config.load(
                                    file, OptionalInt.of(serve.matchedOptionValue("--myid", 0))));
        }

        void stop() {
            if (node != null) {
                node.close();
                node = null;
            }
        }

        String[] words(String command) {
            return Arrays.stream(command.strip().split(" ", -1))
                    .skip(1)
                    .map(word -> word.replace("zoo.cfg", home + "/zoo.cfg"))
                    .toArray(String[]::new);
        }

        CommandRun run(String command) {
            return CommandRun.of(words(command));
        }

        @Nullable MemberStatus status() {
            return node == null ? null : node.statusSource().latest();
        }

        boolean is(Predicate<MemberStatus> wanted) {
            MemberStatus status = status();
            return status != null && wanted.test(status);
        }

        /// Returns what keeps this member from being a healthy, declared voter.
        List<String> problems() {
            MemberStatus status = status();
            if (node == null || status == null || !status.serving()) {
                return List.of("not serving");
            }
            var problems = new ArrayList<>(node.statusSource().warnings(status));
            problems.removeIf(warning ->
                    !warning.matches(".*(the file declares|server\\.N|link with member).*")
                            && !(lines.size() == 3 && warning.startsWith("server.* declares")));
            if (!status.configuration().voters().equals(hosts.keySet())) {
                problems.add("voters are " + status.configuration().voters());
            }
            return problems;
        }
    }

    private void prepare(boolean tls) throws Exception {
        usesTls = tls;
        try (var _ = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.2"))) {
            if (usesTls) {
                assumeTrue(
                        new ProcessBuilder("sh", "-c", "openssl version | grep -q '^OpenSSL [3-9]'")
                                        .start()
                                        .waitFor()
                                == 0,
                        "needs OpenSSL 3");
            }
        } catch (IOException _) {
            abort("needs several loopback addresses");
        }
        if (usesTls) {
            shell(block(TLS, "-out ca.pem"));
        }
    }

    @AfterEach
    void stopAll() {
        hosts.values().forEach(Host::stop);
    }

    @ParameterizedTest(name = "TLS: {0}")
    @ValueSource(booleans = {false, true})
    void membersAreAddedRemovedAndReplaced(boolean tls) throws Exception {
        prepare(tls);
        for (int id = 1; id <= 3; id++) {
            declare(new Host(id));
        }
        startAll();
        assertHealthy();

        var added = new Host(4);
        follow(
                "### Add a member",
                new Step("Add its `server.N` line on all hosts", () -> declare(added)),
                new Step("Start the new member", added::start),
                new Step("Run `apply-members`", this::applyMembers));

        Host removed = leader();
        follow(
                "### Remove a member",
                new Step("Stop the member", removed::stop),
                new Step("Remove its `server.N` line", () -> undeclare(removed)),
                new Step("Run `apply-members`", this::applyMembers));

        Host lost = follower();
        lost.stop();
        new Host(lost.myid).start(); // The same name, with an empty data directory.
        assertHealthy();

        Host old = follower();
        var replacement = new Host(5);
        follow(
                "If it has a **different name**",
                new Step("the old member is stopped", old::stop),
                new Step(
                        "replace its `server.N` line",
                        () -> {
                            undeclare(old);
                            declare(replacement);
                        }),
                new Step("Start the new member", replacement::start),
                new Step("Run `apply-members`", this::applyMembers));
    }

    @ParameterizedTest(name = "TLS: {0}")
    @ValueSource(booleans = {false, true})
    void standaloneServerGrowsAndMoves(boolean tls) throws Exception {
        prepare(tls);
        var first = new Host(1);
        first.start();
        createZnode(first);
        follow(
                "### Grow from one server to three",
                new Step("Stop the standalone server", first::stop),
                new Step(
                        "the same `server.N` lines",
                        () -> {
                            declare(first);
                            declare(new Host(2));
                            declare(new Host(3));
                        }),
                new Step("Start the first server, then the other two", this::startAll));

        // Member 1 knows only the future addresses of the others, so they must find it by their
        // files.
        for (Host host : hosts.values()) {
            lines.put(host.myid, "127.0.1." + host.myid);
        }
        writeFiles();
        for (Host host : hosts.values()) {
            host.stop();
            host.address = Objects.requireNonNull(lines.get(host.myid));
            host.start();
            await("moved member", () -> host.run("ensemble status zoo.cfg").code() == 0);
        }
        applyMembers();
        assertHealthy();

        follow(
                "### Move all members to new addresses",
                new Step("Stop all members", this::stopAll),
                new Step(
                        "Write the new addresses into all files, and start",
                        () -> {
                            for (Host host : hosts.values()) {
                                host.address = "127.0.2." + host.myid;
                                declare(host);
                            }
                            startAll();
                            await(
                                    "warning",
                                    () -> first.problems().toString().contains("apply-members"));
                        }),
                new Step("Run `apply-members`", this::applyMembers));

        await(
                "name of the leader",
                () ->
                        follower()
                                .run(block(HOSTS, "ensemble admin apply-members"))
                                .output()
                                .contains("host of member " + leader().myid));
        var raised =
                new CommandRun(0, "feature level: " + QuorumConfig.HIGHEST_FEATURE_LEVEL + "\n");
        await(
                "feature level",
                () ->
                        leader().run("ensemble admin raise-feature-level --config zoo.cfg")
                                .equals(raised));
    }

    /// Runs the first numbered list after `heading`, which must consist of exactly these steps.
    private void follow(String heading, Step... steps) throws Exception {
        String page = Files.readString(Repository.file(HOSTS));
        List<String> listed =
                page.substring(page.indexOf(heading))
                        .lines()
                        .dropWhile(line -> !line.startsWith("1. "))
                        .takeWhile(line -> !line.isEmpty())
                        .toList();
        assertEquals(steps.length, listed.size(), heading);
        for (int i = 0; i < steps.length; i++) {
            assertTrue(listed.get(i).contains(steps[i].words()), listed.get(i));
            steps[i].action().run();
        }
        assertHealthy();
    }

    /// Returns the first code block of a page that contains the text.
    private static String block(String page, String text) {
        try {
            return Pattern.compile("(?s)```\\w+\n(.*?)```")
                    .matcher(Files.readString(Repository.file(page)))
                    .results()
                    .map((MatchResult block) -> block.group(1))
                    .filter(block -> block.contains(text))
                    .findFirst()
                    .orElseThrow();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void shell(String script) throws IOException {
        var result =
                Processes.run(
                        new ProcessBuilder("sh", "-ec", script).directory(directory.toFile()));
        assertEquals(0, result.code(), result.output());
    }

    private void declare(Host host) throws IOException {
        lines.put(host.myid, host.address);
        writeFiles();
    }

    private void undeclare(Host host) throws IOException {
        hosts.remove(host.myid);
        lines.remove(host.myid);
        writeFiles();
    }

    private void writeFiles() throws IOException {
        for (Host host : hosts.values()) {
            host.writeFile();
        }
    }

    private void startAll() throws Exception {
        for (Host host : hosts.values()) {
            host.start();
        }
    }

    /// Retries, since the command fails until a quorum of the new voters is in sync.
    private void applyMembers() throws InterruptedException {
        await(
                "members in sync",
                () ->
                        hosts.values().stream()
                                .allMatch(
                                        host -> host.is(status -> status.progress().everInSync())));
        var committed = new CommandRun(0, "committed members: " + lines.keySet() + "\n");
        await(
                "apply-members",
                () -> leader().run(block(HOSTS, "ensemble admin apply-members")).equals(committed));
    }

    private Host leader() throws InterruptedException {
        var found = new ArrayList<Host>();
        await(
                "leader",
                () ->
                        found.addAll(
                                hosts.values().stream()
                                        .filter(host ->
                                                host.is(status ->
                                                        status.isLeader() && status.serving()))
                                        .toList()));
        return found.getFirst();
    }

    private Host follower() throws InterruptedException {
        Host leader = leader();
        return hosts.values().stream()
                .filter(host -> !host.equals(leader))
                .findFirst()
                .orElseThrow();
    }

    /// Checks that all members vote, agree with their files, and serve the first and a new znode.
    private void assertHealthy() throws Exception {
        for (Host host : hosts.values()) {
            await(
                    "healthy member " + host.myid,
                    () ->
                            host.problems().isEmpty()
                                    && host.run("ensemble status zoo.cfg").code() == 0);
            createZnode(host);
        }
        await(
                "all voters in sync",
                () ->
                        leader().is(status ->
                                status.leadership().voters().stream()
                                                .filter(voter -> voter.inSync())
                                                .count()
                                        == hosts.size()));
    }

    private void createZnode(Host host) throws Exception {
        try (ZooKeeper client = connect(host.address + ":" + ports[0])) {
            if (znodes++ > 0) {
                retried(() -> {
                    client.sync("/");
                    return "";
                });
                assertNotNull(retried(() -> client.exists("/kept-0000000000", false)));
            }
            retried(() ->
                    client.create(
                            "/kept-",
                            new byte[0],
                            ZooDefs.Ids.OPEN_ACL_UNSAFE,
                            CreateMode.PERSISTENT_SEQUENTIAL));
        }
    }

    private void await(String what, Await.Condition condition) throws InterruptedException {
        Await.until(
                what,
                condition,
                300,
                () ->
                        hosts.values().stream()
                                .map(host -> host.myid + ": " + host.problems())
                                .toList()
                                .toString());
    }
}
