package dev.ensemble.server.backup.s3;

import dev.ensemble.server.files.TextFile;

import org.jspecify.annotations.Nullable;

import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.S3Configuration;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.NoSuchUploadException;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/// A bucket of an S3-compatible store. Every failure is an [IOException] with the bucket's name and
/// the store's message. After a [StoreUnavailableException] a retry may succeed.
///
/// Uses only what all such stores support: parts carry their MD5, not Amazon's newer trailing
/// checksums.
public final class Bucket implements Closeable {
    /// Files in the credentials directory. The first two are required.
    public static final String ACCESS_KEY = "AWS_ACCESS_KEY_ID";

    public static final String SECRET_KEY = "AWS_SECRET_ACCESS_KEY";
    public static final String SESSION_TOKEN = "AWS_SESSION_TOKEN";
    public static final String TRUSTED = "ca.crt";

    /// How to reach the store.
    ///
    /// @param endpoint null: Amazon's endpoint of the region
    /// @param pathStyle whether the bucket is in the path of a URL and not in its host name
    /// @param credentials directory with the files named above; null: the role that the environment
    ///   names, see [WorkloadIdentity]
    public record Access(
            @Nullable URI endpoint, String region, boolean pathStyle, @Nullable Path credentials) {}

    /// S3 allows at most 10,000 parts of at least 5 MiB each; only the last one may be smaller.
    private static final int PART_BYTES = 8 << 20;

    private static final int MAX_PARTS = 10_000;
    private static final int TRIES = 5;

    /// Maximum number of keys in one response.
    private static final int PAGE = 1000;

    private static final int SERVER_ERROR = 500;
    private static final Duration CONNECT = Duration.ofSeconds(10);

    /// How long the store may send nothing before an attempt fails.
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(60);

    /// How long requests are retried once the store has responded, enough for its restart. If it
    /// has never responded, the address is more likely wrong.
    private static final Duration RETRY_TIMEOUT = Duration.ofMinutes(3);

