package dev.ensemble.server.backup.s3;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.backup.BucketBackupLocation;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/// Uploaded objects come back unchanged, and errors give the reason.
@Timeout(600)
final class BucketTest {
    private static final long PART = 5 << 20;
    private static final int MANY = 1_000_000;

    @TempDir private Path directory = Path.of("");

    @SuppressWarnings("NullAway.Init") // Set before each test.
    private S3Server store;

    @SuppressWarnings("NullAway.Init")
    private Bucket bucket;

    private final byte[] content = new byte[11_000_000];
    private Path file = Path.of("");

    @BeforeEach
    void start() throws Exception {
        store = new S3Server();
        bucket = store.bucket(S3Server.credentials(directory), PART, Duration.ZERO);
        new Random(1).nextBytes(content);
        file = Files.write(directory.resolve("content"), content);
    }

    @AfterEach
    void stop() throws Exception {
        bucket.close();
        store.stop();
    }

    private byte[] read(String key) throws IOException {
        try (InputStream in = bucket.open(key)) {
            return in.readAllBytes();
        }
    }

    @Test
    void manyPartsAreOneObject() throws IOException {
        assertFalse(bucket.exists("a/b"));
        bucket.upload(file, "a/b");
        assertTrue(bucket.exists("a/b"));
        assertFalse(bucket.exists("a"), "the beginning of a key is no key");
        assertArrayEquals(content, read("a/b"));
        try (InputStream in = bucket.open("a/b", 100)) {
            assertEquals(100, in.readAllBytes().length);
        }
        bucket.upload(Files.write(directory.resolve("small"), new byte[] {1}), "a/c");
        bucket.upload(file, "a/d/e");
        bucket.upload(file, "a-b");
        assertEquals(List.of("b", "c"), bucket.names("a/").stream().sorted().toList());
        assertEquals(List.of("a-b"), bucket.names(""));
        bucket.delete("a/b");
        assertEquals(List.of("c"), bucket.names("a/"));
    }

    @Test
    void interruptedPartIsSentAgain() throws IOException {
        store.relay().cut(2, PART / 2);
        bucket.upload(file, "a/b");
        assertEquals(0, store.relay().cutsLeft(), "both were cut");
        assertArrayEquals(content, read("a/b"));
    }

    /// The object is larger than the buffers of the connections between client and store.
    @Test
    void readingGoesOnBehindABrokenConnection() throws IOException {
        bucket.upload(file, "a/b");
        store.relay().cutDownloads(3, PART / 2);
        assertArrayEquals(content, read("a/b"));
        assertEquals(0, store.relay().cutsLeft(), "all were cut");
        int from = 10_999_990;
        try (InputStream in = bucket.openFrom("a/b", from)) {
            assertArrayEquals(Arrays.copyOfRange(content, from, content.length), in.readAllBytes());
        }
    }

    @Test
    void aChangedObjectIsNotContinued() throws IOException {
        bucket.upload(file, "a/b");
        // Before the download begins, since the socket buffers could hold all of it.
        store.relay().cutDownloads(1, PART / 2);
        try (InputStream in = bucket.open("a/b")) {
            assertTrue(in.read() >= 0);
            content[0]++;
            bucket.upload(Files.write(file, content), "a/b");
            IOException failure = assertThrows(IOException.class, in::readAllBytes);
            assertMessage("HTTP 412", failure);
        }
    }

    @Test
    void aStoreThatKeepsBreakingOffIsUnavailable() throws IOException {
        bucket.upload(file, "a/b");
        store.relay().cutDownloads(MANY, 0);
        assertThrows(StoreUnavailableException.class, () -> read("a/b"));
    }

    @Test
    void outageLongerThanTheFirstAttemptsIsWaitedOut() throws IOException {
        try (Bucket patient = store.bucket(directory, PART, Duration.ofDays(1))) {
            assertFalse(patient.exists("a/b"));
            store.relay().cut(7, PART / 2);
            patient.upload(file, "a/b");
        }
        assertArrayEquals(content, read("a/b"));
    }

