package dev.ensemble.server.mirror;

import dev.ensemble.server.client.MemberInbox;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.member.Output;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.quorum.MirroredTxn;
import dev.ensemble.server.zookeeper.quorum.ObserverRequest;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Passes the requests of a mirror's clients to the leader of the ZooKeeper ensemble, and its
/// results back, as [ForwardedRequests] decides. A dedicated thread sends them.
///
/// After [#redirectTo] the new member gets the pending requests, and all later ones.
///
/// Any thread. The lock is never held during a socket write.
final class MirrorRequests implements MemberInbox, MirrorFollower.Listener, AutoCloseable {
    private static final int MAX_PENDING = 20_000;
    private static final int MAX_BATCH = 1000;

    private final BlockingQueue<ForwardedRequests.Outgoing> outgoing = new LinkedBlockingQueue<>();
    private final ForwardedRequests forwarded;
    private final Thread sender =
            Thread.ofPlatform().daemon().name("mirror-requests").unstarted(this::sendAll);

    private volatile @Nullable MemberInbox successor;

    /// @param tree the tree mirrored so far
    MirrorRequests(int myid, Tree tree) {
        this.forwarded = new ForwardedRequests(myid, tree, new SecureRandom(), outgoing::add);
    }

    /// @param outputs receives all results, in order
    synchronized void start(Consumer<List<Output>> outputs) {
        forwarded.start(outputs);
        sender.start();
    }

    @Override
    public void close() {
        sender.interrupt();
    }

    private void sendAll() {
        var batch = new ArrayList<ForwardedRequests.Outgoing>();
        try {
            while (true) {
                batch.add(outgoing.take());
                outgoing.drainTo(batch, MAX_BATCH);
                ForwardedRequests.Leader to = batch.getFirst().leader();
                var requests = new ArrayList<ObserverRequest>(batch.size());
                for (ForwardedRequests.Outgoing each : batch) {
                    if (!each.leader().equals(to)) {
                        send(to, requests);
                        to = each.leader();
                        requests.clear();
                    }
                    requests.add(each.request());
                }
                send(to, requests);
                batch.clear();
            }
        } catch (InterruptedException _) {
            // Only close() interrupts.
        }
    }

    private static void send(ForwardedRequests.Leader to, List<ObserverRequest> requests) {
        try {
            to.send(requests);
        } catch (IOException _) {
            // The thread that reads from the link notices that it is closed.
        }
    }

    // Requests of clients.

    @Override
    public boolean isFull(int pending) {
        MemberInbox next = successor;
        return next == null ? forwarded.pendingWriteCount() > MAX_PENDING : next.isFull(pending);
    }

    @Override
    public void submit(List<Input> batch) {
        if (successor == null && forward(batch)) {
            return;
        }
        MemberInbox next = successor;
        if (next != null) {
            next.submit(batch);
        }
    }

    /// Returns false if the new member must handle them.
    private synchronized boolean forward(List<Input> batch) {
        if (successor != null) {
            return false;
        }
        forwarded.submit(batch);
        return true;
    }

    // Events of the link.

    @Override
    public synchronized void inSync(
            ForwardedRequests.Leader leader,
            long epoch,
            Tree now,
            @Nullable List<MirroredTxn> missed) {
        forwarded.inSync(leader, epoch, now, missed);
        notifyAll();
    }

    @Override
    public synchronized void lost() {
        forwarded.lost();
        notifyAll();
    }

    @Override
    public synchronized void committed(MirroredTxn txn) {
        forwarded.committed(txn);
        notifyAll();
    }

    @Override
    public synchronized void revalidated(boolean exists) {
        forwarded.revalidated(exists);
        notifyAll();
    }

    @Override
    public synchronized void synced() {
        forwarded.synced();
        notifyAll();
    }

    // The cutover.

    /// See [ForwardedRequests#hold].
    synchronized void hold() {
        forwarded.hold();
    }

    synchronized void release() {
        forwarded.release();
    }

    /// Waits for [ForwardedRequests#barrier].
    ///
    /// @return false on timeout, or if the link is closed
    synchronized boolean awaitBarrier(long timeoutNanos) throws InterruptedException {
        return await(forwarded.barrier(), timeoutNanos);
    }

    /// Waits for [ForwardedRequests#commit].
    ///
    /// @return false on timeout, or if the link is closed
    synchronized boolean awaitCommit(long timeoutNanos) throws InterruptedException {
        return await(forwarded.commit(), timeoutNanos);
    }

    private synchronized boolean await(Supplier<ForwardedRequests.Answer> answer, long timeoutNanos)
            throws InterruptedException {
        long start = System.nanoTime();
        while (true) {
            switch (answer.get()) {
                case RECEIVED -> {
                    return true;
                }
                case LOST -> {
                    return false;
                }
                case OUTSTANDING -> {
                    long left = timeoutNanos - (System.nanoTime() - start);
                    if (left <= 0) {
                        return false;
                    }
                    TimeUnit.NANOSECONDS.timedWait(this, left);
                }
            }
        }
    }

    /// See [ForwardedRequests#timeouts].
    synchronized Map<Long, Integer> timeouts() {
        return forwarded.timeouts();
    }

    /// Passes all pending requests to the new member, and every later one.
    ///
    /// @param sealed the tree with which the member begins
    synchronized void redirectTo(MemberInbox member, Tree sealed) {
        member.submit(forwarded.end(sealed));
        successor = member;
        sender.interrupt();
    }
}
