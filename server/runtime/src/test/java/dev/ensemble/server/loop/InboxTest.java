package dev.ensemble.server.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.testkit.Await;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

@Timeout(600)
final class InboxTest {
    private static final int FEW = 4;
    private static final int ADDERS = 4;
    private static final int EACH = 50_000;

    private record Item(int from, int number) {}

    private final Inbox<Item> inbox = new Inbox<>(1000);

    // Changed only within a turn.
    private final List<List<Integer>> taken =
            IntStream.range(0, ADDERS).<List<Integer>>mapToObj(_ -> new ArrayList<>()).toList();

    private final AtomicInteger turning = new AtomicInteger();
    private final AtomicInteger overlaps = new AtomicInteger();
    private final AtomicInteger count = new AtomicInteger();

    private static long inAnHour() {
        return System.nanoTime() + TimeUnit.HOURS.toNanos(1);
    }

    private void turn(Inbox.@Nullable Batch<Item> turn) {
        if (turn == null) {
            return;
        }
        if (turning.incrementAndGet() != 1) {
            overlaps.incrementAndGet();
        }
        turn.items().forEach(item -> taken.get(item.from()).add(item.number()));
        turning.decrementAndGet();
        count.addAndGet(turn.items().size());
        inbox.endTurn(inAnHour());
    }

    private CompletableFuture<@Nullable Void> own() {
        return run(() -> {
            for (var turn = inbox.awaitTurn(); turn != null; turn = inbox.awaitTurn()) {
                turn(turn);
            }
        });
    }

    private interface Work {
        void run() throws InterruptedException;
    }

    private static CompletableFuture<@Nullable Void> run(Work work) {
        return CompletableFuture.runAsync(
                () -> {
                    try {
                        work.run();
                    } catch (InterruptedException e) {
                        throw new IllegalStateException(e);
                    }
                },
                task -> Thread.ofPlatform().daemon().start(task));
    }

    private void awaitCount(int all) {
        Await.until(() -> count.get() >= all);
    }

    /// If an input is left waiting until another one arrives, the test fails by the timeout of this
    /// class.
    ///
    /// It also fails if a turn can begin during another one.
    @Test
    void oneTurnAtATimeTakesAllInOrder() {
        inbox.endTurn(inAnHour());
        var owner = own();
        var adders = new ArrayList<CompletableFuture<@Nullable Void>>();
        for (int i = 0; i < ADDERS; i++) {
            int from = i;
            adders.add(
                    run(() -> {
                        for (int n = 0; n < EACH; n++) {
                            if (n % 3 == 0) {
                                inbox.add(new Item(from, n));
                            } else {
                                inbox.addQuietly(List.of(new Item(from, n)));
                                turn(inbox.tryBeginTurn(FEW));
                            }
                        }
                    }));
        }
        adders.forEach(CompletableFuture::join);
        awaitCount(ADDERS * EACH);
        inbox.failTurn();
        owner.join();
        assertEquals(0, overlaps.get());
        List<Integer> expected = IntStream.range(0, EACH).boxed().toList();
        taken.forEach(numbers -> assertEquals(expected, numbers));
    }

    @Test
    void noTurnBeginsBeforeTheStart() {
        inbox.addQuietly(List.of(new Item(0, 0)));
        assertNull(inbox.tryBeginTurn(FEW));
        inbox.endTurn(inAnHour());
        assertNotNull(inbox.tryBeginTurn(FEW));
    }

    @Test
    void aThreadTakesWhatArrivedDuringItsTurn() {
        inbox.endTurn(inAnHour());
        inbox.addQuietly(List.of(new Item(0, 0)));
        assertNotNull(inbox.tryBeginTurn(FEW));
        inbox.addQuietly(List.of(new Item(0, 1)));
        assertNull(inbox.tryBeginTurn(FEW), "one turn at a time");
        assertEquals(
                new Inbox.Batch<>(List.of(new Item(0, 1)), false),
                inbox.endTurn(inAnHour(), false, FEW));
        assertNull(inbox.endTurn(inAnHour(), false, FEW));
    }

