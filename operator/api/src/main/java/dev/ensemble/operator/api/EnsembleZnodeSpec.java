package dev.ensemble.operator.api;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;

import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.api.model.Quantity;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.List;
import java.util.Locale;

/// Spec of an [EnsembleZnode].
@JsonInclude(JsonInclude.Include.NON_NULL)
@JsonClassDescription("Where the znode is, and what the application may do there.")
@ValidationRule(
        value = "self.ensembleRef == oldSelf.ensembleRef",
        message =
                "spec.ensembleRef cannot be changed: the data would stay where it is; create"
                        + " another EnsembleZnode")
@ValidationRule(
        value =
                "has(self.path) == has(oldSelf.path) && (!has(self.path) || self.path =="
                        + " oldSelf.path)",
        message =
                "spec.path cannot be changed: the data would stay where it is; create another"
                        + " EnsembleZnode")
@ValidationRule(
        value =
                "has(self.secretName) == has(oldSelf.secretName) && (!has(self.secretName) ||"
                        + " self.secretName == oldSelf.secretName)",
        message = "spec.secretName cannot be changed: create another EnsembleZnode")
@ValidationRule(
        value =
                "!has(self.password) || self.password || (has(self.identities) &&"
                        + " size(self.identities) > 0)",
        message = "spec.password can be false only with spec.identities")
