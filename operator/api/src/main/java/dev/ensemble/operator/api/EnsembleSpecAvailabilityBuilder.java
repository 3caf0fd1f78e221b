package dev.ensemble.operator.api;

import org.jspecify.annotations.Nullable;

import java.util.AbstractMap.SimpleImmutableEntry;
import java.util.Map;
import java.util.stream.Stream;

/// Builds an [EnsembleSpec.Availability]. It has the members of a generated builder, and also keeps
/// the constructor of the releases without `rebalanceClients`.
public class EnsembleSpecAvailabilityBuilder {
    private EnsembleSpec.@Nullable Spread spread;
    private @Nullable String preferredLeaderZone;
    private @Nullable Boolean rebalanceClients;

    public EnsembleSpecAvailabilityBuilder() {}

    public EnsembleSpecAvailabilityBuilder(
            EnsembleSpec.@Nullable Spread spread, @Nullable String preferredLeaderZone) {
        this.spread = spread;
        this.preferredLeaderZone = preferredLeaderZone;
    }

    public static EnsembleSpecAvailabilityBuilder builder() {
        return new EnsembleSpecAvailabilityBuilder();
    }

    public static EnsembleSpecAvailabilityBuilder builder(EnsembleSpec.Availability from) {
        return new EnsembleSpecAvailabilityBuilder(from.spread(), from.preferredLeaderZone())
                .withRebalanceClients(from.rebalanceClients());
    }

    /// Returns the name and value of each component.
    public static Stream<Map.Entry<String, @Nullable Object>> stream(
            EnsembleSpec.Availability record) {
        return Stream.of(
                entry("spread", record.spread()),
                entry("preferredLeaderZone", record.preferredLeaderZone()),
                entry("rebalanceClients", record.rebalanceClients()));
    }

    private static Map.Entry<String, @Nullable Object> entry(String name, @Nullable Object value) {
        return new SimpleImmutableEntry<String, @Nullable Object>(name, value);
    }

    public EnsembleSpecAvailabilityBuilder withSpread(EnsembleSpec.@Nullable Spread spread) {
        this.spread = spread;
        return this;
    }

    public EnsembleSpecAvailabilityBuilder withPreferredLeaderZone(
            @Nullable String preferredLeaderZone) {
        this.preferredLeaderZone = preferredLeaderZone;
        return this;
    }

    public EnsembleSpecAvailabilityBuilder withRebalanceClients(
            @Nullable Boolean rebalanceClients) {
        this.rebalanceClients = rebalanceClients;
        return this;
    }

    @SuppressWarnings("NullAway") // The record replaces a missing spread by its default.
    public EnsembleSpec.Availability build() {
        return new EnsembleSpec.Availability(spread, preferredLeaderZone, rebalanceClients);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof EnsembleSpecAvailabilityBuilder builder
                && build().equals(builder.build());
    }

    @Override
    public int hashCode() {
        return build().hashCode();
    }

    @Override
    public String toString() {
        return "EnsembleSpecAvailabilityBuilder[spread=%s, preferredLeaderZone=%s, rebalanceClients=%s]"
                .formatted(spread, preferredLeaderZone, rebalanceClients);
    }
}
