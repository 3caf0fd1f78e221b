package dev.ensemble.operator.api;

import org.jspecify.annotations.Nullable;

import java.util.AbstractMap.SimpleImmutableEntry;
import java.util.Map;
import java.util.stream.Stream;

/// Builds an [EnsembleSpec.Auth]. A generated builder would lack the constructor of release 0.2.0.
public class EnsembleSpecAuthBuilder {
    private EnsembleSpec.@Nullable SuperUser superUser;
    private @Nullable Kerberos kerberos;

    public EnsembleSpecAuthBuilder() {}

    public EnsembleSpecAuthBuilder(EnsembleSpec.@Nullable SuperUser superUser) {
        this.superUser = superUser;
    }

    public static EnsembleSpecAuthBuilder builder() {
        return new EnsembleSpecAuthBuilder();
    }

    public static EnsembleSpecAuthBuilder builder(EnsembleSpec.Auth from) {
        return builder().withSuperUser(from.superUser()).withKerberos(from.kerberos());
    }

    /// Returns the components by name.
    public static Stream<Map.Entry<String, @Nullable Object>> stream(EnsembleSpec.Auth auth) {
        return Stream.of(
                new SimpleImmutableEntry<>("superUser", auth.superUser()),
                new SimpleImmutableEntry<>("kerberos", auth.kerberos()));
    }

    public EnsembleSpecAuthBuilder withSuperUser(EnsembleSpec.@Nullable SuperUser superUser) {
        this.superUser = superUser;
        return this;
    }

    public EnsembleSpecAuthBuilder withKerberos(@Nullable Kerberos kerberos) {
        this.kerberos = kerberos;
        return this;
    }

    public EnsembleSpec.Auth build() {
        return new EnsembleSpec.Auth(superUser, kerberos);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof EnsembleSpecAuthBuilder builder && build().equals(builder.build());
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
