package dev.ensemble.server.node;

import dev.ensemble.server.link.Links;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.memory.MemoryBudget;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.store.history.OldVersions;

import org.jspecify.annotations.Nullable;

import java.util.function.Consumer;

/// Reacts to each new status of the member loop: publishes it, follows a changed configuration, and
/// starts the failover warm-up once the member is in sync for the first time.
final class StatusListener implements Consumer<MemberStatus> {
    private final StatusSource statusSource;
    private final MemoryBudget memory;
    private final OldVersions oldVersions;
    private final NodeNetwork network;
    private final @Nullable Runnable warmup;

    /// @param warmup null for none
    StatusListener(
            StatusSource statusSource,
            MemoryBudget memory,
            OldVersions oldVersions,
            NodeNetwork network,
            @Nullable Runnable warmup) {
        this.statusSource = statusSource;
        this.memory = memory;
        this.oldVersions = oldVersions;
        this.network = network;
        this.warmup = warmup;
    }

    @Override
    public void accept(MemberStatus status) {
        MemberStatus before = statusSource.latest();
        statusSource.update(status);
        recordMemory(status);
        if (status.progress().everInSync()
                && (before == null || !before.progress().everInSync())
                && warmup != null) {
            Thread.ofPlatform().daemon().name("failover-warmup").start(warmup);
        }
        if (before == null || !before.configuration().equals(status.configuration())) {
            network.peerAddresses().update(status.configuration());
            Thread.ofVirtual()
                    .name("ports")
                    .start(() -> network.listenAddresses().update(status.configuration()));
        }
    }

    /// The owners of these shares track their usage themselves.
    private void recordMemory(MemberStatus status) {

        memory.pool().oldVersions().setUsedBytes(oldVersions.retainedBytes());
        memory.replication().setUsedBytes(status.usage().replicationBytes());
        Links links = network.links();
        memory.replicationDirect().setUsedBytes(links == null ? 0 : links.queuedBytes());
    }
}
