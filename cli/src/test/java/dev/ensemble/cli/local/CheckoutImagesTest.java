package dev.ensemble.cli.local;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.tool.common.CommandFailure;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.NodeBuilder;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;

final class CheckoutImagesTest {
    @TempDir Path directory;

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    dev-control-plane   | kind://docker/dev/dev-control-plane | other                | 1 | 127.0.0.1 | kind load image-archive --name dev
                    k3d-my-dev-server-0 | k3s://k3d-my-dev-server-0           | other                | 2 | 0.0.0.0   | k3d image import --cluster my-dev
                    dev                 |                                     | minikube.k8s.io/name | 1 | 10.0.0.2  | minikube --profile dev image load
                    laptop              | k3s://laptop                        | other                | 1 | 127.0.0.1 | k3s ctr images import
                    remote              | k3s://remote                        | other                | 1 | 10.0.0.2  | ''
                    one-of-three        | k3s://one-of-three                  | other                | 3 | 127.0.0.1 | ''
                    ip-10-0-0-1         | aws:///eu-west-1a/i-1               | other                | 1 | 127.0.0.1 | ''
                    """)
    void onlyLocalClustersHaveALoader(
            String name, String provider, String label, int nodes, String host, String expected) {
        Node node =
                new NodeBuilder()
                        .withNewMetadata()
                        .withName(name)
                        .addToLabels(label, "dev")
                        .endMetadata()
                        .withNewSpec()
                        .withProviderID(provider)
                        .endSpec()
                        .build();
        List<String> loader = CheckoutImages.loaderOf(Collections.nCopies(nodes, node), host);
        assertEquals(expected, String.join(" ", loader).replace("sudo ", ""));
    }

    @Test
    void bothImagesAreBuiltAndThenLoaded() throws Exception {
        images(
                        "mkdir target; echo server >target/ensemble-server.tar; echo operator"
                                + " >target/ensemble-operator.tar")
                .buildAndLoad(List.of(script("load", "cat \"$1\" >>loaded").toString()));
        assertEquals(
                List.of("server", "operator"), Files.readAllLines(directory.resolve("loaded")));
    }

    @Test
    void failuresNameTheCommand() throws IOException {
        assertTrue(failure(images("exit 3")).endsWith("build' exited with code 3"));
        assertTrue(failure(images("true")).startsWith("cannot run 'no-such-loader'"));
    }

    private static String failure(CheckoutImages images) {
        return ""
                + assertThrows(
                                CommandFailure.class,
                                () -> images.buildAndLoad(List.of("no-such-loader")))
                        .getMessage();
    }

    private CheckoutImages images(String build) throws IOException {
        script("build", build);
        return new CheckoutImages(directory, new PrintWriter(new StringWriter()));
    }

    private Path script(String name, String body) throws IOException {
        Path script =
                Files.writeString(directory.resolve(name), "#!/bin/sh\ncd \"${0%/*}\"\n" + body);
        assertTrue(script.toFile().setExecutable(true));
        return script;
    }
}
