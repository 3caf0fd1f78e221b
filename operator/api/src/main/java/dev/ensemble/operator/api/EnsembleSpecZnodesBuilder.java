package dev.ensemble.operator.api;

import org.jspecify.annotations.Nullable;

import java.util.AbstractMap.SimpleImmutableEntry;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Builds an [EnsembleSpec.Znodes]. A generated builder would lack the constructor of release
/// 0.2.0.
public class EnsembleSpecZnodesBuilder {
    private @Nullable NamespaceSelector namespaceSelector;
    private EnsembleZnodeSpec.@Nullable Quota defaultQuota;
    private EnsembleZnodeSpec.@Nullable Quota maxQuota;
    private @Nullable List<EnsembleSpec.ExtraPath> extraPaths;
    private EnsembleZnodeSpec.@Nullable Limits defaultLimits;
    private EnsembleZnodeSpec.@Nullable Limits maxLimits;
    private @Nullable Integer maxPerNamespace;
    private @Nullable List<EnsembleZnodeSpec.Identity> allowedIdentities;
    private @Nullable List<EnsembleSpec.RevokedTenant> revoked;

    public EnsembleSpecZnodesBuilder() {}

    public EnsembleSpecZnodesBuilder(
            @Nullable NamespaceSelector namespaceSelector,
            EnsembleZnodeSpec.@Nullable Quota defaultQuota,
            EnsembleZnodeSpec.@Nullable Quota maxQuota,
            @Nullable List<EnsembleSpec.ExtraPath> extraPaths) {
        this.namespaceSelector = namespaceSelector;
        this.defaultQuota = defaultQuota;
        this.maxQuota = maxQuota;
        this.extraPaths = extraPaths;
    }

    public static EnsembleSpecZnodesBuilder builder() {
        return new EnsembleSpecZnodesBuilder();
    }

    public static EnsembleSpecZnodesBuilder builder(EnsembleSpec.Znodes from) {
        return builder()
                .withNamespaceSelector(from.namespaceSelector())
                .withDefaultQuota(from.defaultQuota())
                .withMaxQuota(from.maxQuota())
                .withExtraPaths(from.extraPaths())
                .withDefaultLimits(from.defaultLimits())
                .withMaxLimits(from.maxLimits())
                .withMaxPerNamespace(from.maxPerNamespace())
                .withAllowedIdentities(from.allowedIdentities())
                .withRevoked(from.revoked());
    }

    /// Returns the components by name.
    public static Stream<Map.Entry<String, @Nullable Object>> stream(EnsembleSpec.Znodes from) {
        return Stream.of(
                new SimpleImmutableEntry<>("namespaceSelector", from.namespaceSelector()),
                new SimpleImmutableEntry<>("defaultQuota", from.defaultQuota()),
                new SimpleImmutableEntry<>("maxQuota", from.maxQuota()),
                new SimpleImmutableEntry<>("extraPaths", from.extraPaths()),
                new SimpleImmutableEntry<>("defaultLimits", from.defaultLimits()),
                new SimpleImmutableEntry<>("maxLimits", from.maxLimits()),
                new SimpleImmutableEntry<>("maxPerNamespace", from.maxPerNamespace()),
                new SimpleImmutableEntry<>("allowedIdentities", from.allowedIdentities()),
                new SimpleImmutableEntry<>("revoked", from.revoked()));
    }

    public EnsembleSpecZnodesBuilder withNamespaceSelector(
            @Nullable NamespaceSelector namespaceSelector) {
        this.namespaceSelector = namespaceSelector;
        return this;
    }

    public EnsembleSpecZnodesBuilder withDefaultQuota(
            EnsembleZnodeSpec.@Nullable Quota defaultQuota) {
        this.defaultQuota = defaultQuota;
        return this;
    }

    public EnsembleSpecZnodesBuilder withMaxQuota(EnsembleZnodeSpec.@Nullable Quota maxQuota) {
        this.maxQuota = maxQuota;
        return this;
    }

    public EnsembleSpecZnodesBuilder withExtraPaths(
            @Nullable List<EnsembleSpec.ExtraPath> extraPaths) {
        this.extraPaths = extraPaths;
        return this;
    }

    public EnsembleSpecZnodesBuilder withDefaultLimits(
            EnsembleZnodeSpec.@Nullable Limits defaultLimits) {
        this.defaultLimits = defaultLimits;
        return this;
    }

    public EnsembleSpecZnodesBuilder withMaxLimits(EnsembleZnodeSpec.@Nullable Limits maxLimits) {
        this.maxLimits = maxLimits;
        return this;
    }

    public EnsembleSpecZnodesBuilder withMaxPerNamespace(@Nullable Integer maxPerNamespace) {
        this.maxPerNamespace = maxPerNamespace;
        return this;
    }

    public EnsembleSpecZnodesBuilder withAllowedIdentities(
            @Nullable List<EnsembleZnodeSpec.Identity> allowedIdentities) {
        this.allowedIdentities = allowedIdentities;
        return this;
    }

    public EnsembleSpecZnodesBuilder withRevoked(
            @Nullable List<EnsembleSpec.RevokedTenant> revoked) {
        this.revoked = revoked;
        return this;
    }

    public EnsembleSpec.Znodes build() {
        return new EnsembleSpec.Znodes(
                namespaceSelector,
                defaultQuota,
                maxQuota,
                extraPaths,
                defaultLimits,
                maxLimits,
                maxPerNamespace,
                allowedIdentities,
                revoked);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof EnsembleSpecZnodesBuilder builder
                && build().equals(builder.build());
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
