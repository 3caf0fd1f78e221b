package dev.ensemble.operator.api;

import org.jspecify.annotations.Nullable;

import java.util.AbstractMap.SimpleImmutableEntry;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Builds an [EnsembleZnodeSpec]. A generated builder would lack the constructor of release 0.2.0.
public class EnsembleZnodeSpecBuilder {
    private EnsembleZnodeSpec.@Nullable EnsembleRef ensembleRef;
    private @Nullable String path;
    private EnsembleZnodeSpec.@Nullable Quota quota;
    private EnsembleZnodeSpec.@Nullable ReclaimPolicy reclaimPolicy;
    private @Nullable String secretName;
    private @Nullable String rotatedAt;
    private @Nullable String overlap;
    private EnsembleZnodeSpec.@Nullable Limits limits;
    private @Nullable List<EnsembleZnodeSpec.Identity> identities;
    private @Nullable Boolean password;

    public EnsembleZnodeSpecBuilder() {}

    public EnsembleZnodeSpecBuilder(
            EnsembleZnodeSpec.@Nullable EnsembleRef ensembleRef,
            @Nullable String path,
            EnsembleZnodeSpec.@Nullable Quota quota,
            EnsembleZnodeSpec.@Nullable ReclaimPolicy reclaimPolicy,
            @Nullable String secretName,
            @Nullable String rotatedAt,
            @Nullable String overlap) {
        this.ensembleRef = ensembleRef;
        this.path = path;
        this.quota = quota;
        this.reclaimPolicy = reclaimPolicy;
        this.secretName = secretName;
        this.rotatedAt = rotatedAt;
        this.overlap = overlap;
    }

    public static EnsembleZnodeSpecBuilder builder() {
        return new EnsembleZnodeSpecBuilder();
    }

    public static EnsembleZnodeSpecBuilder builder(EnsembleZnodeSpec from) {
        return builder()
                .withEnsembleRef(from.ensembleRef())
                .withPath(from.path())
                .withQuota(from.quota())
                .withReclaimPolicy(from.reclaimPolicy())
                .withSecretName(from.secretName())
                .withRotatedAt(from.rotatedAt())
                .withOverlap(from.overlap())
                .withLimits(from.limits())
                .withIdentities(from.identities())
                .withPassword(from.password());
    }

    /// Returns the components by name.
    public static Stream<Map.Entry<String, @Nullable Object>> stream(EnsembleZnodeSpec from) {
        return Stream.of(
                new SimpleImmutableEntry<>("ensembleRef", from.ensembleRef()),
                new SimpleImmutableEntry<>("path", from.path()),
                new SimpleImmutableEntry<>("quota", from.quota()),
                new SimpleImmutableEntry<>("reclaimPolicy", from.reclaimPolicy()),
                new SimpleImmutableEntry<>("secretName", from.secretName()),
                new SimpleImmutableEntry<>("rotatedAt", from.rotatedAt()),
                new SimpleImmutableEntry<>("overlap", from.overlap()),
                new SimpleImmutableEntry<>("limits", from.limits()),
                new SimpleImmutableEntry<>("identities", from.identities()),
                new SimpleImmutableEntry<>("password", from.password()));
    }

    public EnsembleZnodeSpecBuilder withEnsembleRef(
            EnsembleZnodeSpec.@Nullable EnsembleRef ensembleRef) {
        this.ensembleRef = ensembleRef;
        return this;
    }

    public EnsembleZnodeSpecBuilder withPath(@Nullable String path) {
        this.path = path;
        return this;
    }

    public EnsembleZnodeSpecBuilder withQuota(EnsembleZnodeSpec.@Nullable Quota quota) {
        this.quota = quota;
        return this;
    }

    public EnsembleZnodeSpecBuilder withReclaimPolicy(
            EnsembleZnodeSpec.@Nullable ReclaimPolicy reclaimPolicy) {
        this.reclaimPolicy = reclaimPolicy;
        return this;
    }

    public EnsembleZnodeSpecBuilder withSecretName(@Nullable String secretName) {
        this.secretName = secretName;
        return this;
    }

    public EnsembleZnodeSpecBuilder withRotatedAt(@Nullable String rotatedAt) {
        this.rotatedAt = rotatedAt;
        return this;
    }

    public EnsembleZnodeSpecBuilder withOverlap(@Nullable String overlap) {
        this.overlap = overlap;
        return this;
    }

    public EnsembleZnodeSpecBuilder withLimits(EnsembleZnodeSpec.@Nullable Limits limits) {
        this.limits = limits;
        return this;
    }

    public EnsembleZnodeSpecBuilder withIdentities(
            @Nullable List<EnsembleZnodeSpec.Identity> identities) {
        this.identities = identities;
        return this;
    }

    public EnsembleZnodeSpecBuilder withPassword(@Nullable Boolean password) {
        this.password = password;
        return this;
    }

    @SuppressWarnings("NullAway") // The record has defaults, and the API server checks the rest.
    public EnsembleZnodeSpec build() {
        return new EnsembleZnodeSpec(
                ensembleRef,
                path,
                quota,
                reclaimPolicy,
                secretName,
                rotatedAt,
                overlap,
                limits,
                identities,
                password);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof EnsembleZnodeSpecBuilder builder && build().equals(builder.build());
    }

    @Override
    public int hashCode() {
        return build().hashCode();
    }

    @Override
    public String toString() {
        return "Builder of " + build();
    }
}
