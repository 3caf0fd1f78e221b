package dev.ensemble.server.bench.cluster;

import dev.ensemble.server.admin.AdminToken;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Members of Ensemble, started by a launcher as in a normal installation.
public final class EnsembleCluster extends LocalCluster {
    /// Status of a request that got no response.
    public static final int NO_RESPONSE = 0;

    public static final int OK = 200;

    private static final Duration REQUEST_TIMEOUT = Duration.ofMinutes(1);

    private final HttpClient http = HttpClient.newHttpClient();
    private final @Nullable Path launcher;
    private final List<String> subcommand;
    private String javaOptions = "";

    /// @param launcher null to run the classes of this JVM, as in the image, which has no launcher
    /// @param subcommand the arguments in front of the configuration file
    EnsembleCluster(
            String product,
            Path directory,
            int size,
            @Nullable Path launcher,
            List<String> subcommand)
            throws IOException {
        super(product, directory, size);
        this.launcher = launcher;
        this.subcommand = subcommand;
    }

    /// Sets additional JVM options, separated by spaces, for subsequent starts.
    public void javaOptions(String options) {
        javaOptions = options;
    }

    @Override
    ProcessBuilder command(int id, Path configuration, List<String> jvmOptions) {
        String options = (String.join(" ", jvmOptions) + " " + javaOptions).strip();
        List<String> command =
                new ArrayList<>(
                        launcher == null
                                ? Jvm.ensemble(List.of(options.split("\\s+")), List.of())
                                : List.of(launcher.toString()));
        command.addAll(subcommand);
        command.addAll(List.of(configuration.toString(), "--myid", "" + id));
        var builder = new ProcessBuilder(command);
        builder.environment().put("ENSEMBLE_JAVA_OPTS", options);
        return builder;
    }

    @Override
    String settings(int id) {
        return "admin.serverAddress=127.0.0.1\nadmin.serverPort="
                + adminPort(id)
                + "\nadmin.tokenFile="
                + tokenFile(id)
                + "\n";
    }

    private Path tokenFile(int id) {
        return file("token" + id);
    }

    public boolean isReady(int id) {
        return get(id, "/readyz") == OK;
    }

    public void awaitReady() throws IOException {
        await("ready members", () -> ids().stream().allMatch(this::isReady));
    }

    /// Returns the status of a GET request to the admin port, or [#NO_RESPONSE].
    public int get(int id, String path) {
        return send(id, path, HttpRequest.newBuilder());
    }

    /// Returns the status of an authorized POST request to the admin port, or [#NO_RESPONSE].
    public int post(int id, String path, String body) throws IOException {
        return send(
                id,
                path,
                HttpRequest.newBuilder()
                        .header("Authorization", "Bearer " + AdminToken.read(tokenFile(id)))
                        .POST(HttpRequest.BodyPublishers.ofString(body)));
    }

    /// Returns the body of an authorized GET request to the admin port, which must succeed.
    public String query(int id, String path) throws IOException, InterruptedException {
        HttpRequest request =
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + adminPort(id) + path))
                        .header("Authorization", "Bearer " + AdminToken.read(tokenFile(id)))
                        .timeout(REQUEST_TIMEOUT)
                        .build();
        HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() != OK) {
            throw new IOException("GET " + path + " failed: " + response.body());
        }
        return response.body();
    }

    /// Like [#post], for a request that must succeed.
    public void order(int id, String path, String body) throws IOException {
        int status = post(id, path, body);
        if (status != OK) {
            throw new IOException(
                    "POST " + path + " to member " + id + " failed with status " + status);
        }
    }

    /// Asks the leader to transfer leadership to the next member, and waits for the transfer.
    public void transferLeadership(int leader) throws IOException {
        order(leader, "/v1/leadership:transfer", "{\"to\": " + (leader % ids().size() + 1) + "}");
    }

    private int send(int id, String path, HttpRequest.Builder request) {
        request.uri(URI.create("http://127.0.0.1:" + adminPort(id) + path))
                .timeout(REQUEST_TIMEOUT);
        return http.sendAsync(request.build(), HttpResponse.BodyHandlers.discarding())
                .thenApply(HttpResponse::statusCode)
                .exceptionally(_ -> NO_RESPONSE)
                .join();
    }
}
