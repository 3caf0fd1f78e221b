package dev.ensemble.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.AclRules;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.atomic.AtomicInteger;

/// The work of one step does not grow with the number of sessions or requests.
final class ManySessionsTest {
    private static final int SESSIONS = 20_000;
    private static final int TIMEOUT_MILLIS = 4000;

    private final AtomicInteger closes = new AtomicInteger();
    private final SingleMember alone =
            new SingleMember(
                            AclRules.PERMIT_ALL,
                            MemberOptions.DEFAULT,
                            txn -> {
                                if (txn instanceof Txn.CloseSession) {
                                    closes.incrementAndGet();
                                }
                            })
                    .serving();

    private void connect(int count) {
        for (int i = 1; i <= count; i++) {
            byte[] password = new byte[Session.PASSWORD_BYTES];
            alone.step(new Input.Connect(i, 0, TIMEOUT_MILLIS, password));
        }
        alone.persist();
        alone.outputs.clear();
    }

    @Test
    @DisplayName(
            "requests that waited for a leader are proposed over several ticks in their order, and"
                    + " those of connections that end meanwhile are left out")
    void waitingRequestsAreSentInSteps() {
        var proposals = new AtomicInteger();
        var waiting =
                new SingleMember(
                        AclRules.PERMIT_ALL,
                        MemberOptions.DEFAULT,
                        txn -> {
                            if (txn instanceof Txn.CreateSession) {
                                proposals.incrementAndGet();
                            }
                        });
        byte[] password = new byte[Session.PASSWORD_BYTES];
        for (int i = 1; i <= SESSIONS; i++) {
            waiting.step(new Input.Connect(i, 0, TIMEOUT_MILLIS, password));
        }
        boolean begun = false;
        while (!waiting.member.isServing() || waiting.member.hasMoreDue()) {
            proposals.set(0);
            waiting.tick();
            waiting.persist();
            assertTrue(
                    proposals.get() <= MemberOptions.DEFAULT.resubmittedPerTick(),
                    proposals + " proposals in one tick");
            if (waiting.member.isServing() && !begun) {
                begun = true;
                waiting.step(new Input.Disconnected(SESSIONS));
                waiting.step(new Input.Connect(SESSIONS + 1, 0, TIMEOUT_MILLIS, password));
            }
        }
        List<Long> connected =
                waiting.outputs(Output.Published.class).stream()
                        .map(Output.Published::connection)
                        .filter(connection -> connection != 0)
                        .toList();
        assertEquals(SESSIONS, connected.size());
        assertEquals(connected.stream().sorted().toList(), connected);
        assertFalse(connected.contains((long) SESSIONS));
        assertEquals(0, waiting.member.pendingRequestCount());
    }

    @Test
    @DisplayName("sessions that expire together are closed over several ticks")
    void endsInPieces() {
        connect(SESSIONS);
        assertEquals(SESSIONS, alone.member.tree().sessionCount());
        alone.nowNanos += 2 * TIMEOUT_MILLIS * SingleMember.MILLI;
        int ticks = 0;
        do {
            closes.set(0);
            alone.tick();
            assertTrue(
                    closes.get() <= Proposer.MAX_EXPIRED_PER_TICK, closes + " closes in one step");
            alone.persist();
            alone.outputs.clear();
            ticks++;
        } while (alone.member.hasMoreDue());
        assertEquals(0, alone.member.tree().sessionCount());
        assertEquals(SESSIONS / Proposer.MAX_EXPIRED_PER_TICK, ticks);
    }

    @Test
    @DisplayName("the times at which sessions expire are reported in steps")
    void reportsDeadlinesInSteps() {
        connect(SessionDeadlines.STEP + 1);
        long first = alone.member.tree().sessions().next().id();
        alone.nowNanos += TIMEOUT_MILLIS / 2 * SingleMember.MILLI;
        alone.step(new Input.Touched(0, 0, new long[] {first}));

        var deadlines = new SessionDeadlines();
        assertFalse(deadlines.step(alone.member));
        assertTrue(deadlines.step(alone.member));
        SortedMap<Long, List<Long>> sessions = deadlines.sessions();
        assertNotNull(sessions);
        assertEquals(2, sessions.size());
        assertEquals(SessionDeadlines.STEP, sessions.firstEntry().getValue().size());
        assertEquals(List.of(first), sessions.lastEntry().getValue());
    }

    @Test
    @DisplayName("no more sessions are closed while nothing commits")
    void waitsForCommits() {
        connect(SESSIONS);
        alone.nowNanos += 2 * TIMEOUT_MILLIS * SingleMember.MILLI;
        for (int i = 0; i < SESSIONS / Proposer.MAX_EXPIRED_PER_TICK; i++) {
            alone.tick();
        }
        assertEquals(Proposer.MAX_UNCOMMITTED, closes.get());
        assertTrue(alone.member.hasMoreDue());
    }

    @Test
    @DisplayName("the end of a connection removes its own requests only")
    void dropsOwnRequests() {
        var inFlight = new PendingRequests();
        int requests = 100_000;
        for (int i = 1; i <= requests; i++) {
            var write =
                    new Input.Write(i % 1000 + 1, i, 7, 0, new Request.CloseSession(), List.of());
            inFlight.put(i, new PendingRequest.PendingWrite(write));
        }
        inFlight.removeConnection(5);
        assertEquals(requests - requests / 1000, inFlight.size());
        assertFalse(inFlight.has(4));
        assertTrue(inFlight.has(5));
        for (int connection = 1; connection <= 1000; connection++) {
            inFlight.removeConnection(connection);
        }
        assertEquals(0, inFlight.size());
    }
}
