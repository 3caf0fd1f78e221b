package dev.ensemble.operator.api;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;

import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;

import org.jspecify.annotations.Nullable;

/// A bucket of an S3-compatible object store, and how to access it.
@JsonInclude(JsonInclude.Include.NON_NULL)
@JsonClassDescription("Bucket of an S3-compatible object store.")
@JsonIgnoreProperties(ignoreUnknown = true)
public record S3Bucket(
        @JsonPropertyDescription("Name of the bucket. It must exist.")
                @Required
                @Size(min = 3, max = 63)
                @Pattern("^[a-z0-9][a-z0-9.-]*[a-z0-9]$")
                String bucket,
        @JsonPropertyDescription(
                        "Directory in the bucket, which is put in front of the keys."
                                + " Default: none.")
                @Size(max = 200)
                @Pattern(EnsembleBackupSpec.FOLDER)
                @Nullable String prefix,
        @JsonPropertyDescription(
                        "URL of the object store, such as https://minio.storage.svc:9000. Default:"
                                + " Amazon S3 in the region.")
                @Size(max = 512)
                @Pattern("^https?://[^/?#@\\s]+/?$")
                @Nullable String endpoint,
        @JsonPropertyDescription("Region of the bucket. Default: us-east-1.")
                @Default("us-east-1")
                @Size(max = 64)
                @Pattern("^[A-Za-z0-9-]+$")
                String region,
        @JsonPropertyDescription(
                        "Whether requests have the name of the bucket in their path (true) or in"
                                + " the host name (false). Default: true with an endpoint, false"
                                + " without one.")
                @Nullable Boolean pathStyle,
        @JsonPropertyDescription(
                        "Secret in the same namespace with the keys AWS_ACCESS_KEY_ID"
                                + " and AWS_SECRET_ACCESS_KEY. Optional keys:"
                                + " AWS_SESSION_TOKEN, and ca.crt with the CA of the object"
                                + " store's certificate. The credentials need permission to"
                                + " list the bucket and to read, write and delete its objects."
                                + " Default: none; the Job uses the role that Amazon EKS gives"
                                + " to its service account.")
                @Size(min = 1, max = 253)
                @Pattern("^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$")
                @Nullable String secretName) {
    /// Keys that the Secret must contain.
    public static final String ACCESS_KEY = "AWS_ACCESS_KEY_ID";

    public static final String SECRET_KEY = "AWS_SECRET_ACCESS_KEY";

    @SuppressWarnings("NullAway") // Jackson passes null for omitted fields.
    public S3Bucket {
        region = region == null ? "us-east-1" : region;
    }

    /// Returns the key of a file in this directory.
    public String file(String name) {
        return prefix == null || prefix.isEmpty() ? name : prefix + "/" + name;
    }

    /// Returns a subdirectory of this one.
    S3Bucket within(String folder) {
        return new S3Bucket(bucket, file(folder), endpoint, region, pathStyle, secretName);
    }
}
