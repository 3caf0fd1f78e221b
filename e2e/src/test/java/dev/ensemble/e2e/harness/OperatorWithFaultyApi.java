package dev.ensemble.e2e.harness;

import dev.ensemble.e2e.client.FaultyApiProxy;

import io.fabric8.kubernetes.api.model.authentication.TokenRequestBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Properties;

/// An operator outside of the cluster that uses the chart's ServiceAccount and reaches the API
/// server through [FaultyApiProxy]. All such operators use the same identity in the Lease, so
/// several can act at the same time.
public final class OperatorWithFaultyApi implements AutoCloseable {
    private static final String IDENTITY = "rough";
    private static final long TOKEN_SECONDS = 7_200;

    private final Cluster.Program program;
    private final Path output;
    private final Report report;
    private final String name;

    OperatorWithFaultyApi(
            Cluster cluster,
            Settings settings,
            Report report,
            Path stories,
            String name,
            FaultyApiProxy.Faults faults) {
        this.report = report;
        this.name = name;
        cluster.requireLocalFiles();
        Path directory = stories.resolve(name);
        output = directory.resolve("counted.properties");
        Path ca = directory.resolve("authority.pem");
        Path token = directory.resolve("token");
        try {
            Files.createDirectories(directory);
            Files.deleteIfExists(directory.resolve("operator.log"));
            Files.writeString(ca, ca(cluster.client()));
            Files.writeString(token, token(cluster.client()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        List<String> arguments =
                new ArrayList<>(List.of(ca.toString(), token.toString(), directory.toString()));
        arguments.addAll(faults.arguments());
        arguments.addAll(
                List.of(
                        Commands.jdkProgram("java"),
                        "-Xmx128m",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        settings.home().resolve("operator/target/launcher/app/lib/*").toString(),
                        "dev.ensemble.operator.tool.Main",
                        "operator",
                        "--port=0",
                        "--server-tag=" + settings.version(),
                        "--lease-namespace=" + Operator.NAMESPACE,
                        "--identity=" + IDENTITY));
        program = cluster.start(name, output, FaultyApiProxy.class.getName(), arguments);
    }

    /// Returns the API server's CA, which every namespace has in a ConfigMap.
    private static String ca(KubernetesClient client) {
        return Objects.requireNonNull(
                client.configMaps()
                        .inNamespace(Operator.NAMESPACE)
                        .withName("kube-root-ca.crt")
                        .require()
                        .getData()
                        .get("ca.crt"));
    }

    private static String token(KubernetesClient client) {
        return client.serviceAccounts()
                .inNamespace(Operator.NAMESPACE)
                .withName(Operator.ACCOUNT)
                .tokenRequest(
                        new TokenRequestBuilder()
                                .withNewSpec()
                                .withExpirationSeconds(TOKEN_SECONDS)
                                .endSpec()
                                .build())
                .getStatus()
                .getToken();
    }

    /// Stops the operator.
    ///
    /// @return number of faults by kind
    public Properties finish() {
        program.finish();
        var counted = new Properties();
        try (var in = Files.newInputStream(output)) {
            counted.load(in);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        report.say("%s: %s".formatted(name, counted));
        return counted;
    }

    @Override
    public void close() {
        program.close();
    }
}
