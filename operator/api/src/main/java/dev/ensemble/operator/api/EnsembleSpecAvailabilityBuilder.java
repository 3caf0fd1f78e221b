package dev.ensemble.operator.api;

import org.jspecify.annotations.Nullable;

import java.util.AbstractMap.SimpleImmutableEntry;
import java.util.Map;
import java.util.stream.Stream;

/// Builds an [EnsembleSpec.Availability]. A generated builder would lack the constructor of release
/// 0.2.0.
public class EnsembleSpecAvailabilityBuilder {
    private EnsembleSpec.@Nullable Spread spread;
    private @Nullable String preferredLeaderZone;

    public EnsembleSpecAvailabilityBuilder() {}

    public EnsembleSpecAvailabilityBuilder(EnsembleSpec.@Nullable Spread spread) {
        this.spread = spread;
    }

    public static EnsembleSpecAvailabilityBuilder builder() {
        return new EnsembleSpecAvailabilityBuilder();
    }

    public static EnsembleSpecAvailabilityBuilder builder(EnsembleSpec.Availability from) {
        return new EnsembleSpecAvailabilityBuilder(from.spread())
                .withPreferredLeaderZone(from.preferredLeaderZone());
    }

    /// Returns the components by name.
    public static Stream<Map.Entry<String, @Nullable Object>> stream(
            EnsembleSpec.Availability from) {
        return Stream.of(
                new SimpleImmutableEntry<>("spread", from.spread()),
                new SimpleImmutableEntry<>("preferredLeaderZone", from.preferredLeaderZone()));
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

    @SuppressWarnings("NullAway") // The record takes null for a component that was not set.
    public EnsembleSpec.Availability build() {
        return new EnsembleSpec.Availability(spread, preferredLeaderZone);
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
        return "Builder of " + build();
    }
}
