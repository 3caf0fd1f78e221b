package dev.ensemble.server.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.member.Input;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.Message;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.Collections;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// The link thread runs only short turns, so heartbeats never wait for the member's work.
@Timeout(600)
final class LoopSchedulerTest implements LoopScheduler.Loop {
    private final BlockingQueue<String> turnThreads = new LinkedBlockingQueue<>();
    private final Inbox<Input> inbox = PeerLoop.newInbox();
    private final LoopScheduler scheduler = new LoopScheduler(inbox, this);
    private volatile boolean longWorkPending;

    /// Without the `peer` thread, a turn runs on the caller or not at all.
    @BeforeEach
    void allowTurns() {
        inbox.endTurn(dueNanos());
    }

    @Test
    void smallWriteRunsOnTheLinkThread() {
        scheduler.submitFromLinks(List.of(forwardedMulti(2)));
        assertEquals(List.of(Thread.currentThread().getName()), List.copyOf(turnThreads));
    }

    @Test
    void oneLargeWriteRunsOnThePeerThread() throws InterruptedException {
        scheduler.submitFromLinks(List.of(forwardedMulti(18_000)));
        assertRunsOnPeerThread();
    }

    @Test
    void severalMediumWritesRunOnThePeerThread() throws InterruptedException {
        scheduler.submit(Collections.nCopies(4, forwardedMulti(1000)));
        assertRunsOnPeerThread();
    }

    @Test
    void commitOfALargeProposalRunsOnThePeerThread() throws InterruptedException {
        longWorkPending = true;
        scheduler.submit(List.of(received(new Message.Commit(1))));
        turnThreads.remove();
        scheduler.submitFromLinks(List.of(received(new Message.Commit(2))));
        assertRunsOnPeerThread();
    }

    private void assertRunsOnPeerThread() throws InterruptedException {
        assertEquals(List.of(), List.copyOf(turnThreads));
        scheduler.start();
        assertEquals("peer", turnThreads.take());
        scheduler.stop();
    }

    private static Input forwardedMulti(int parts) {
        var multi = new Request.Multi(Collections.nCopies(parts, new Request.Delete("/a", -1)));
        return received(new Message.Forward(1, 1, 1, multi, List.of()));
    }

    private static Input received(Message message) {
        return new Input.PeerEvent(new Event.Received(2, 2, 1, message));
    }

    @Override
    public void turn(Inbox.Batch<Input> batch) {
        turnThreads.add(Thread.currentThread().getName());
    }

    @Override
    public long dueNanos() {
        return System.nanoTime() + TimeUnit.HOURS.toNanos(1);
    }

    @Override
    public boolean hasLongWorkPending() {
        return longWorkPending;
    }

    @Override
    public boolean allowsLinkTimer() {
        return true;
    }

    @Override
    public void failed(Throwable cause) {
        turnThreads.add(cause.toString());
    }
}
