package dev.ensemble.server.it;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.Await.Condition;
import dev.ensemble.server.testkit.LocalEnsemble;
import dev.ensemble.server.testkit.Repository;
import dev.ensemble.server.testkit.SharedNumber;
import dev.ensemble.server.tool.SlowDiskMember;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

/// An ensemble of this server's processes on this machine, which tests start, kill and restart.
public final class MemberProcesses extends LocalEnsemble {
    private static final String MAIN = "dev.ensemble.server.tool.Main";
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private final int founders;

    private final List<String> options;
    private final Network network;
    private final Map<Integer, String> builds = new HashMap<>();
    private final Map<Integer, List<String>> ownOptions = new HashMap<>();
    private boolean slowDisks;
    private @Nullable String launched;
    private final String launcher = Repository.file("ensemble").toString();

    /// Addresses of the members, where they are not simply on localhost.
    interface Network {
        /// Returns the host name of a member, the same for all members.
        String host(int id);

        /// Returns JVM options with which a member resolves these names.
        List<String> options(int id) throws IOException;
    }

    /// All members are on one address.
    private static final class OneAddress implements Network {
        @Override
        public String host(int id) {
            return "127.0.0.1";
        }

        @Override
        public List<String> options(int id) {
            return List.of();
        }
    }

    /// @param directory for the members' data and logs
    public MemberProcesses(Path directory, int size) throws IOException {
        this(directory, size, size, List.of());
    }

    /// @param options for the JVM of each member
    MemberProcesses(Path directory, int size, List<String> options) throws IOException {
        this(directory, size, size, options);
    }

    /// @param founders number of members, starting at 1, that form the ensemble; the others know
    ///   them and may join later
    public MemberProcesses(Path directory, int size, int founders, List<String> options)
            throws IOException {
        this(directory, size, founders, options, new OneAddress());
    }

    MemberProcesses(Path directory, int size, Network network) throws IOException {
        this(directory, size, size, List.of(), network);
    }

    private MemberProcesses(
            Path directory, int size, int founders, List<String> options, Network network)
            throws IOException {
        super(directory, "member", size);
        this.network = network;
        this.options = options;
        this.founders = founders;
        for (int id : ids()) {
            Files.createDirectories(dataDir(id));
            Files.writeString(configFile(id), config(id));
        }
    }

    /// Sets additional lines of a member's configuration, which replace those set before.
    void configure(int id, String more) throws IOException {
        Files.writeString(configFile(id), config(id) + more);
    }

    private String config(int id) {
        var text = new StringBuilder();
        text.append("tickTime=500\ninitLimit=20\nsyncLimit=10\n");
        // The timeout is long: killed processes are noticed at once, and a live process may stall
        // for a while on a busy machine.
        text.append("heartbeatTimeoutMillis=2000\n");
        text.append(ownSettings(id)).append(adminSettings(id));
        text.append("maxSessionTimeout=600000\n4lw.commands.whitelist=*\n");
        for (int other : ids()) {
            if (other <= founders || other == id) {
                text.append(memberLine(other)).append('\n');
            }
        }
        if (founders != ids().size()) {
            text.append("standaloneEnabled=false\nreconfigEnabled=true\nskipACL=yes\n");
            text.append(id > founders ? "bootstrap=bootstrapped\n" : "");
        }
        return text.toString();
    }

    @Override
    protected String host(int id) {
        return network.host(id);
    }

    public MemberProcesses startAll() throws IOException {
        for (int id : ids()) {
            start(id);
        }
        return this;
    }

    /// Starts a member, with the data that it had if it was started before.
    public void start(int id) throws IOException {
        if (slowDisks) {
            startProgram(id, SlowDiskMember.class, syncMillisFile(id).toString());
        } else {
            start(id, new String[0]);
        }
    }

    /// Starts members on disks that [#setSyncMillis] controls from now on.
    void useSlowDisks() {
        slowDisks = true;
    }

    /// Sets how long a member's syncs take, including one that is in progress.
    void setSyncMillis(int id, long millis) throws IOException {
        new SharedNumber(syncMillisFile(id)).set(millis);
    }

    private Path syncMillisFile(int id) {
        return file("sync-millis" + id);
    }

    /// Sets additional JVM options of one member from its next start on.
    void useOptions(int id, String... more) {
        ownOptions.put(id, List.of(more));
    }

    /// Chooses the build of a member from its next start on.
    ///
    /// @param classes jar of that build; null for this build
    void useBuild(int id, @Nullable String classes) {
        if (classes == null) {
            builds.remove(id);
        } else {
            builds.put(id, classes);
        }
    }

    /// Starts members with the launcher from now on, as in a normal installation: with its jars,
    /// JVM options and class cache, and the heap that ZooKeeper's scripts set.
    ///
    /// @param more further JVM options, separated by spaces
    void useLauncher(String more) {
        launched = "-Xmx1000m " + more;
    }

