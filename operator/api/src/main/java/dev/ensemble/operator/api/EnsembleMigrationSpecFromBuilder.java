package dev.ensemble.operator.api;

import dev.ensemble.operator.api.EnsembleMigrationSpec.QuorumSasl;
import dev.ensemble.operator.api.EnsembleMigrationSpec.QuorumTls;

import org.jspecify.annotations.Nullable;

import java.util.AbstractMap.SimpleImmutableEntry;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Builds an [EnsembleMigrationSpec.From]. A generated builder would lack the constructor of
/// release 0.2.0.
public class EnsembleMigrationSpecFromBuilder {
    private @Nullable List<String> servers;
    private @Nullable String statefulSet;
    private @Nullable QuorumTls tls;
    private @Nullable QuorumSasl sasl;

    public EnsembleMigrationSpecFromBuilder() {}

    public EnsembleMigrationSpecFromBuilder(
            @Nullable List<String> servers, @Nullable String statefulSet, @Nullable QuorumTls tls) {
        this.servers = servers;
        this.statefulSet = statefulSet;
        this.tls = tls;
    }

    public static EnsembleMigrationSpecFromBuilder builder() {
        return new EnsembleMigrationSpecFromBuilder();
    }

    public static EnsembleMigrationSpecFromBuilder builder(EnsembleMigrationSpec.From from) {
        return new EnsembleMigrationSpecFromBuilder(from.servers(), from.statefulSet(), from.tls())
                .withSasl(from.sasl());
    }

    /// Returns the components by name.
    public static Stream<Map.Entry<String, @Nullable Object>> stream(
            EnsembleMigrationSpec.From from) {
        return Stream.of(
                new SimpleImmutableEntry<>("servers", from.servers()),
                new SimpleImmutableEntry<>("statefulSet", from.statefulSet()),
                new SimpleImmutableEntry<>("tls", from.tls()),
                new SimpleImmutableEntry<>("sasl", from.sasl()));
    }

    public EnsembleMigrationSpecFromBuilder withServers(@Nullable List<String> servers) {
        this.servers = servers;
        return this;
    }

    public EnsembleMigrationSpecFromBuilder withStatefulSet(@Nullable String statefulSet) {
        this.statefulSet = statefulSet;
        return this;
    }

    public EnsembleMigrationSpecFromBuilder withTls(@Nullable QuorumTls tls) {
        this.tls = tls;
        return this;
    }

    public EnsembleMigrationSpecFromBuilder withSasl(@Nullable QuorumSasl sasl) {
        this.sasl = sasl;
        return this;
    }

    public EnsembleMigrationSpec.From build() {
        return new EnsembleMigrationSpec.From(servers, statefulSet, tls, sasl);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof EnsembleMigrationSpecFromBuilder builder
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
