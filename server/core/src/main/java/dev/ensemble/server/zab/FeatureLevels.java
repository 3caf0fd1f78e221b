package dev.ensemble.server.zab;

import dev.ensemble.server.model.QuorumConfig;

import org.jspecify.annotations.Nullable;

import java.util.Set;
import java.util.TreeSet;

/// Decides which feature level the ensemble can use, and when a leader raises it automatically.
///
/// A higher level prevents a rollback, so it waits for a request or for a day in which no member
/// ran an older release. Only the leader counts that day, so a leader change restarts it.
///
/// A part of [Leading].
public final class FeatureLevels {
    static final long DELAY_NANOS = 24 * 3600 * 1_000_000_000L;

    private final PeerState state;
    private final Set<Integer> learners;

    /// The level that all connected members have supported since `supportedSinceNanos`.
    private int supportedLevel;

    private long supportedSinceNanos;

    /// @param learners a live view of the leader's learners
    FeatureLevels(PeerState state, Set<Integer> learners) {
        this.state = state;
        this.learners = learners;
    }

    /// Returns the highest level that this member and all connected members and learners support.
    public int supported() {
        int level = state.config.protocol();
        for (int member : others()) {
            Hello hello = state.links.get(member);
            if (hello != null) {
                level = Math.min(level, hello.protocol());
            }
        }
        return level;
    }

    /// Returns why the level cannot be raised to the highest that this release supports, or null.
    public @Nullable String obstacle() {
        for (int member : others()) {
            Hello hello = state.links.get(member);
            if (hello == null) {
                return "member " + member + " is not connected, and may run an older release";
            }
            if (hello.protocol() < state.config.protocol()) {
                return "member "
                        + member
                        + " supports only feature level "
                        + hello.protocol()
                        + ": upgrade it first";
            }
        }
        return null;
    }

    /// Returns the configuration with the level that is due now, or null. Called at every tick.
    @Nullable QuorumConfig dueRaise() {
        QuorumConfig present = state.configuration();
        if (present.featureLevel() >= state.config.protocol()) {
            return null;
        }
        int level = supported();
        if (level != supportedLevel) {
            supportedLevel = level;
            supportedSinceNanos = state.nowNanos;
        }
        boolean due =
                level > present.featureLevel()
                        && state.nowNanos - supportedSinceNanos >= DELAY_NANOS
                        && state.links.keySet().containsAll(others());
        return due ? present.withFeatureLevel(level) : null;
    }

    private Set<Integer> others() {
        var others = new TreeSet<>(state.configuration().members().keySet());
        others.addAll(learners);
        others.remove(state.myid());
        return others;
    }
}
