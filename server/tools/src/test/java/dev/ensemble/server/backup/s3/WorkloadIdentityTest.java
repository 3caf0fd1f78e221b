package dev.ensemble.server.backup.s3;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/// A bucket is accessed with the role of a pod's service account. The test sets Amazon's system
/// properties in place of the environment variables, and fakes the credential services and the
/// store.
@Isolated("system properties")
@Timeout(600)
final class WorkloadIdentityTest {
    private static final List<String> PROPERTIES =
            List.of(
                    "aws.roleArn",
                    "aws.webIdentityTokenFile",
                    "aws.endpointUrlSts",
                    "aws.containerCredentialsFullUri",
                    "aws.containerAuthorizationTokenFile",
                    "aws.region",
                    "aws.disableEc2Metadata");

    @TempDir private Path directory = Path.of("");

    @SuppressWarnings("NullAway.Init") // Set before each test.
    private HttpServer amazon;

    /// Requests for credentials, and then to the store.
    private final List<String> requests = Collections.synchronizedList(new ArrayList<>());

    @BeforeEach
    void start() throws IOException {
        amazon = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        amazon.start();
        answer(
                "/vault",
                "text/xml",
                """
                <ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">
                  <Name>vault</Name><KeyCount>0</KeyCount><IsTruncated>false</IsTruncated>
                </ListBucketResult>
                """);
        System.setProperty("aws.disableEc2Metadata", "true");
    }

    @AfterEach
    void stop() {
        PROPERTIES.forEach(System::clearProperty);
        amazon.stop(0);
    }

    private String url() {
        return "http://127.0.0.1:" + amazon.getAddress().getPort();
    }

    private void answer(String path, String type, String text) {
        amazon.createContext(
                path,
                exchange -> {
                    String body =
                            new String(
                                    exchange.getRequestBody().readAllBytes(),
                                    StandardCharsets.UTF_8);
                    requests.add(
                            exchange.getRequestHeaders().getFirst("Authorization")
                                    + " "
                                    + exchange.getRequestHeaders().getFirst("X-Amz-Security-Token")
                                    + " "
                                    + body);
                    byte[] answer = text.getBytes(StandardCharsets.UTF_8);
                    exchange.getResponseHeaders().set("Content-Type", type);
                    exchange.sendResponseHeaders(200, answer.length);
                    try (OutputStream out = exchange.getResponseBody()) {
                        out.write(answer);
                    }
                });
    }

    /// Uses the bucket with the credentials of the role.
    private void useBucket() throws IOException {
        var access = new Bucket.Access(URI.create(url()), "us-east-1", true, null);
        try (Bucket bucket = Bucket.of("vault", access)) {
            assertFalse(bucket.exists("a/b"));
        }
        assertTrue(requests.getLast().contains("Credential=of-the-role/"), requests::toString);
        assertTrue(requests.getLast().contains(" session "), requests::toString);
    }

    private Path token() throws IOException {
        return Files.writeString(directory.resolve("token"), "of-the-pod");
    }

    @Test
    void webIdentityTokenIsExchangedForCredentials() throws IOException {
        answer(
                "/",
                "text/xml",
                """
                <AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/">
                  <AssumeRoleWithWebIdentityResult>
                    <Credentials>
                      <AccessKeyId>of-the-role</AccessKeyId>
                      <SecretAccessKey>secret</SecretAccessKey>
                      <SessionToken>session</SessionToken>
                      <Expiration>2099-01-01T00:00:00Z</Expiration>
                    </Credentials>
                  </AssumeRoleWithWebIdentityResult>
                </AssumeRoleWithWebIdentityResponse>
                """);
        System.setProperty("aws.endpointUrlSts", url());
        System.setProperty("aws.roleArn", "arn:aws:iam::123456789012:role/backup");
        System.setProperty("aws.webIdentityTokenFile", token().toString());
        useBucket();
        assertTrue(requests.getFirst().contains("WebIdentityToken=of-the-pod"), requests::toString);
        assertTrue(requests.getFirst().contains("role%2Fbackup"), requests::toString);
    }

    @Test
    void podIdentityGivesCredentials() throws IOException {
        answer(
                "/v1/credentials",
                "application/json",
                """
                {"AccessKeyId": "of-the-role", "SecretAccessKey": "secret",
                 "Token": "session", "Expiration": "2099-01-01T00:00:00Z"}
                """);
        System.setProperty("aws.containerCredentialsFullUri", url() + "/v1/credentials");
        System.setProperty("aws.containerAuthorizationTokenFile", token().toString());
        useBucket();
        assertTrue(requests.getFirst().startsWith("of-the-pod"), requests::toString);
    }

    @Test
    void missingIdentityIsNamed() {
        IOException failure = assertThrows(IOException.class, this::useBucket);
        assertTrue(
                String.valueOf(failure.getMessage()).contains("AWS_WEB_IDENTITY_TOKEN_FILE"),
                failure::toString);
    }
}
