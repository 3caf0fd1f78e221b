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

/// Takes a member out of service: a leader hands over its leadership, then clients get their
/// answers and are closed. Any thread.
final class Shutdown {
    private static final Logger LOG = LoggerFactory.getLogger(Shutdown.class);

    /// Time for which a drained member still serves, so that load balancers and clients notice that
    /// it is not ready.
    private static final int DRAIN_SERVING_MILLIS = 5000;

    private static final int DRAIN_CLOSING_MILLIS = 5000;

    /// Longest wait for a hand-over. It takes milliseconds between nearby members, and seconds over
    /// a long link with a backlog.
    private static final int HAND_OVER_MILLIS = 5000;

    private static final int STOP_MILLIS = 800;

    private final StatusSource statusSource;
    private @Nullable ClientServer clients;
    private @Nullable PeerLoop loop;
    private @Nullable CompletableFuture<?> drained;

    Shutdown(StatusSource statusSource) {
        this.statusSource = statusSource;
    }

    /// Takes the client side, once it exists.
    synchronized void serving(ClientServer served) {
        clients = served;
    }

    /// Takes the running loop, once it has started.
    synchronized void started(PeerLoop running) {
        loop = running;
    }

    /// Takes the member out of service without a failed request. The member is not ready at once,
    /// hands over a leadership, serves a while longer, then answers its clients and closes them.
    ///
    /// @return completes when no client is connected any more
    synchronized CompletionStage<?> drain() {
        if (drained == null) {
            LOG.info("draining");
            statusSource.beginDrain();
            long servingMillis = servingMillis();
            CompletionStage<?> handedOver = handOver();
            drained =
                    CompletableFuture.runAsync(
                                    () -> {},
                                    CompletableFuture.delayedExecutor(
                                            servingMillis, TimeUnit.MILLISECONDS))
                            .thenCombine(handedOver, (_, answer) -> answer)
                            .thenCompose(_ -> endClients(DRAIN_CLOSING_MILLIS));
        }
        return drained;
    }

    /// Returns for how long the member still serves. Load balancers and clients have left one that
    /// has not been ready for that time.
    long servingMillis() {
        return Math.max(0, DRAIN_SERVING_MILLIS - statusSource.unreadyMillis());
    }

    /// Does the same without delay, for a process that ends. Takes the time of the hand-over, and
    /// about a second more at most.
    void stopService() {
        statusSource.beginDrain();
        try {
            handOver().toCompletableFuture().get(2L * HAND_OVER_MILLIS, TimeUnit.MILLISECONDS);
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

    /// Hands over a leadership, which no client notices. If no voter can take over, the others
    /// elect a leader after this one has stopped.
    private synchronized CompletionStage<?> handOver() {
        PeerLoop running = loop;
        if (running != null) {
            running.beginDrain();
        }
        MemberStatus status = statusSource.latest();
        if (running == null || status == null || !status.isLeader()) {
            return CompletableFuture.completedStage(null);
        }
        return running.submitChange(requestId -> new Input.HandOver(requestId, 0, -1))
                .thenAccept(answer -> LOG.info("result of the leadership transfer: {}", answer))
                .toCompletableFuture()
                .completeOnTimeout(null, HAND_OVER_MILLIS, TimeUnit.MILLISECONDS);
    }

    private synchronized CompletableFuture<?> endClients(int millis) {
        ClientServer serving = clients;
        return serving == null ? CompletableFuture.completedFuture(null) : serving.drain(millis);
    }
}
