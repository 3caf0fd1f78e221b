package dev.ensemble.operator.api;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;

import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;

import org.jspecify.annotations.Nullable;

/// Spec of an [EnsembleBackup].
@JsonInclude(JsonInclude.Include.NON_NULL)
@JsonClassDescription("Which ensemble to back up, and where the backup goes. Cannot be changed.")
@ValidationRule(
        value = "self == oldSelf",
        message = "the spec of an EnsembleBackup cannot be changed: create another one")
@ValidationRule(value = LocalEnsembleRef.RULE, message = LocalEnsembleRef.MESSAGE)
@JsonIgnoreProperties(ignoreUnknown = true)
public record EnsembleBackupSpec(
        @JsonPropertyDescription(LocalEnsembleRef.EARLIER)
                @Size(min = 1, max = 45)
                @Pattern(LocalEnsembleRef.DNS_LABEL)
                String ensemble,
        @JsonPropertyDescription("Where the backup goes. Exactly one of claim and s3 must be set.")
                @Required
                Destination destination,
        @JsonPropertyDescription(
                        "Which older backups of the same ensemble in the same"
                                + " directory are kept. The others are deleted once this backup"
                                + " is verified. Default: all are kept.")
                @Nullable Retention retention,
        @JsonPropertyDescription("The Ensemble, in the same namespace.")
                @Nullable LocalEnsembleRef ensembleRef) {
    @SuppressWarnings("NullAway") // Jackson passes null for omitted fields.
    public EnsembleBackupSpec {
        ensemble = LocalEnsembleRef.name(ensemble, ensembleRef);
    }

    /// A backup of the ensemble with this name.
    public EnsembleBackupSpec(
            String ensemble, Destination destination, @Nullable Retention retention) {
        this(ensemble, destination, retention, null);
    }

    /// Valid directories in a volume or bucket: names separated by slashes, none of which starts
    /// with a dot.
    static final String FOLDER = "^([A-Za-z0-9_][A-Za-z0-9._-]*(/[A-Za-z0-9_][A-Za-z0-9._-]*)*)?$";

    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonClassDescription(
            "Which backups of one ensemble in one directory are kept. The"
                    + " newest one is always kept. If count and days are both set,"
                    + " a backup must satisfy both to be kept.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Retention(
            @JsonPropertyDescription(
                            "Number of backups to keep, the newest ones. Valid: 1 to 1000. Default:"
                                    + " no limit.")
                    @Min(1)
                    @Max(1000)
                    @Nullable Integer count,
            @JsonPropertyDescription(
                            "Number of days for which backups are kept. Valid: 1 to 3650. Default:"
                                    + " no limit.")
                    @Min(1)
                    @Max(3650)
                    @Nullable Integer days) {}

    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonClassDescription("Where a backup goes. Exactly one of claim and s3 must be set.")
    @ValidationRule(
            value = "has(self.claim) != has(self.s3)",
            message = "spec.destination must have either claim or s3")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Destination(
            @JsonPropertyDescription("PVC in the same namespace.") @Nullable Claim claim,
            @JsonPropertyDescription("Bucket of an S3-compatible object store.")
                    @Nullable S3Bucket s3) {
        /// Returns the path of a file in this directory, relative to the root of the volume or
        /// bucket.
        public String file(String name) {
            return s3 != null ? s3.file(name) : claim != null ? claim.file(name) : name;
        }

        /// Returns a subdirectory of this destination.
        public Destination within(String folder) {
            return new Destination(
                    claim == null ? null : claim.within(folder),
                    s3 == null ? null : s3.within(folder));
        }
    }

    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonClassDescription("Directory in a PVC.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Claim(
            @JsonPropertyDescription("Name of the PersistentVolumeClaim. It must exist.")
                    @Required
                    @Size(min = 1, max = 253)
                    @Pattern("^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$")
                    String name,
            @JsonPropertyDescription(
                            "Directory in the volume. It is created if it does not exist."
                                    + " Default: the root of the volume.")
                    @Default("")
                    @Size(max = 200)
                    @Pattern(FOLDER)
                    String path) {
        @SuppressWarnings("NullAway")
        public Claim {
            path = path == null ? "" : path;
        }

        /// Returns the path of a file in this directory, relative to the root of the volume.
        public String file(String name) {
            return path.isEmpty() ? name : path + "/" + name;
        }

        private Claim within(String folder) {
            return new Claim(name, file(folder));
        }
    }
}
