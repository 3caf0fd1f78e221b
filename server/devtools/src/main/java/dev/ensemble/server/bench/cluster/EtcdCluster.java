package dev.ensemble.server.bench.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.ensemble.server.testkit.Processes;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Members of etcd, version 3.4 or later. They have no heap limit, and ignore `zoo.cfg`.
public final class EtcdCluster extends LocalCluster {
    /// etcd's default for `--max-txn-ops`.
    private static final int MAX_PUTS = 128;

    /// An installed `etcd`.
    ///
    /// @param product name and version
    public record Binary(Path file, String product) {
        /// Looks in the directories of a search path such as `$PATH`.
        public static Optional<Binary> find(String searchPath) throws IOException {
            Optional<Path> file =
                    Stream.of(searchPath.split(File.pathSeparator, -1))
                            .filter(directory -> !directory.isEmpty())
                            .map(directory -> Path.of(directory, "etcd"))
                            .filter(path -> Files.isRegularFile(path) && Files.isExecutable(path))
                            .findFirst();
            return file.isEmpty()
                    ? Optional.empty()
                    : Optional.of(new Binary(file.get(), "etcd " + version(file.get())));
        }

        private static String version(Path file) throws IOException {
            return Processes.run(new ProcessBuilder(file.toString(), "--version"))
                    .output()
                    .lines()
                    .filter(line -> line.startsWith("etcd Version: "))
                    .map(line -> line.substring(line.lastIndexOf(' ') + 1))
                    .findFirst()
                    .orElseThrow(() ->
                            new IOException(
                                    file
                                            + " --version printed no version; use --no-etcd to"
                                            + " compare without it"));
        }
    }

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Path binary;

    EtcdCluster(Binary binary, Path directory, int size) throws IOException {
        super(binary.product(), directory, size);
        this.binary = binary.file();
    }

    @Override
    ProcessBuilder command(int id, List<String> jvmOptions) {
        var command =
                new ProcessBuilder(
                        binary.toString(),
                        "--name=member" + id,
                        "--data-dir=" + dataDir(id).resolve("etcd"),
                        "--listen-client-urls=http://" + address(id),
                        "--advertise-client-urls=http://" + address(id),
                        "--listen-peer-urls=" + peerUrl(id),
                        "--initial-advertise-peer-urls=" + peerUrl(id),
                        ids().stream()
                                .map(each -> "member" + each + "=" + peerUrl(each))
                                .collect(Collectors.joining(",", "--initial-cluster=", "")),
                        // Every revision is kept, and a long run would exceed the default of 2 GiB.
                        "--quota-backend-bytes=" + (8L << 30));
        // Environment variables could connect these members to a real cluster.
        command.environment().keySet().removeIf(name -> name.startsWith("ETCD_"));
        return command;
    }

    private String peerUrl(int id) {
        return "http://127.0.0.1:" + quorumPort(id);
    }

    @Override
    String settings(int id) {
        return "";
    }

    @Override
    protected String mode(int id) {
        String metrics = fetch(id, "/metrics", HttpRequest.newBuilder()).orElse("");
        if (metrics.contains("\netcd_server_is_leader 1")) {
            return "leader";
        }
        return metrics.contains("\netcd_server_has_leader 1") ? "follower" : "";
    }

    /// Stores the same value under each key, through etcd's JSON gateway.
    public void putAll(List<String> keys, byte[] value) throws IOException {
        Base64.Encoder base64 = Base64.getEncoder();
        for (int from = 0; from < keys.size(); from += MAX_PUTS) {
            String txn =
                    keys.subList(from, Math.min(keys.size(), from + MAX_PUTS)).stream()
                            .map(key ->
                                    "{\"requestPut\":{\"key\":\"%s\",\"value\":\"%s\"}}"
                                            .formatted(
                                                    base64.encodeToString(key.getBytes(UTF_8)),
                                                    base64.encodeToString(value)))
                            .collect(Collectors.joining(",", "{\"success\":[", "]}"));
            var request = HttpRequest.newBuilder().POST(HttpRequest.BodyPublishers.ofString(txn));
            if (fetch(1, "/v3/kv/txn", request).isEmpty()) {
                throw new IOException(product() + " did not store the keys; see " + logFile(1));
            }
        }
    }

    /// Returns the body of a successful response.
    private Optional<String> fetch(int id, String path, HttpRequest.Builder request) {
        request.uri(URI.create("http://" + address(id) + path)).timeout(Duration.ofSeconds(30));
        return http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                .thenApply(response ->
                        Optional.of(response.body()).filter(_ -> response.statusCode() == OK))
                .exceptionally(_ -> Optional.empty())
                .join();
    }
}
