package dev.ensemble.server.backup.s3;

import org.gaul.s3proxy.S3Proxy;
import org.gaul.s3proxy.auth.AuthenticationType;
import org.gaul.s3proxy.blobstore.BlobStore;
import org.gaul.s3proxy.nio2blob.TransientNio2BlobStore;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/// An in-memory S3 store in this JVM (S3Proxy), which checks signatures, digests and parts as S3
/// does. Clients reach it through a [FaultyLink].
public final class S3Server {
    public static final String BUCKET = "vault";
    static final String ID = "of-the-test";
    static final String KEY = "a-secret-of-the-test";

    private final BlobStore kept = new TransientNio2BlobStore();
    private final S3Proxy proxy;
    private final FaultyLink relay;

    /// Starts a store with an empty bucket.
    public S3Server() throws Exception {
        kept.createContainer(BUCKET);
        proxy =
                S3Proxy.builder()
                        .blobStore(kept)
                        .endpoint(URI.create("http://127.0.0.1:0"))
                        .awsAuthentication(AuthenticationType.AWS_V2_OR_V4, ID, KEY)
                        .build();
        proxy.start();
        relay = new FaultyLink(proxy.getPort());
    }

    /// Returns the relay between client and store.
    public FaultyLink relay() {
        return relay;
    }

    public URI endpoint() {
        return URI.create("http://127.0.0.1:" + relay.port());
    }

    /// Writes valid credentials into a directory, and returns that directory.
    public static Path credentials(Path directory) throws IOException {
        Files.writeString(directory.resolve(Bucket.ACCESS_KEY), ID + "\n");
        Files.writeString(directory.resolve(Bucket.SECRET_KEY), KEY);
        return directory;
    }

    /// Returns the bucket, with uploads in parts of this size.
    ///
    /// @param patience how long it retries beyond the first few attempts
    public Bucket bucket(Path credentials, long partBytes, Duration patience) throws IOException {
        return Bucket.of(
                BUCKET,
                new Bucket.Access(endpoint(), "us-east-1", true, credentials),
                partBytes,
                patience);
    }

    /// Returns whether an unfinished upload has left parts in the store.
    boolean hasUnfinishedUploads() {
        return !kept.listMultipartUploads(BUCKET).isEmpty();
    }

    public void stop() throws Exception {
        relay.close();
        proxy.stop();
        kept.close();
    }
}
