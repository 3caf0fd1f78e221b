package dev.ensemble.server.tool;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.node.ServerNode;
import dev.ensemble.server.shell.client.Client;
import dev.ensemble.server.shell.client.ConnectString;
import dev.ensemble.server.shell.client.Response;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Training run for the ahead-of-time cache: three members, clients and restarts, in one process
/// and a few seconds.
///
/// Run once for each build, with `-XX:AOTCacheOutput`. The JVM records which classes are loaded and
/// which code runs most, so that later starts are faster. Every member keeps all of the cache in
/// memory, so the run avoids what only commands need, such as picocli and the JDK's HTTP client.
public final class Training {
    private static final int MEMBERS = 3;

    /// Batches of requests for each member. More would not make startup faster.
    private static final int BATCHES = 20;

    private static final int IN_FLIGHT = 16;
    private static final int MULTI_PARTS = 2000;
    private static final int SESSION_MILLIS = 30_000;

    private final Path directory;
    private final int[] clientPorts = new int[MEMBERS];
    private final List<ServerNode> nodes = new ArrayList<>();

    private Training(Path directory) {
        this.directory = directory;
    }

    /// Exits with 0 after a complete run.
    public static void main(String[] args) throws Exception {
        Path directory = Files.createTempDirectory("ensemble-training");
        try {
            new Training(directory).run();
        } finally {
            delete(directory);
        }
        System.exit(0); // Client threads may still be running.
    }

    private void run() throws Exception {
        writeFiles();
        try {
            for (int id = 1; id <= MEMBERS; id++) {
                nodes.add(start(id));
            }
            load();
            for (int id = 1; id <= MEMBERS; id++) {
                nodes.get(id - 1).close();
                nodes.set(id - 1, start(id));
                send(clientPorts, new Request.GetData("/training", false));
            }
            for (ServerNode node : nodes) {
                get(node.ports().admin(), "/v1/status");
                get(node.ports().metrics(), "/metrics");
            }
        } finally {
            nodes.forEach(ServerNode::close);
        }
    }

    private void writeFiles() throws IOException {
        int[] peerPorts = new int[MEMBERS];
        List<ServerSocket> held = new ArrayList<>();
        for (int i = 0; i < MEMBERS; i++) {
            clientPorts[i] = freePort(held);
            peerPorts[i] = freePort(held);
        }
        for (ServerSocket socket : held) {
            socket.close();
        }
        String members =
                IntStream.range(0, MEMBERS)
                        .mapToObj(i ->
                                String.format("server.%d=127.0.0.1:%d:1%n", i + 1, peerPorts[i]))
                        .collect(Collectors.joining());
        for (int i = 0; i < MEMBERS; i++) {
            Files.writeString(
                    file(i + 1),
                    "dataDir="
                            + directory.resolve("data" + (i + 1))
                            + "\nclientPort="
                            + clientPorts[i]
                            + "\nclientPortAddress=127.0.0.1\nmaxClientCnxns=0\n"
                            + "tickTime=500\ninitLimit=20\nsyncLimit=10\n"
                            + "admin.serverAddress=127.0.0.1\nadmin.serverPort=0\n"
                            + "metricsProvider.httpHost=127.0.0.1\nmetricsProvider.httpPort=0\n"
                            + members);
        }
    }

    private static int freePort(List<ServerSocket> held) throws IOException {
        var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        held.add(socket);
        return socket.getLocalPort();
    }

    private Path file(int id) {
        return directory.resolve("zoo" + id + ".cfg");
    }

    private ServerNode start(int id) throws Exception {
        return ServerNode.start(Config.load(file(id), OptionalInt.of(id)));
    }

    private static String servers(int... ports) {
        return IntStream.of(ports)
                .mapToObj(port -> "127.0.0.1:" + port)
                .collect(Collectors.joining(","));
    }

    private void load() throws IOException {
        send(
                clientPorts,
                create("/training", ""),
                create("/bulk", ""),
                create("/zookeeper/quota/bulk", ""),
                create("/zookeeper/quota/bulk/zookeeper_limits", "count=1000000,bytes=-1"),
                create("/zookeeper/quota/bulk/zookeeper_stats", "count=0,bytes=0"));
        for (int port : clientPorts) {
            try (Client client = client(port)) {
                client.awaitConnected(SESSION_MILLIS);
                for (int batch = 0; batch < BATCHES; batch++) {
                    sendBatch(client, "/training/" + port + "-" + batch);
                }
                send(client, List.of(largeMulti("/bulk/" + port + "-")));
            }
        }
    }

    private static void sendBatch(Client client, String path) throws IOException {
        byte[] data = new byte[100];
        List<Request> requests = new ArrayList<>();
        requests.add(create(path, ""));
        while (requests.size() < IN_FLIGHT) {
            requests.add(new Request.SetData(path, data, -1));
            requests.add(new Request.GetData(path, false));
        }
        requests.add(new Request.Delete(path, -1));
        send(client, requests);
    }

    /// All other writes wait for a large multi, so its code must not begin in the interpreter.
    private static Request largeMulti(String prefix) {
        return new Request.Multi(
                IntStream.range(0, MULTI_PARTS)
                        .<Request.Write>mapToObj(i -> create(prefix + i, ""))
                        .toList());
    }

    private static void send(Client client, List<Request> requests) throws IOException {
        for (var pending : requests.stream().map(client::send).toList()) {
            Response response = client.await(pending);
            if (!response.ok()) {
                throw new IOException("a request failed: " + response.codeName());
            }
        }
    }

    private static void send(int[] ports, Request... requests) throws IOException {
        try (Client client = client(ports)) {
            client.awaitConnected(SESSION_MILLIS);
            send(client, List.of(requests));
        }
    }

    private static Client client(int... ports) throws IOException {
        return Client.start(
                ConnectString.parse(servers(ports)), SESSION_MILLIS, Client.Listener.NONE);
    }

    private static Request.Create create(String path, String data) {
        return new Request.Create(
                Request.CreateOp.CREATE, path, data.getBytes(UTF_8), Acl.OPEN, 0, 0);
    }

    private static void get(int port, String path) throws IOException {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(SESSION_MILLIS);
            String request = "GET " + path + " HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(UTF_8));
            socket.getInputStream().skipNBytes(1);
        }
    }

    private static void delete(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
