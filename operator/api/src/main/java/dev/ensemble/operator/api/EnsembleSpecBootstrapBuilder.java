package dev.ensemble.operator.api;

import org.jspecify.annotations.Nullable;

import java.util.AbstractMap.SimpleImmutableEntry;
import java.util.Map;
import java.util.stream.Stream;

/// Builds an [EnsembleSpec.Bootstrap]. It has the members of a generated builder, and also keeps
/// the constructor of the releases without `fromVolume`.
public class EnsembleSpecBootstrapBuilder {
    private EnsembleSpec.@Nullable FromBackup fromBackup;
    private EnsembleSpec.@Nullable FromZooKeeper fromZooKeeper;
    private @Nullable Boolean fromMigration;
    private EnsembleSpec.@Nullable FromVolume fromVolume;

    public EnsembleSpecBootstrapBuilder() {}

    public EnsembleSpecBootstrapBuilder(
            EnsembleSpec.@Nullable FromBackup fromBackup,
            EnsembleSpec.@Nullable FromZooKeeper fromZooKeeper,
            @Nullable Boolean fromMigration) {
        this(fromBackup, fromZooKeeper, fromMigration, null);
    }

    public EnsembleSpecBootstrapBuilder(
            EnsembleSpec.@Nullable FromBackup fromBackup,
            EnsembleSpec.@Nullable FromZooKeeper fromZooKeeper,
            @Nullable Boolean fromMigration,
            EnsembleSpec.@Nullable FromVolume fromVolume) {
        this.fromBackup = fromBackup;
        this.fromZooKeeper = fromZooKeeper;
        this.fromMigration = fromMigration;
        this.fromVolume = fromVolume;
    }

    public static EnsembleSpecBootstrapBuilder builder() {
        return new EnsembleSpecBootstrapBuilder();
    }

    public static EnsembleSpecBootstrapBuilder builder(EnsembleSpec.Bootstrap from) {
        return new EnsembleSpecBootstrapBuilder(
                from.fromBackup(), from.fromZooKeeper(), from.fromMigration(), from.fromVolume());
    }

    /// Returns the name and value of each component.
    public static Stream<Map.Entry<String, @Nullable Object>> stream(
            EnsembleSpec.Bootstrap record) {
        return Stream.of(
                entry("fromBackup", record.fromBackup()),
                entry("fromZooKeeper", record.fromZooKeeper()),
                entry("fromMigration", record.fromMigration()),
                entry("fromVolume", record.fromVolume()));
    }

    private static Map.Entry<String, @Nullable Object> entry(String name, @Nullable Object value) {
        return new SimpleImmutableEntry<String, @Nullable Object>(name, value);
    }

    public EnsembleSpecBootstrapBuilder withFromBackup(
            EnsembleSpec.@Nullable FromBackup fromBackup) {
        this.fromBackup = fromBackup;
        return this;
    }

    public EnsembleSpecBootstrapBuilder withFromZooKeeper(
            EnsembleSpec.@Nullable FromZooKeeper fromZooKeeper) {
        this.fromZooKeeper = fromZooKeeper;
        return this;
    }

    public EnsembleSpecBootstrapBuilder withFromMigration(@Nullable Boolean fromMigration) {
        this.fromMigration = fromMigration;
        return this;
    }

    public EnsembleSpecBootstrapBuilder withFromVolume(
            EnsembleSpec.@Nullable FromVolume fromVolume) {
        this.fromVolume = fromVolume;
        return this;
    }

    public EnsembleSpec.Bootstrap build() {
        return new EnsembleSpec.Bootstrap(fromBackup, fromZooKeeper, fromMigration, fromVolume);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof EnsembleSpecBootstrapBuilder builder
                && build().equals(builder.build());
    }

    @Override
    public int hashCode() {
        return build().hashCode();
    }

    @Override
    public String toString() {
        return "EnsembleSpecBootstrapBuilder[fromBackup=%s, fromZooKeeper=%s, fromMigration=%s, fromVolume=%s]"
                .formatted(fromBackup, fromZooKeeper, fromMigration, fromVolume);
    }
}
