package dev.ensemble.server.it;

import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.Await.Condition;
import dev.ensemble.server.testkit.FreePorts;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// An ensemble of ZooKeeper servers on this machine, for comparisons with this server. Version and
/// class path are those of the tests' ZooKeeper client; the settings are ZooKeeper's defaults.
public final class ZooKeeperProcesses extends Processes {
    private static final int ANSWER_MILLIS = 2000;

    private final Path directory;
    private final int[] ports;

    /// Options and class path of the JVM; null for those of [ZooKeeperJvm].
    private @Nullable List<String> jvm;

    /// @param directory for the members' data and logs
    public ZooKeeperProcesses(Path directory, int size) throws IOException {
        super(size);
        this.directory = directory;
        this.ports = FreePorts.take(size * 3);
        for (int id : ids()) {
            Files.writeString(
                    Files.createDirectories(dataDir(id)).resolve("myid"), Integer.toString(id));
            Files.writeString(directory.resolve("zoo" + id + ".cfg"), config(id));
        }
    }

    /// Makes the servers run another version.
    public ZooKeeperProcesses ofVersion(String classPath) {
        return with(ZooKeeperJvm.SHORT_RUN, classPath);
    }

    private ZooKeeperProcesses with(List<String> options, String classPath) {
        jvm = new ArrayList<>(options);
        jvm.addAll(List.of("-Dlogback.configurationFile=logback.xml", "-cp", classPath));
        return this;
    }

    /// Adds lines to the configuration of every server, from its next start on.
    public void configure(String more) throws IOException {
        for (int id : ids()) {
            Files.writeString(directory.resolve("zoo" + id + ".cfg"), config(id) + more);
        }
    }

    /// Returns the servers as arguments of `mirror start`.
    public String[] mirrorSources() {
        return ids().stream()
                .map(id -> "127.0.0.1:" + quorumPort(id) + ":" + clientPort(id))
                .toArray(String[]::new);
    }

    private String config(int id) {
        var text = new StringBuilder();
        text.append("tickTime=2000\ninitLimit=10\nsyncLimit=5\nmaxClientCnxns=0\n");
        text.append("dataDir=").append(dataDir(id)).append('\n');
        text.append("clientPort=").append(clientPort(id)).append('\n');
        text.append("clientPortAddress=127.0.0.1\nmaxSessionTimeout=600000\n");
        text.append("admin.enableServer=false\n4lw.commands.whitelist=*\n");
        for (int other : ids()) {
            text.append(
                    String.format(
                            "server.%d=127.0.0.1:%d:%d%n",
                            other, ports[(other - 1) * 3 + 1], ports[(other - 1) * 3 + 2]));
        }
        return text.toString();
    }

    private Path dataDir(int id) {
        return directory.resolve("original" + id);
    }

    @Override
    public int clientPort(int id) {
        return ports[(id - 1) * 3];
    }

    public int quorumPort(int id) {
        return ports[(id - 1) * 3 + 1];
    }

    @Override
    public void start(int id) throws IOException {
        start(id, List.of());
    }

    /// Starts a server with further options of its JVM.
    public void start(int id, List<String> options) throws IOException {
        String config = directory.resolve("zoo" + id + ".cfg").toString();
        if (jvm == null) {
            run(id, ZooKeeperJvm.command(options, ZooKeeperJvm.MAIN, config));
        } else {
            List<String> command = new ArrayList<>(jvm);
            command.addAll(options);
            command.addFirst(ProcessHandle.current().info().command().orElseThrow());
            command.addAll(List.of(ZooKeeperJvm.MAIN, config));
            run(id, command);
        }
    }

    @Override
    Path logFile(int id) {
        return directory.resolve("original" + id + ".log");
    }

    @Override
    public int awaitLeader() throws InterruptedException {
        int[] leader = new int[1];
        await(
                "leader",
                () -> {
                    for (int id : ids()) {
                        if (figures(id).getOrDefault("zk_server_state", "").equals("leader")) {
                            leader[0] = id;
                            return true;
                        }
                    }
                    return false;
                });
        return leader[0];
    }

    @Override
    public void awaitAllSynced() throws InterruptedException {
        await(
                "server in sync",
                () -> {
                    String others = Integer.toString(ids().size() - 1);
                    boolean synced = false;
                    for (int id : ids()) {
                        Map<String, String> figures = figures(id);
                        if (!figures.containsKey("zk_server_state")) {
                            return false;
                        }
                        synced |= others.equals(figures.get("zk_synced_followers"));
                    }
                    return synced;
                });
    }

    /// Waits until a server leads or follows.
    public void awaitServing(int id) throws InterruptedException {
        await("service of server " + id, () -> figures(id).containsKey("zk_server_state"));
    }

    private static void await(String what, Condition condition) throws InterruptedException {
        Await.until(what, condition, 120, () -> "");
    }

    /// Returns the response to `mntr`; empty while the server does not serve.
    private Map<String, String> figures(int id) {
        var figures = new HashMap<String, String>();
        try (var socket = new Socket()) {
            socket.connect(
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), clientPort(id)),
                    ANSWER_MILLIS);
            socket.setSoTimeout(ANSWER_MILLIS);
            socket.getOutputStream().write("mntr".getBytes(StandardCharsets.US_ASCII));
            InputStream in = socket.getInputStream();
            for (String line :
                    new String(in.readAllBytes(), StandardCharsets.UTF_8).split("\n", -1)) {
                int tab = line.indexOf('\t');
                if (tab > 0) {
                    figures.put(line.substring(0, tab), line.substring(tab + 1));
                }
            }
        } catch (IOException _) {
            return Map.of();
        }
        return figures;
    }
}
