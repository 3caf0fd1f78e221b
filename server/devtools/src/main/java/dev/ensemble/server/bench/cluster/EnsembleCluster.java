package dev.ensemble.server.bench.cluster;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Members of Ensemble, started by a launcher as in a normal installation.
public final class EnsembleCluster extends LocalCluster {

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
    ProcessBuilder command(int id, List<String> jvmOptions) {
        String options = (String.join(" ", jvmOptions) + " " + javaOptions).strip();
        List<String> command =
                new ArrayList<>(
                        launcher == null
                                ? Jvm.ensemble(List.of(options.split("\\s+")), List.of())
                                : List.of(launcher.toString()));
        command.addAll(subcommand);
        command.addAll(List.of(configFile(id).toString(), "--myid", "" + id));
        var builder = new ProcessBuilder(command);
        builder.environment().put("ENSEMBLE_JAVA_OPTS", options);
        return builder;
    }

    @Override
    String settings(int id) {
        return adminSettings(id);
    }

    @Override
    protected Duration requestTimeout() {
        return Duration.ofMinutes(1);
    }

    public void awaitReady() throws IOException {
        await("ready members", () -> ids().stream().allMatch(this::isReady));
    }

    /// Returns the body of an authorized GET request to the admin port, which must succeed.
    public String query(int id, String path) throws IOException, InterruptedException {
        HttpResponse<String> response = send(id, path, authorized(id));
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
}
