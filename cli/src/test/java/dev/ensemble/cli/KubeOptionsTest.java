package dev.ensemble.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;

import io.fabric8.kubernetes.client.Config;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import picocli.CommandLine;

import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;

import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;

/// The connection to the API server that a kubeconfig describes.
final class KubeOptionsTest {
    private static final char[] PASSWORD = "password".toCharArray();

    @TempDir private Path dir = Path.of("");

    private final StringWriter err = new StringWriter();

    @AfterEach
    void forgetKubeconfig() {
        System.clearProperty(Config.KUBERNETES_KUBECONFIG_FILE);
        System.clearProperty(Config.KUBERNETES_REQUEST_RETRY_BACKOFFLIMIT_SYSTEM_PROPERTY);
    }

    /// Starts an API server whose certificate is signed by no CA and names another host.
    private HttpsServer start() throws Exception {
        Path store = dir.resolve("keys.p12");
        var keytool =
                new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                        "-genkeypair",
                        "-keyalg",
                        "EC",
                        "-dname",
                        "CN=elsewhere",
                        "-storetype",
                        "PKCS12",
                        "-storepass",
                        new String(PASSWORD),
                        "-keystore",
                        store.toString());
        assertEquals(0, keytool.redirectErrorStream(true).start().waitFor());
        KeyStore keys = KeyStore.getInstance("PKCS12");
        try (InputStream in = Files.newInputStream(store)) {
            keys.load(in, PASSWORD);
        }
        var managers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        managers.init(keys, PASSWORD);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(managers.getKeyManagers(), null, null);
        HttpsServer server =
                HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(tls));
        server.createContext(
                "/apis/ensemble.dev/v1alpha1/namespaces/shop/ensembles/orders",
                exchange -> {
                    byte[] body =
                            """
                            {"apiVersion": "ensemble.dev/v1alpha1", "kind": "Ensemble",
                             "metadata": {"name": "orders", "namespace": "shop"}}
                            """
                                    .getBytes(UTF_8);
                    exchange.getResponseHeaders().set("Content-Type", "application/json");
                    exchange.sendResponseHeaders(200, body.length);
                    exchange.getResponseBody().write(body);
                    exchange.close();
                });
        server.start();
        return server;
    }

    /// Returns the exit code of a command that reads an Ensemble.
    private int status(HttpsServer server, boolean insecure) throws Exception {
        Path kubeconfig =
                Files.writeString(
                        dir.resolve("kubeconfig"),
                        """
                        apiVersion: v1
                        kind: Config
                        clusters:
                        - {name: c, cluster: {server: "https://127.0.0.1:%d", insecure-skip-tls-verify: %s}}
                        users:
                        - {name: u, user: {token: t}}
                        contexts:
                        - {name: x, context: {cluster: c, user: u}}
                        current-context: x
                        """
                                .formatted(server.getAddress().getPort(), insecure));
        System.setProperty(Config.KUBERNETES_KUBECONFIG_FILE, kubeconfig.toString());
        System.setProperty(Config.KUBERNETES_REQUEST_RETRY_BACKOFFLIMIT_SYSTEM_PROPERTY, "0");
        CommandLine command =
                Main.commandLine()
                        .setOut(new PrintWriter(new StringWriter()))
                        .setErr(new PrintWriter(err, true));
        return command.execute("kubectl", "-n", "shop", "status", "orders");
    }

    @Test
    void theKubeconfigMayTurnOffTheCheckOfCertificates() throws Exception {
        HttpsServer server = start();
        try {
            assertEquals(0, status(server, true), err::toString);
            assertEquals(1, status(server, false));
            assertTrue(
                    err.toString().contains("unable to find valid certification path"),
                    err::toString);
        } finally {
            server.stop(0);
        }
    }
}