    @Test
    void largeBatchesAreLeftToTheOwner() {
        inbox.endTurn(inAnHour());
        var owner = own();
        inbox.addQuietly(IntStream.rangeClosed(0, FEW).mapToObj(n -> new Item(0, n)).toList());
        assertNull(inbox.tryBeginTurn(FEW));
        awaitCount(FEW + 1);
        inbox.failTurn();
        owner.join();
    }

    /// The owner also wakes up if a turn on another thread has made the due time earlier.
    @Test
    void theOwnerWakesWhenATurnIsDue() throws Exception {
        inbox.endTurn(inAnHour());
        inbox.addQuietly(List.of(new Item(0, 0)));
        assertNotNull(inbox.tryBeginTurn(FEW));
        var began = new CompletableFuture<Long>();
        Thread owner =
                Thread.ofPlatform()
                        .start(() -> {
                            try {
                                var turn = inbox.awaitTurn();
                                began.complete(turn == null ? 0 : System.nanoTime());
                            } catch (InterruptedException e) {
                                began.completeExceptionally(e);
                            }
                        });
        Await.until(() -> owner.getState() == Thread.State.TIMED_WAITING);
        long soon = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(20);
        inbox.endTurn(soon);
        assertTrue(began.get() - soon >= 0);
        owner.join();
    }

    @Test
    void aThreadWithTheTimerRunsDueTurns() throws Exception {
        long now = System.nanoTime();
        assertNull(inbox.endTurn(now, true, FEW));
        assertEquals(0, inbox.nanosToDueTurn());
        assertNotNull(inbox.tryBeginDueTurn(FEW));
        assertNull(inbox.tryBeginDueTurn(FEW), "one turn at a time");
        assertNull(inbox.endTurn(inAnHour(), true, FEW));
        assertNull(inbox.tryBeginDueTurn(FEW), "not due yet");
        assertTrue(inbox.nanosToDueTurn() > 0);
        inbox.addQuietly(List.of(new Item(0, 0)));
        assertNotNull(inbox.tryBeginTurn(FEW));
        inbox.endTurn(now);
        assertNull(inbox.tryBeginDueTurn(FEW), "the owner has the timer");
        assertEquals(Long.MAX_VALUE, inbox.nanosToDueTurn());
        assertNotNull(inbox.awaitTurn());
    }

    @Test
    void theOwnerRunsADueTurnThatIsLeftToIt() {
        assertNull(inbox.endTurn(System.nanoTime(), true, FEW));
        var owner = own();
        inbox.addQuietly(List.of(new Item(0, 0)));
        assertNull(inbox.tryBeginDueTurn(-1));
        awaitCount(1);
        inbox.failTurn();
        owner.join();
    }

    /// Otherwise a backlog would hold up the heartbeats of the thread with the timer.
    @Test
    void aLargeBatchIsLeftToTheOwnerEvenWhenItIsDue() {
        assertNull(inbox.endTurn(System.nanoTime(), true, FEW));
        inbox.addQuietly(IntStream.rangeClosed(0, FEW).mapToObj(n -> new Item(0, n)).toList());
        assertNull(inbox.tryBeginDueTurn(FEW));
        var owner = own();
        awaitCount(FEW + 1);
        inbox.failTurn();
        owner.join();
    }

    @Test
    void noTurnFollowsAFailedTurn() throws Exception {
        inbox.endTurn(inAnHour());
        inbox.add(new Item(0, 0));
        assertNotNull(inbox.tryBeginTurn(FEW));
        inbox.failTurn();
        inbox.add(new Item(0, 1));
        assertNull(inbox.tryBeginTurn(FEW));
        assertNull(inbox.awaitTurn());
    }

    @Test
    void addersAreToldToPauseWhenTheInboxIsFull() throws Exception {
        var small = new Inbox<Integer>(2);
        small.endTurn(inAnHour());
        assertTrue(small.add(1));
        assertFalse(small.add(2));
        assertEquals(new Inbox.Batch<>(List.of(1, 2), true), small.awaitTurn());
        small.endTurn(inAnHour());
        assertTrue(small.add(3));
        assertEquals(new Inbox.Batch<>(List.of(3), false), small.awaitTurn());
    }
}
