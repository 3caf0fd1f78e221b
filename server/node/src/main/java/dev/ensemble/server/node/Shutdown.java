package dev.ensemble.server.node;

import dev.ensemble.server.client.ClientServer;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.loop.PeerLoop;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.status.StatusSource;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Takes a member out of service: a leader transfers leadership, then clients get their replies and
/// are disconnected. Thread-safe.
final class Shutdown {
    private static final Logger LOG = LoggerFactory.getLogger(Shutdown.class);

    /// How long a draining member keeps serving, so that load balancers and clients notice that it
    /// is not ready.
    private static final int DRAIN_SERVING_MILLIS = 5000;

    private static final int DRAIN_CLOSING_MILLIS = 5000;

    /// Timeout for a leadership transfer. One takes milliseconds between nearby members, and
    /// seconds over a long-distance link with a backlog.
    private static final int TRANSFER_MILLIS = 5000;

    private static final int STOP_MILLIS = 800;

    private final StatusSource statusSource;
    private @Nullable ClientServer clients;
    private @Nullable PeerLoop loop;
    private @Nullable CompletableFuture<?> drained;

    Shutdown(StatusSource statusSource) {
        this.statusSource = statusSource;
    }

    /// Registers the client server once it exists.
    synchronized void serving(ClientServer served) {
        clients = served;
    }

    /// Registers the loop once it has started.
    synchronized void started(PeerLoop running) {
        loop = running;
    }

    /// Takes the member out of service without failing any request. The member immediately reports
    /// not ready, transfers leadership if it leads, serves a while longer, then replies to its
    /// clients and disconnects them.
    ///
    /// @return completes when all clients have disconnected
    synchronized CompletionStage<?> drain() {
        if (drained == null) {
            LOG.info("draining");
            statusSource.beginDrain();
            long servingMillis = servingMillis();
            CompletionStage<?> transferred = transferLeadership();
            drained =
                    CompletableFuture.runAsync(
                                    () -> {},
                                    CompletableFuture.delayedExecutor(
                                            servingMillis, TimeUnit.MILLISECONDS))
                            .thenCombine(transferred, (_, answer) -> answer)
                            .thenCompose(_ -> endClients(DRAIN_CLOSING_MILLIS));
        }
        return drained;
    }

    /// Returns how much longer the member keeps serving. Time for which it has already been unready
    /// counts, since load balancers and clients were leaving meanwhile.
    long servingMillis() {
        return Math.max(0, DRAIN_SERVING_MILLIS - statusSource.unreadyMillis());
    }

    /// Like a drain without the delay, for a process that exits. Takes the time of the leadership
    /// transfer, plus about a second at most.
    void stopService() {
        statusSource.beginDrain();
        try {
            transferLeadership()
                    .toCompletableFuture()
                    .get(2L * TRANSFER_MILLIS, TimeUnit.MILLISECONDS);
            endClients(STOP_MILLIS).get(2L * STOP_MILLIS, TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            LOG.atWarn()
                    .log(
                            "some client connections were closed with requests pending: {}",
                            e.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /// Transfers leadership, which is transparent to clients. If no voter can take over, the others
    /// elect a leader after this member has stopped.
    private synchronized CompletionStage<?> transferLeadership() {
        PeerLoop running = loop;
        if (running != null) {
            running.beginDrain();
        }
        MemberStatus status = statusSource.latest();
        if (running == null || status == null || !status.isLeader()) {
            return CompletableFuture.completedStage(null);
        }
        return running.submitChange(requestId -> new Input.TransferLeadership(requestId, 0, -1))
                .thenAccept(answer -> LOG.info("result of the leadership transfer: {}", answer))
                .toCompletableFuture()
                .completeOnTimeout(null, TRANSFER_MILLIS, TimeUnit.MILLISECONDS);
    }

    private synchronized CompletableFuture<?> endClients(int millis) {
        ClientServer serving = clients;
        return serving == null ? CompletableFuture.completedFuture(null) : serving.drain(millis);
    }
}