@JsonIgnoreProperties(ignoreUnknown = true)
public record EnsembleZnodeSpec(
        @JsonPropertyDescription("The Ensemble that holds the znode. Cannot be changed.") @Required
                EnsembleRef ensembleRef,
        @JsonPropertyDescription(
                        "Path of the znode. It must not exist yet, and not be part of another"
                                + " EnsembleZnode. Names may contain letters, digits and . _ : @ -."
                                + " Default: /NAMESPACE/NAME of this resource. With an Ensemble in"
                                + " another namespace it must be below /NAMESPACE or in its"
                                + " spec.znodes.extraPaths. Cannot be changed.")
                @Size(max = 200)
                @Pattern("^(/[A-Za-z0-9_][A-Za-z0-9._:@-]*)+$")
                @ValidationRule(
                        value = "self != '/zookeeper' && !self.startsWith('/zookeeper/')",
                        message = "spec.path must not be below /zookeeper, which is reserved")
                @Nullable String path,
        @JsonPropertyDescription(
                        "Hard limits. A write that would exceed one fails with QuotaExceeded. The"
                                + " default and the maximum are in spec.znodes of the Ensemble.")
                @Nullable Quota quota,
        @JsonPropertyDescription(
                        "What happens to the data when this resource is deleted: Retain or Delete."
                            + " Default: Retain. An EnsembleZnode of the same namespace and name"
                            + " gets retained data back.")
                @Default("Retain")
                ReclaimPolicy reclaimPolicy,
        @JsonPropertyDescription(
                        "Name of the Secret that the operator creates for the application, in the"
                                + " same namespace. Default: NAME-znode. Cannot be changed.")
                @Pattern("^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$")
                @Nullable String secretName,
        @JsonPropertyDescription(
                        "Changing this value rotates the password, and so does"
                                + " deleting the Secret. Valid: a time in UTC such as"
                                + " 2026-01-01T00:00:00Z; it does not have to be the current"
                                + " time.")
                @Pattern("^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}(\\.[0-9]+)?Z$")
                @Nullable String rotatedAt,
        @JsonPropertyDescription(
                        "How long the previous password stays valid after a new one"
                                + " is in the Secret. Valid: a duration such as 90s, 10m or"
                                + " 1h30m. Default: 24h.")
                @Default("24h")
                @Pattern("^(0s|" + SpecRules.TIME_SPAN + ")$")
                String overlap,
        @JsonPropertyDescription(
                        "Limits on each member that slow the application down instead of failing"
                            + " its requests. The default and the maximum are in spec.znodes of the"
                            + " Ensemble.")
                @Nullable Limits limits,
        @JsonPropertyDescription(
                        "Client certificates or SASL names that identify the application. With an"
                                + " Ensemble in another namespace, each must match its"
                                + " spec.znodes.allowedIdentities. Default: none.")
                @Size(max = 4)
                @Nullable List<Identity> identities,
        @JsonPropertyDescription(
                        "Whether the application gets a digest password. Default: true without"
                                + " spec.identities, false with them.")
                @Nullable Boolean password) {
    private static final String SIZE = "^[1-9][0-9]{0,8}(Ki|Mi|Gi|k|M|G)$";

    /// The constructor of release 0.1.0.
    public EnsembleZnodeSpec(
            EnsembleRef ensembleRef,
            @Nullable String path,
            @Nullable Quota quota,
            ReclaimPolicy reclaimPolicy,
            @Nullable String secretName,
            @Nullable String rotatedAt,
            String overlap) {
        this(
                ensembleRef,
                path,
                quota,
                reclaimPolicy,
                secretName,
                rotatedAt,
                overlap,
                null,
                null,
                null);
    }

    @SuppressWarnings("NullAway") // Jackson passes null for omitted fields.
    public EnsembleZnodeSpec {
        reclaimPolicy = reclaimPolicy == null ? ReclaimPolicy.Retain : reclaimPolicy;
        overlap = overlap == null ? "24h" : overlap;
    }

    /// Returns whether the application gets a digest password.
    public boolean usesPassword() {
        return identities == null || identities.isEmpty() || Boolean.TRUE.equals(password);
    }

    /// Returns how long the previous password stays valid.
    public Duration overlapTime() {
        return Duration.parse("PT" + overlap.toUpperCase(Locale.ROOT));
    }

    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonClassDescription("Reference to an Ensemble.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record EnsembleRef(
            @JsonPropertyDescription("Name of the Ensemble.")
                    @Required
                    @Size(min = 1, max = 45)
                    @Pattern(LocalEnsembleRef.DNS_LABEL)
                    String name,
            @JsonPropertyDescription(
                            "Namespace of the Ensemble. Another namespace must be admitted by"
                                    + " spec.znodes.namespaceSelector of the Ensemble. Default: the"
                                    + " namespace of this resource.")
                    @Size(min = 1, max = 63)
                    @Pattern(LocalEnsembleRef.DNS_LABEL)
                    @Nullable String namespace) {}

    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonClassDescription("Hard limits for the znode and everything below it.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Quota(
            @JsonPropertyDescription("Number of znodes. Default: no limit.") @Min(1)
                    @Nullable Long znodes,
            @JsonPropertyDescription(
                            "Size of the data of all znodes, plus their paths and ACLs beyond 1 KiB"
                                    + " per znode. Valid: an integer with Ki, Mi, Gi, k, M or G."
                                    + " Default: no limit.")
                    @Pattern(SIZE)
                    @Nullable String data) {
        /// Returns the limit for the data in bytes; null for none.
        public @Nullable Long bytes() {
            return toBytes(data);
        }
    }

    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonClassDescription("Limits for all connections of an application to one member.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Limits(
            @JsonPropertyDescription(
                            "Requests per second. Further ones are delayed. Default: no limit.")
                    @Min(1)
                    @Nullable Long requestsPerSecond,
            @JsonPropertyDescription(
                            "Size of requests and replies per second. Further requests are delayed."
                                    + " Valid: an integer with Ki, Mi, Gi, k, M or G. Default: no"
                                    + " limit.")
                    @Pattern(SIZE)
                    @Nullable String bytesPerSecond,
            @JsonPropertyDescription(
                            "Number of watches. Further ones are set only slowly. Default: no"
                                    + " limit.")
                    @Min(1)
                    @Nullable Long watches,
            @JsonPropertyDescription(
                            "Number of connections. Further ones are served only slowly, until"
                                    + " another one closes. Default: no limit.")
                    @Min(1)
                    @Nullable Long connections) {
        /// Returns `bytesPerSecond` as a number; null for no limit.
        public @Nullable Long byteRate() {
            return toBytes(bytesPerSecond);
        }
    }

    private static @Nullable Long toBytes(@Nullable String size) {
        return size == null ? null : Quantity.getAmountInBytes(new Quantity(size)).longValueExact();
    }

    @JsonClassDescription("An identity that a client proves without a digest password.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Identity(
            @JsonPropertyDescription("Certificate (ACL scheme x509) or SASL (ACL scheme sasl).")
                    @Required
                    IdentityType type,
            @JsonPropertyDescription(
                            "The name exactly as in an ACL: a subject in the format of RFC 2253,"
                                    + " such as CN=solr,O=search, or a SASL name.")
                    @Required
                    @Size(min = 1, max = 256)
                    String name) {}

    /// How a client proves an [Identity].
    public enum IdentityType {
        Certificate,
        SASL
    }

    /// What happens to the data of a deleted resource. The names are those of Kubernetes.
    public enum ReclaimPolicy {
        Retain,
        Delete
    }
}