    /// @param more further arguments of `serve`
    void start(int id, String... more) throws IOException {
        List<String> serve =
                new ArrayList<>(List.of("serve", configFile(id).toString(), "--myid", "" + id));
        serve.addAll(List.of(more));
        if (launched == null) {
            launch(id, new ProcessBuilder(program(id, MAIN, serve)));
        } else {
            serve.addAll(0, List.of("env", "ENSEMBLE_JAVA_OPTS=" + launched, launcher));
            launch(id, new ProcessBuilder(serve));
        }
    }

    /// Starts a member that mirrors a ZooKeeper ensemble.
    ///
    /// @param servers arguments of `mirror start`
    public void startMirror(int id, String... servers) throws IOException {
        List<String> mirror = new ArrayList<>(List.of("mirror", "start"));
        mirror.addAll(List.of(servers));
        mirror.addAll(List.of("--config", configFile(id).toString(), "--myid", "" + id));
        launch(id, new ProcessBuilder(program(id, MAIN, mirror)));
    }

    /// Starts a member with a main class of the test.
    ///
    /// @param program its arguments are the configuration file, the myid, and `more`
    public void startProgram(int id, Class<?> program, String... more) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(configFile(id).toString(), "" + id));
        arguments.addAll(List.of(more));
        launch(id, new ProcessBuilder(program(id, program.getName(), arguments)));
    }

    private List<String> program(int id, String program, List<String> arguments)
            throws IOException {
        List<String> all = new ArrayList<>(network.options(id));
        all.addAll(options);
        all.addAll(ownOptions.getOrDefault(id, List.of()));
        String[] given = arguments.toArray(String[]::new);
        String build = builds.get(id);
        return build == null
                ? ServerJvm.command(all, program, given)
                : ServerJvm.commandOf(build, all, program, given);
    }

    /// Returns the command that runs this server with the given arguments.
    public static List<String> command(String... arguments) {
        return ServerJvm.command(List.of(), MAIN, arguments);
    }

    /// Returns the member's status; null if it does not respond.
    @Nullable Map<String, Object> status(int id) throws InterruptedException {
        try {
            return JSON.std.mapFrom(get(id, "/v1/status").body());
        } catch (IOException _) {
            return null;
        }
    }

    /// Returns the member's metrics by name; empty if it does not respond.
    Map<String, Object> metrics(int id) throws InterruptedException {
        try {
            return JSON.std.mapFrom(get(id, "/commands/monitor").body());
        } catch (IOException _) {
            return Map.of();
        }
    }

    /// Returns the addresses of the clients that have a session at a member.
    Set<String> sessionConnections(int id) throws IOException, InterruptedException {
        Map<String, Object> answer = JSON.std.mapFrom(get(id, "/commands/cons").body());
        Set<String> addresses = new HashSet<>();
        for (Object each : (List<?>) Objects.requireNonNull(answer.get("connections"))) {
            var connection = (Map<?, ?>) each;
            if (connection.get("session_id") instanceof Number session
                    && session.longValue() != 0) {
                addresses.add(
                        (String) Objects.requireNonNull(connection.get("remote_socket_address")));
            }
        }
        return addresses;
    }

    public HttpResponse<String> get(int id, String path) throws IOException, InterruptedException {
        return send(id, path, HttpRequest.newBuilder().GET());
    }

    /// Returns the leader, once there is one and it serves.
    public int awaitLeader() throws InterruptedException {
        int[] leader = new int[1];
        await(
                "a leader",
                () -> {
                    for (int id : ids()) {
                        Map<String, Object> status = status(id);
                        if (status != null
                                && "leader".equals(status.get("role"))
                                && Boolean.TRUE.equals(status.get("serving"))) {
                            leader[0] = id;
                            return true;
                        }
                    }
                    return false;
                });
        return leader[0];
    }

    /// Waits until every member is in sync with the leader and serves.
    public void awaitAllSynced() throws InterruptedException {
        await(
                "all members in sync",
                () -> {
                    // The check that is cheapest for the members comes first.
                    if (!ids().stream().allMatch(this::isReady)) {
                        return false;
                    }
                    Map<String, Object> leader = status(awaitLeader());
                    return leader != null
                            && leader.get("quorum") instanceof Map<?, ?> quorum
                            && Integer.valueOf(ids().size()).equals(quorum.get("synced"));
                });
    }

    void transferLeadership(int to) throws IOException, InterruptedException {
        for (int leader = awaitLeader(); leader != to; leader = awaitLeader()) {
            var body = HttpRequest.BodyPublishers.ofString("{\"to\": " + to + "}");
            var _ = send(leader, "/v1/leadership:transfer", authorized(leader).POST(body));
        }
    }

    void awaitStatus(int id, String what, Predicate<Map<String, Object>> wanted)
            throws InterruptedException {
        await(
                "member " + id + " " + what,
                () -> {
                    Map<String, Object> status = status(id);
                    return status != null && wanted.test(status);
                });
    }

    /// Polls the condition at growing intervals, since each check may cost the members more than
    /// their own work. The test fails if it does not hold within five minutes.
    public void await(String what, Condition condition) throws InterruptedException {
        await(what, condition, TIMEOUT.toSeconds());
    }

    /// Polls the condition for at most this many seconds.
    void await(String what, Condition condition, long seconds) throws InterruptedException {
        Await.until(what, condition, seconds, this::logs);
    }
}
