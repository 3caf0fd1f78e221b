package dev.ensemble.server.mirror;

import dev.ensemble.server.client.stats.ServerInfo;

import org.jspecify.annotations.Nullable;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/// Describes a mirror to its clients as an observer of the ZooKeeper ensemble. After the cutover
/// the description is that of the member.
final class MirrorInfo implements ServerInfo {
    private final ServerInfo general;
    private final Supplier<@Nullable String> problem;
    private volatile @Nullable ServerInfo member;

    /// @param general provides everything that does not depend on the role
    /// @param problem why the mirror is not in sync; null if it is
    MirrorInfo(ServerInfo general, Supplier<@Nullable String> problem) {
        this.general = general;
        this.problem = problem;
    }

    void redirectTo(ServerInfo successor) {
        member = successor;
    }

    private ServerInfo current() {
        ServerInfo now = member;
        return now == null ? general : now;
    }

    @Override
    public String version() {
        return current().version();
    }

    @Override
    public String mode() {
        return member == null ? "observer" : current().mode();
    }

    @Override
    public @Nullable String reasonNotServing() {
        return member == null ? problem.get() : current().reasonNotServing();
    }

    @Override
    public @Nullable String peerState() {
        return member == null ? "observing - broadcast" : current().peerState();
    }

    @Override
    public @Nullable ProposalSizes proposalSizes() {
        return current().proposalSizes();
    }

    @Override
    public String configuration() {
        return current().configuration();
    }

    @Override
    public SequencedMap<String, String> environment() {
        return current().environment();
    }

    @Override
    public SequencedMap<String, String> measures() {
        return member == null ? new LinkedHashMap<>() : current().measures();
    }

    @Override
    public int localSessions() {
        return current().localSessions();
    }

    @Override
    public CompletionStage<@Nullable SortedMap<Long, List<Long>>> sessionDeadlines() {
        return member == null
                ? CompletableFuture.completedStage(null)
                : current().sessionDeadlines();
    }

    @Override
    public long dataBytes() {
        return current().dataBytes();
    }

    @Override
    public long logBytes() {
        return current().logBytes();
    }
}
