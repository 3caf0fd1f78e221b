package dev.ensemble.operator.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

final class KubeconfigTest {
    private static final String FILE = "kubeconfig";

    @TempDir private Path directory = Path.of("");

    @AfterEach
    void clear() {
        System.clearProperty(FILE);
        System.clearProperty(Kubeconfig.ANY_HOST_NAME);
    }

    private void load(String cluster) throws IOException {
        Path file =
                Files.writeString(
                        directory.resolve(FILE),
                        """
                        apiVersion: v1
                        kind: Config
                        current-context: c
                        clusters: [{name: c, cluster: {server: "https://127.0.0.1:1"%s}}]
                        contexts: [{name: c, context: {cluster: c, user: u}}]
                        users: [{name: u, user: {}}]
                        """
                                .formatted(cluster));
        System.setProperty(FILE, file.toString());
        Kubeconfig.load(null);
    }

    @Test
    void insecureClusterMayHaveAnyHostName() throws IOException {
        load("");
        assertNull(System.getProperty(Kubeconfig.ANY_HOST_NAME));
        load(", insecure-skip-tls-verify: true");
        assertEquals("true", System.getProperty(Kubeconfig.ANY_HOST_NAME));
    }
}
