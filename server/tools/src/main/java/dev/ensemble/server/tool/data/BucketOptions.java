package dev.ensemble.server.tool.data;

import dev.ensemble.server.backup.s3.Bucket;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;

/// Command-line options for access to a bucket.
final class BucketOptions {
    @Option(
            names = "--s3-endpoint",
            paramLabel = "URL",
            description =
                    "Endpoint of the S3 store, as http://HOST:PORT or https://HOST."
                            + " Default: Amazon's endpoint for the region.")
    private @Nullable URI endpoint;

    @Option(
            names = "--s3-region",
            paramLabel = "REGION",
            defaultValue = "us-east-1",
            description = "Region of the S3 store, ${DEFAULT-VALUE} by default.")
    private String region = "us-east-1";

    @Option(
            names = "--s3-path-style",
            paramLabel = "true|false",
            arity = "1",
            description =
                    "true: the bucket is in the path of a URL; false: it is in the"
                            + " host name. Default: true with --s3-endpoint, otherwise false.")
    private @Nullable Boolean pathStyle;

    @Option(
            names = "--s3-credentials",
            paramLabel = "DIR",
            description =
                    "A directory with the files AWS_ACCESS_KEY_ID and"
                            + " AWS_SECRET_ACCESS_KEY, optionally AWS_SESSION_TOKEN, and"
                            + " ca.crt with the CAs to trust instead of Java's. Default:"
                            + " the role of the pod's service account, as Amazon EKS gives"
                            + " it.")
    private @Nullable Path credentials;

    /// @param place the `s3://` address, for error messages
    /// @throws IllegalArgumentException if an option is invalid
    /// @throws IOException if the credentials cannot be read
    Bucket open(String name, String place) throws IOException {
        if (endpoint != null
                && (!String.valueOf(endpoint.getScheme()).matches("https?")
                        || endpoint.getHost() == null)) {
            throw new IllegalArgumentException(
                    "--s3-endpoint '%s': it must be http://HOST:PORT or https://HOST"
                            .formatted(endpoint));
        }
        if (credentials == null && !Bucket.hasRole()) {
            throw new IllegalArgumentException(
                    ("%s needs --s3-credentials DIR, a directory with the files %s"
                                    + " and %s, or the role of a service account on Amazon EKS")
                            .formatted(place, Bucket.ACCESS_KEY, Bucket.SECRET_KEY));
        }
        return Bucket.of(
                name,
                new Bucket.Access(
                        endpoint,
                        region,
                        pathStyle == null ? endpoint != null : pathStyle,
                        credentials));
    }
}
