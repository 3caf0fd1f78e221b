package dev.ensemble.server.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// The servers of one ensemble as processes on this machine: their ports, files, signals and logs.
/// A subclass supplies the command and the settings of its product.
public abstract class LocalEnsemble implements AutoCloseable {
    /// Status of an HTTP request that got no response.
    public static final int NO_RESPONSE = 0;

    public static final int OK = 200;

    private static final int EXIT_SECONDS = 300;
    private static final int ANSWER_MILLIS = 2000;
    private static final int PORTS_OF_EACH = 5;
    private static final Pattern MODE = Pattern.compile("(?m)^Mode: (\\S+)$");

    private final Path directory;
    private final String name;
    private final List<Integer> ids;
    private final int[] ports;
    private final Map<Integer, Process> processes = new HashMap<>();
    private final HttpClient http = HttpClient.newHttpClient();
    private boolean isClosed;

    /// @param directory for configuration, data and logs
    /// @param name prefix of each server's data directory and log
    protected LocalEnsemble(Path directory, String name, int size) throws IOException {
        this.directory = Files.createDirectories(directory);
        this.name = name;
        this.ids = IntStream.rangeClosed(1, size).boxed().toList();
        this.ports = FreePorts.take(size * PORTS_OF_EACH);
    }

    public final List<Integer> ids() {
        return ids;
    }

    public final int clientPort(int id) {
        return ports[(id - 1) * PORTS_OF_EACH];
    }

    public final int quorumPort(int id) {
        return ports[(id - 1) * PORTS_OF_EACH + 1];
    }

    public final int electionPort(int id) {
        return ports[(id - 1) * PORTS_OF_EACH + 2];
    }

    public final int adminPort(int id) {
        return ports[(id - 1) * PORTS_OF_EACH + 3];
    }

    public final int securePort(int id) {
        return ports[(id - 1) * PORTS_OF_EACH + 4];
    }

    public final String address(int id) {
        return "127.0.0.1:" + clientPort(id);
    }

    public final String connectString() {
        return ids.stream().map(this::address).collect(Collectors.joining(","));
    }

    /// Returns the servers as arguments of `ensemble mirror start`.
    public final String[] mirrorSources() {
        return ids.stream()
                .map(id -> "127.0.0.1:" + quorumPort(id) + ":" + clientPort(id))
                .toArray(String[]::new);
    }

    protected final Path file(String fileName) {
        return directory.resolve(fileName);
    }

    public final Path configFile(int id) {
        return file("zoo" + id + ".cfg");
    }

    public final Path dataDir(int id) {
        return file(name + id);
    }

    public final Path logFile(int id) {
        return file(name + id + ".log");
    }

    public final Path tokenFile(int id) {
        return file("token" + id);
    }

    /// Returns the name by which the other servers reach this one.
    protected String host(int id) {
        return "127.0.0.1";
    }

    /// Returns the line `server.N`, as in configuration files and membership changes.
    public final String memberLine(int id) {
        return "server." + id + "=" + host(id) + ":" + quorumPort(id) + ":" + electionPort(id);
    }

    /// Returns the lines of `zoo.cfg` with a server's data directory and client port.
    protected final String ownSettings(int id) {
        return "dataDir=%s\nclientPort=%s\nclientPortAddress=127.0.0.1\n"
                .formatted(dataDir(id), clientPort(id));
    }

    /// Returns the lines of `zoo.cfg` for the admin port of an Ensemble member.
    protected final String adminSettings(int id) {
        return "admin.serverAddress=127.0.0.1\nadmin.serverPort=%s\nadmin.tokenFile=%s\n"
                .formatted(adminPort(id), tokenFile(id));
    }

    /// Writes `myid`, and a `zoo.cfg` with the timeouts of ZooKeeper's sample file and all servers.
    protected final void writeDefaultConfig(int id, String more) throws IOException {
        Files.writeString(Files.createDirectories(dataDir(id)).resolve("myid"), id + "\n");
        Files.writeString(
                configFile(id),
                "tickTime=2000\ninitLimit=10\nsyncLimit=5\nmaxClientCnxns=0\n"
                        + ownSettings(id)
                        + ids.stream()
                                .map(each -> memberLine(each) + "\n")
                                .collect(Collectors.joining())
                        + more);
    }

    /// Empties the data directory of a stopped server, as if its disk were lost.
    public final void deleteData(int id) throws IOException {
        Directories.delete(dataDir(id));
        Files.createDirectories(dataDir(id));
    }

    /// Starts the process of a server.
    protected final synchronized void launch(int id, ProcessBuilder command) throws IOException {
        requireOpen();
        processes.put(id, Processes.start(command, logFile(id)));
    }