    private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);
    private static final int NOT_IMPLEMENTED = 501;

    private final S3Client client;
    private final String name;
    private final long partBytes;
    private final Duration patience;

    /// When the current outage of the store began; null while it responds.
    private @Nullable Long failingSinceNanos;

    private boolean hasAnswered;

    private Bucket(S3Client client, String name, long partBytes, Duration patience) {
        this.patience = patience;
        this.client = client;
        this.name = name;
        this.partBytes = partBytes;
    }

    /// Returns the bucket; does not check that it exists.
    public static Bucket of(String name, Access access) throws IOException {
        return of(name, access, PART_BYTES, RETRY_TIMEOUT);
    }

    /// Returns whether this process has a role, so that it needs no credentials directory.
    public static boolean hasRole() {
        return WorkloadIdentity.isPresent();
    }

    static Bucket of(String name, Access access, long partBytes, Duration patience)
            throws IOException {
        var http =
                UrlConnectionHttpClient.builder()
                        .connectionTimeout(CONNECT)
                        .socketTimeout(READ_TIMEOUT);
        Path directory = access.credentials();
        TrustManager[] trusted = directory == null ? null : trusted(directory.resolve(TRUSTED));
        if (trusted != null) {
            http.tlsTrustManagersProvider(() -> trusted);
        }
        S3ClientBuilder builder =
                S3Client.builder()
                        .httpClientBuilder(http)
                        .credentialsProvider(
                                directory == null
                                        ? WorkloadIdentity.credentials(access.region())
                                        : StaticCredentialsProvider.create(credentials(directory)))
                        .region(Region.of(access.region()))
                        .forcePathStyle(access.pathStyle())
                        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                        .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                        .serviceConfiguration(
                                S3Configuration.builder().chunkedEncodingEnabled(false).build())
                        .overrideConfiguration(
                                all -> all.retryStrategy(retry -> retry.maxAttempts(TRIES)));
        if (access.endpoint() != null) {
            builder.endpointOverride(access.endpoint());
        }
        return new Bucket(builder.build(), name, partBytes, patience);
    }

    private static AwsCredentials credentials(Path directory) throws IOException {
        String access = needed(directory.resolve(ACCESS_KEY));
        String secret = needed(directory.resolve(SECRET_KEY));
        String token = text(directory.resolve(SESSION_TOKEN));
        return token == null
                ? AwsBasicCredentials.create(access, secret)
                : AwsSessionCredentials.create(access, secret, token);
    }

    private static String needed(Path file) throws IOException {
        String text = text(file);
        if (text == null) {
            throw new IOException("there are no credentials: " + file + " is missing or empty");
        }
        return text;
    }

    private static @Nullable String text(Path file) throws IOException {
        try {
            String text = TextFile.readValue(file);
            return text.isEmpty() ? null : text;
        } catch (NoSuchFileException _) {
            return null;
        }
    }

    /// Returns the trust managers for the CAs in this file; null if it does not exist, so that
    /// Java's default CAs apply.
    private static TrustManager @Nullable [] trusted(Path file) throws IOException {
        if (Files.notExists(file)) {
            return null;
        }
        try (InputStream in = Files.newInputStream(file)) {
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(null, null);
            for (Certificate each :
                    CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                store.setCertificateEntry(Integer.toString(store.size()), each);
            }
            if (store.size() == 0) {
                throw new IOException(file + " holds no certificate");
            }
            var factory = TrustManagerFactory.getInstance("PKIX");
            factory.init(store);
            return factory.getTrustManagers();
        } catch (GeneralSecurityException e) {
            throw new IOException(file + " must have certificates in PEM, and one is corrupt", e);
        }
    }

    private interface Call<T> {
        T run() throws IOException;
    }

    /// @throws StoreUnavailableException if the store does not respond, or reports that it is
    ///   unavailable
    private <T> T callWithRetries(String what, Call<T> call) throws IOException {
        while (true) {
            try {
                T result = attempt(what, call);
                hasAnswered = true;
                failingSinceNanos = null;
                return result;
            } catch (StoreUnavailableException e) {
                pauseOrGiveUp(e);
            }
        }
    }

    /// One outage has one deadline, so that the cleanup after a failure does not wait again.
    private void pauseOrGiveUp(StoreUnavailableException failure) throws IOException {
        if (failingSinceNanos == null) {
            failingSinceNanos = System.nanoTime();
        }
        if (!hasAnswered || System.nanoTime() - failingSinceNanos >= patience.toNanos()) {
            throw failure;
        }
        try {
            Thread.sleep(RETRY_PAUSE);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException(failure.getMessage());
        }
    }

    private <T> T attempt(String what, Call<T> call) throws IOException {
        try {
            return call.run();
        } catch (SdkException e) {
            String message = "%s: %s: %s".formatted(this, what, says(e));
            throw e instanceof AwsServiceException answer
                            && (answer.statusCode() < SERVER_ERROR
                                    || answer.statusCode() == NOT_IMPLEMENTED)
                            && !answer.isThrottlingException()
                    ? new IOException(message, e)
                    : new StoreUnavailableException(message, e);
        }
    }

    private static String says(SdkException e) {
        if (e instanceof AwsServiceException answer && answer.awsErrorDetails() != null) {
            return "%s (%s, HTTP %d)"
                    .formatted(
                            Objects.requireNonNullElse(
                                    answer.awsErrorDetails().errorMessage(), "no message"),
                            answer.awsErrorDetails().errorCode(),
                            answer.statusCode());
        }
        Throwable cause = e.getCause();
        return cause == null || cause.getMessage() == null || has(e, cause)
                ? String.valueOf(e.getMessage())
                : e.getMessage() + ": " + cause.getMessage();
    }

    private static boolean has(SdkException e, Throwable cause) {
        return String.valueOf(e.getMessage()).contains(String.valueOf(cause.getMessage()));
    }

    public boolean exists(String key) throws IOException {
        return size(key) >= 0;
    }

    /// Returns -1 if there is no such object. Uses a list request, since its errors give the
    /// reason, unlike those of a HEAD request.
    private long size(String key) throws IOException {
        return callWithRetries(
                "cannot be listed",
                () ->
                        client
                                .listObjectsV2(
                                        request -> request.bucket(name).prefix(key).maxKeys(1))
                                .contents()
                                .stream()
                                .filter(each -> each.key().equals(key))
                                .mapToLong(each -> each.size())
                                .findAny()
                                .orElse(-1));
    }

    /// Returns the names of the objects in a directory, without its subdirectories.
    ///
    /// @param directory empty, or ending with a slash
    public List<String> names(String directory) throws IOException {
        return entries(directory, "", Integer.MAX_VALUE).stream()
                .filter(each -> !each.isDirectory())
                .map(Entry::name)
                .toList();
    }

    /// An object or a directory, which is a common key prefix up to a slash.
    ///
    /// @param name its key relative to the parent directory, without a slash
    /// @param bytes 0 for a directory
    public record Entry(String name, long bytes, boolean isDirectory) {}

    /// Returns the objects and subdirectories in a directory, sorted by key.
    ///
    /// @param directory empty, or ending with a slash
    /// @param beginning prefix of their names
    /// @param most maximum number; the store is not asked for more
    public List<Entry> entries(String directory, String beginning, int most) throws IOException {
        return callWithRetries(
                "cannot be listed",
                () ->
                        client
                                .listObjectsV2Paginator(request ->
                                        request.bucket(name)
                                                .prefix(directory + beginning)
                                                .delimiter("/")
                                                // The directory itself may be an object too.
                                                .maxKeys(Math.min(most, PAGE - 1) + 1))
                                .stream()
                                .flatMap(page -> entries(page, directory.length()))
                                .filter(each -> !each.name().isEmpty())
                                .limit(most)
                                .toList());
    }

    /// @param start length of the directory prefix that all keys share
    private static Stream<Entry> entries(ListObjectsV2Response page, int start) {
        Stream<Entry> directories =
                page.commonPrefixes().stream()
                        .map(CommonPrefix::prefix)
                        .map(each -> new Entry(each.substring(start, each.length() - 1), 0, true));
        Stream<Entry> objects =
                page.contents().stream()
                        .map(each -> new Entry(each.key().substring(start), each.size(), false));
        return Stream.concat(directories, objects).sorted(Comparator.comparing(Entry::name));
    }

    /// Returns the content of an object. If the connection breaks, reading resumes on a new one.
    public InputStream open(String key) throws IOException {
        return openFrom(key, 0);
    }

    /// Returns the content of an object from this offset, which must be less than its size.
    public InputStream openFrom(String key, long from) throws IOException {
        return new ObjectInput(
                this + "/" + key,
                from,
                (at, version) ->
                        callWithRetries(
                                "cannot read " + key,
                                () ->
                                        client.getObject(request ->
                                                request.bucket(name)
                                                        .key(key)
                                                        .ifMatch(version)
                                                        .range(
                                                                at == 0
                                                                        ? null
                                                                        : "bytes=" + at + "-"))));
    }

    /// Returns the beginning of an object's content.
    ///
    /// @param bytes maximum length
    public InputStream open(String key, int bytes) throws IOException {
        return callWithRetries(
                "cannot read " + key,
                () ->
                        client.getObject(request ->
                                request.bucket(name).key(key).range("bytes=0-" + (bytes - 1))));
    }

    public void delete(String key) throws IOException {
        callWithRetries(
                "cannot delete " + key,
                () -> client.deleteObject(request -> request.bucket(name).key(key)));
    }

    /// Replaces an object by an empty one.
    public void empty(String key) throws IOException {
        callWithRetries(
                "cannot write " + key,
                () ->
                        client.putObject(
                                request -> request.bucket(name).key(key), RequestBody.empty()));
    }

    /// Copies an object within the store. The copy appears completely or not at all.
    ///
    /// This does not wait for an outage to end, because some stores respond to every copy with a
    /// server error, or exceed the timeout.
    ///
    /// @param bytes the size that the copy must have
    /// @return false if the copy fails, as on S3 above 5 GB, or has a different size
    public boolean copy(String from, String to, long bytes) throws IOException {
        try {
            attempt(
                    "cannot write " + to,
                    () ->
                            client.copyObject(request ->
                                    request.sourceBucket(name)
                                            .sourceKey(from)
                                            .destinationBucket(name)
                                            .destinationKey(to)));
        } catch (IOException _) {
            return false;
        }
        return size(to) == bytes;
    }

    /// Uploads a file in parts. The object appears completely or not at all. Interrupted parts are
    /// sent again.
    public void upload(Path file, String key) throws IOException {
        String upload =
                callWithRetries(
                        "cannot write " + key,
                        () ->
                                client.createMultipartUpload(request ->
                                                request.bucket(name)
                                                        .key(key)
                                                        .contentType("application/octet-stream"))
                                        .uploadId());
        try {
            List<CompletedPart> parts = sendParts(file, key, upload);
            callWithRetries("cannot write " + key, () -> complete(key, upload, parts));
        } catch (IOException e) {
            abort(key, upload, e);
            throw e;
        }
    }

    private List<CompletedPart> sendParts(Path file, String key, String upload) throws IOException {
        long size = Files.size(file);
        long each = Math.max(partBytes, Math.ceilDiv(size, MAX_PARTS));
        List<CompletedPart> parts = new ArrayList<>();
        for (long at = 0; at < size || parts.isEmpty(); at += each) {
            int number = parts.size() + 1;
            var part = new FilePart(file, at, Math.min(each, size - at));
            parts.add(
                    callWithRetries(
                            "cannot write part %d of %s".formatted(number, key),
                            () -> send(key, upload, number, part)));
        }
        return parts;
    }

    private CompletedPart send(String key, String upload, int number, FilePart part)
            throws IOException {
        String md5 = part.md5();
        String tag =
                client.uploadPart(
                                request ->
                                        request.bucket(name)
                                                .key(key)
                                                .uploadId(upload)
                                                .partNumber(number)
                                                .contentMD5(md5),
                                RequestBody.fromContentProvider(
                                        part, part.bytes(), "application/octet-stream"))
                        .eTag();
        return CompletedPart.builder().partNumber(number).eTag(tag).build();
    }

    private boolean complete(String key, String upload, List<CompletedPart> parts)
            throws IOException {
        try {
            client.completeMultipartUpload(request ->
                    request.bucket(name)
                            .key(key)
                            .uploadId(upload)
                            .multipartUpload(all -> all.parts(parts)));
        } catch (NoSuchUploadException e) {
            // An earlier attempt succeeded and its response was lost. Callers that must be sure
            // read the object back.
            if (!exists(key)) {
                throw e;
            }
        }
        return true;
    }

    /// Deletes the uploaded parts, which would take up space without being listed.
    private void abort(String key, String upload, IOException why) {
        try {
            client.abortMultipartUpload(request -> request.bucket(name).key(key).uploadId(upload));
        } catch (SdkException e) {
            why.addSuppressed(e);
        }
    }

    @Override
    public void close() {
        client.close();
    }

    @Override
    public String toString() {
        return "s3://" + name;
    }
}