    @Test
    void storeThatDiesDuringTheReadBackLeavesNoBackupAndRepeatingWorks() throws IOException {
        var place = new BucketBackupLocation(bucket, "a/b.ensemble", directory);
        store.relay().dieAfterDownloading(PART / 2);
        assertThrows(IOException.class, () -> place.store(file));
        store.relay().revive();
        assertEquals(List.of("b.ensemble.part"), bucket.names("a/"));
        assertFalse(place.exists());

        place.store(file);
        assertEquals(List.of("b.ensemble"), bucket.names("a/"));
        assertArrayEquals(content, read("a/b.ensemble"));
    }

    @Test
    void copiesAndEmptiesObjects() throws IOException {
        assertFalse(bucket.copy("a/b", "a/c", content.length));
        bucket.upload(file, "a/b");
        assertTrue(bucket.copy("a/b", "a/c", content.length));
        bucket.empty("a/b");
        assertArrayEquals(content, read("a/c"));
        assertEquals(0, read("a/b").length);
        assertFalse(bucket.copy("a/b", "a/d", content.length), "another host has emptied it");
    }

    @ParameterizedTest
    @CsvSource({".part?uploads, 403", "x-amz-copy-source:, 501", "x-amz-copy-source:, 500"})
    void storeThatRejectsTheTemporaryKeyOrTheCopyGetsTheBackupDirectly(String request, int status)
            throws IOException {
        store.relay().reject(request, status);
        new BucketBackupLocation(bucket, "a/b.ensemble", directory).store(file);
        assertTrue(store.relay().hasRejected());
        assertEquals(List.of("b.ensemble"), bucket.names("a/"));
        assertArrayEquals(content, read("a/b.ensemble"));
    }

    @Test
    void failedUploadLeavesNoObject() throws IOException {
        store.relay().cut(MANY, PART / 2);
        IOException failure = assertThrows(IOException.class, () -> bucket.upload(file, "a/b"));
        assertTrue(
                String.valueOf(failure.getMessage())
                        .startsWith("s3://vault: cannot write part 1 of a/b: "),
                failure::toString);
        store.relay().cut(0, 0);
        assertFalse(bucket.exists("a/b"));
        assertFalse(store.hasUnfinishedUploads(), "nobody would see its parts");
    }

    @Test
    void damagedPartIsRejected() throws IOException {
        store.relay().flipUploads(MANY);
        IOException failure = assertThrows(IOException.class, () -> bucket.upload(file, "a/b"));
        assertTrue(
                String.valueOf(failure.getMessage()).contains("cannot write part 1 of a/b"),
                failure::toString);
        store.relay().flipUploads(0);
        assertFalse(bucket.exists("a/b"));
    }

    private IOException rejection(String name, Path credentials) throws IOException {
        var access = new Bucket.Access(store.endpoint(), "us-east-1", true, credentials);
        try (Bucket other = Bucket.of(name, access)) {
            return assertThrows(IOException.class, () -> other.exists("a/b"));
        }
    }

    private static void assertMessage(String text, IOException failure) {
        assertTrue(String.valueOf(failure.getMessage()).contains(text), failure::toString);
        assertFalse(String.valueOf(failure.getMessage()).contains(S3Server.KEY));
    }

    @Test
    void errorsContainTheStoresMessage() throws IOException {
        assertMessage("NoSuchBucket", rejection("nothing-here", directory));
        Files.writeString(directory.resolve(Bucket.SECRET_KEY), "wrong");
        assertMessage("s3://vault: cannot be listed: ", rejection(S3Server.BUCKET, directory));
        assertMessage("SignatureDoesNotMatch", rejection(S3Server.BUCKET, directory));
        Files.writeString(directory.resolve(Bucket.ACCESS_KEY), "nobody");
        assertMessage("InvalidAccessKeyId", rejection(S3Server.BUCKET, directory));
    }

    @Test
    void credentialsThatAreMissingAreNamed() throws IOException {
        Files.delete(directory.resolve(Bucket.SECRET_KEY));
        var access = new Bucket.Access(store.endpoint(), "us-east-1", true, directory);
        IOException failure =
                assertThrows(IOException.class, () -> Bucket.of(S3Server.BUCKET, access));
        assertMessage("AWS_SECRET_ACCESS_KEY is missing or empty", failure);
        Files.writeString(directory.resolve(Bucket.SECRET_KEY), "x");
        Files.writeString(directory.resolve(Bucket.TRUSTED), "no certificate");
        failure = assertThrows(IOException.class, () -> Bucket.of(S3Server.BUCKET, access));
        assertMessage("ca.crt", failure);
    }
}
