package dev.ensemble.e2e.harness;

import dev.ensemble.e2e.client.BackupStore;

import io.fabric8.kubernetes.api.model.NodeAddress;
import io.fabric8.kubernetes.api.model.SecretBuilder;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/// An S3 bucket, served by a program in the cluster's network, and a Secret with its access key.
public final class Bucket implements AutoCloseable {
    public static final String NAME = "vault";

    /// Name of the Secret in the scenario's namespace.
    public static final String SECRET = "vault-key";

    private static final String ID = "of-the-story";
    private static final String KEY = "a-secret-of-the-story";

    private final Cluster.Program program;
    private final String endpoint;

    /// @param content directory whose subdirectory [#NAME] holds the objects; null for an empty
    ///   bucket in memory
    Bucket(Cluster cluster, Path directory, String namespace, @Nullable Path content) {
        Path output = directory.resolve("vault.txt");
        try {
            Files.createDirectories(directory);
            Files.deleteIfExists(output);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        List<String> arguments = new ArrayList<>(List.of(NAME, ID, KEY));
        if (content != null) {
            arguments.add(content.toString());
        }
        program = cluster.start("vault", output, BackupStore.class.getName(), arguments);
        Set<String> nodes =
                cluster.client().nodes().list().getItems().stream()
                        .flatMap(node -> node.getStatus().getAddresses().stream())
                        .map(NodeAddress::getAddress)
                        .collect(Collectors.toSet());
        Await.until(
                "a store for backups",
                () -> {
                    if (!program.running()) {
                        throw new AssertionError("the store ended: " + program.errors());
                    }
                    return said(output).contains("ready") ? "" : "it is not ready";
                });
        List<String> reachable = said(output);
        endpoint =
                reachable.stream()
                        .map(each -> each.split(" ", 2))
                        .filter(each -> nodes.contains(each[0]))
                        .map(each -> "http://" + each[0] + ":" + each[1])
                        .findFirst()
                        .orElseThrow(() ->
                                new AssertionError(
                                        "no node has one of the store's addresses: " + reachable));
        cluster.client()
                .resource(
                        new SecretBuilder()
                                .withNewMetadata()
                                .withName(SECRET)
                                .withNamespace(namespace)
                                .endMetadata()
                                .addToStringData("AWS_ACCESS_KEY_ID", ID)
                                .addToStringData("AWS_SECRET_ACCESS_KEY", KEY)
                                .build())
                .create();
    }

    private static List<String> said(Path output) {
        try {
            return Files.readAllLines(output);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns the URL at which pods reach the store.
    public String endpoint() {
        return endpoint;
    }

    @Override
    public void close() {
        program.close();
    }
}