    /// Keeps a thread from starting a server after another has closed the ensemble, as on Ctrl-C.
    protected final synchronized void requireOpen() throws IOException {
        if (isClosed) {
            throw new IOException("the servers in " + directory + " were shut down");
        }
    }

    public final synchronized Process process(int id) {
        return Objects.requireNonNull(processes.get(id), "server " + id + " was never started");
    }

    /// Sends SIGKILL to all these servers, and then waits until they have exited.
    public final void kill(Integer... victims) {
        List.of(victims).forEach(id -> process(id).destroyForcibly());
        List.of(victims).forEach(id -> process(id).onExit().join());
    }

    /// Kills all servers and their child processes. They can be started again.
    public final synchronized void killAll() {
        for (Process process : processes.values()) {
            if (process.isAlive()) { // Another process may have the pid of a dead one.
                process.descendants().forEach(ProcessHandle::destroyForcibly);
            }
        }
        kill(processes.keySet().toArray(Integer[]::new));
    }

    /// Sends a signal such as `STOP` or `CONT`.
    public final void signal(int id, String signal) throws IOException {
        Processes.signal(process(id), signal);
    }

    /// Sends SIGTERM, and returns the exit code.
    public final int terminate(int id) {
        process(id).destroy();
        return exitCode(id);
    }

    /// Waits until a server exits, and returns its exit code.
    public final int exitCode(int id) {
        Process process = process(id);
        if (process.onExit()
                .completeOnTimeout(process, EXIT_SECONDS, TimeUnit.SECONDS)
                .join()
                .isAlive()) {
            throw new AssertionError("server " + id + " is still running:\n" + logTail(id));
        }
        return process.exitValue();
    }

    /// Returns the last lines of every server's output.
    public final String logs() {
        return ids.stream()
                .filter(id -> Files.exists(logFile(id)))
                .map(this::logTail)
                .collect(Collectors.joining("\n"));
    }

    private String logTail(int id) {
        try {
            List<String> lines = Files.readAllLines(logFile(id));
            return lines.subList(Math.max(0, lines.size() - 40), lines.size()).stream()
                    .map(line -> id + " " + line.substring(0, Math.min(600, line.length())))
                    .collect(Collectors.joining("\n"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns the response to a four-letter word; empty if the server does not respond.
    protected final String ask(int id, String word) {
        try {
            return RawConnection.fourLetterWord(clientPort(id), word, ANSWER_MILLIS);
        } catch (IOException _) {
            return "";
        }
    }

    /// Returns the role of a server as `srvr` reports it; empty while the server does not serve.
    protected String mode(int id) {
        return MODE.matcher(ask(id, "srvr")).results().map(m -> m.group(1)).findFirst().orElse("");
    }

    /// Returns the servers whose [#mode] matches a regular expression.
    protected final List<Integer> inMode(String pattern) {
        return ids.stream().filter(id -> mode(id).matches(pattern)).toList();
    }

    /// Returns whether a server is in sync with a leader, or is one.
    public final boolean isServing(int id) {
        return !mode(id).isEmpty();
    }

    /// Returns how long a request to the admin port may take.
    protected Duration requestTimeout() {
        return Duration.ofSeconds(30);
    }

    /// Returns a request that carries the admin token of a member.
    public final HttpRequest.Builder authorized(int id) throws IOException {
        return HttpRequest.newBuilder()
                .header("Authorization", "Bearer " + Files.readString(tokenFile(id)).strip());
    }

    /// Sends a request to the admin port.
    public final HttpResponse<String> send(int id, String path, HttpRequest.Builder request)
            throws IOException, InterruptedException {
        request.uri(URI.create("http://127.0.0.1:" + adminPort(id) + path));
        return http.send(
                request.timeout(requestTimeout()).build(), HttpResponse.BodyHandlers.ofString());
    }

    /// Returns the status of a GET request to the admin port, or [#NO_RESPONSE].
    public final int statusOfGet(int id, String path) {
        return statusOf(id, path, HttpRequest.newBuilder());
    }

    /// Returns the status of an authorized POST request to the admin port, or [#NO_RESPONSE].
    public final int post(int id, String path, String body) throws IOException {
        return statusOf(id, path, authorized(id).POST(HttpRequest.BodyPublishers.ofString(body)));
    }

    /// Returns whether a member serves and belongs to the committed configuration. That
    /// configuration is committed a moment after the first leader is elected.
    public final boolean isReady(int id) {
        return statusOfGet(id, "/readyz") == OK;
    }

    private int statusOf(int id, String path, HttpRequest.Builder request) {
        try {
            return send(id, path, request).statusCode();
        } catch (IOException _) {
            return NO_RESPONSE;
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return NO_RESPONSE;
        }
    }

    /// Kills all servers permanently. Thread-safe.
    @Override
    public synchronized void close() {
        isClosed = true;
        killAll();
        http.shutdownNow();
    }
}
