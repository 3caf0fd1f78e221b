package dev.ensemble.operator.api;

import org.jspecify.annotations.Nullable;

import java.util.AbstractMap.SimpleImmutableEntry;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Builds an [EnsembleStatus.Member]. A generated builder would lack the constructor of release
/// 0.2.0.
public class EnsembleStatusMemberBuilder {
    private int myid;
    private @Nullable String name;
    private @Nullable String role;
    private boolean ready;
    private @Nullable Boolean synced;
    private @Nullable String lag;
    private @Nullable Boolean safeToStop;
    private @Nullable List<String> reasons;
    private @Nullable String incarnation;
    private @Nullable String version;
    private @Nullable String configHash;
    private boolean upToDate;
    private @Nullable String node;
    private int restarts;
    private @Nullable String roundTripToLeader;

    public EnsembleStatusMemberBuilder() {}

    public EnsembleStatusMemberBuilder(
            int myid,
            @Nullable String name,
            @Nullable String role,
            boolean ready,
            @Nullable Boolean synced,
            @Nullable String lag,
            @Nullable Boolean safeToStop,
            @Nullable List<String> reasons,
            @Nullable String incarnation,
            @Nullable String version,
            @Nullable String configHash,
            boolean upToDate,
            @Nullable String node,
            int restarts) {
        this.myid = myid;
        this.name = name;
        this.role = role;
        this.ready = ready;
        this.synced = synced;
        this.lag = lag;
        this.safeToStop = safeToStop;
        this.reasons = reasons;
        this.incarnation = incarnation;
        this.version = version;
        this.configHash = configHash;
        this.upToDate = upToDate;
        this.node = node;
        this.restarts = restarts;
    }

    public static EnsembleStatusMemberBuilder builder() {
        return new EnsembleStatusMemberBuilder();
    }

    public static EnsembleStatusMemberBuilder builder(EnsembleStatus.Member from) {
        return new EnsembleStatusMemberBuilder(
                        from.myid(),
                        from.name(),
                        from.role(),
                        from.ready(),
                        from.synced(),
                        from.lag(),
                        from.safeToStop(),
                        from.reasons(),
                        from.incarnation(),
                        from.version(),
                        from.configHash(),
                        from.upToDate(),
                        from.node(),
                        from.restarts())
                .withRoundTripToLeader(from.roundTripToLeader());
    }

    /// Returns the components by name.
    public static Stream<Map.Entry<String, @Nullable Object>> stream(EnsembleStatus.Member from) {
        return Stream.of(
                new SimpleImmutableEntry<>("myid", from.myid()),
                new SimpleImmutableEntry<>("name", from.name()),
                new SimpleImmutableEntry<>("role", from.role()),
                new SimpleImmutableEntry<>("ready", from.ready()),
                new SimpleImmutableEntry<>("synced", from.synced()),
                new SimpleImmutableEntry<>("lag", from.lag()),
                new SimpleImmutableEntry<>("safeToStop", from.safeToStop()),
                new SimpleImmutableEntry<>("reasons", from.reasons()),
                new SimpleImmutableEntry<>("incarnation", from.incarnation()),
                new SimpleImmutableEntry<>("version", from.version()),
                new SimpleImmutableEntry<>("configHash", from.configHash()),
                new SimpleImmutableEntry<>("upToDate", from.upToDate()),
                new SimpleImmutableEntry<>("node", from.node()),
                new SimpleImmutableEntry<>("restarts", from.restarts()),
                new SimpleImmutableEntry<>("roundTripToLeader", from.roundTripToLeader()));
    }

    public EnsembleStatusMemberBuilder withMyid(int myid) {
        this.myid = myid;
        return this;
    }

    public EnsembleStatusMemberBuilder withName(@Nullable String name) {
        this.name = name;
        return this;
    }

    public EnsembleStatusMemberBuilder withRole(@Nullable String role) {
        this.role = role;
        return this;
    }

    public EnsembleStatusMemberBuilder withReady(boolean ready) {
        this.ready = ready;
        return this;
    }

    public EnsembleStatusMemberBuilder withSynced(@Nullable Boolean synced) {
        this.synced = synced;
        return this;
    }

    public EnsembleStatusMemberBuilder withLag(@Nullable String lag) {
        this.lag = lag;
        return this;
    }

    public EnsembleStatusMemberBuilder withSafeToStop(@Nullable Boolean safeToStop) {
        this.safeToStop = safeToStop;
        return this;
    }

    public EnsembleStatusMemberBuilder withReasons(@Nullable List<String> reasons) {
        this.reasons = reasons;
        return this;
    }

    public EnsembleStatusMemberBuilder withIncarnation(@Nullable String incarnation) {
        this.incarnation = incarnation;
        return this;
    }

    public EnsembleStatusMemberBuilder withVersion(@Nullable String version) {
        this.version = version;
        return this;
    }

    public EnsembleStatusMemberBuilder withConfigHash(@Nullable String configHash) {
        this.configHash = configHash;
        return this;
    }

    public EnsembleStatusMemberBuilder withUpToDate(boolean upToDate) {
        this.upToDate = upToDate;
        return this;
    }

    public EnsembleStatusMemberBuilder withNode(@Nullable String node) {
        this.node = node;
        return this;
    }

    public EnsembleStatusMemberBuilder withRestarts(int restarts) {
        this.restarts = restarts;
        return this;
    }

    public EnsembleStatusMemberBuilder withRoundTripToLeader(@Nullable String roundTripToLeader) {
        this.roundTripToLeader = roundTripToLeader;
        return this;
    }

    @SuppressWarnings("NullAway") // The record takes null for a component that was not set.
    public EnsembleStatus.Member build() {
        return new EnsembleStatus.Member(
                myid,
                name,
                role,
                ready,
                synced,
                lag,
                safeToStop,
                reasons,
                incarnation,
                version,
                configHash,
                upToDate,
                node,
                restarts,
                roundTripToLeader);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof EnsembleStatusMemberBuilder builder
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
