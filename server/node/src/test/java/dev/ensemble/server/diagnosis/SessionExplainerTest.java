package dev.ensemble.server.diagnosis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.client.activity.ClientId;
import dev.ensemble.server.client.activity.ConnectionDetails;
import dev.ensemble.server.client.activity.ConnectionEnd;
import dev.ensemble.server.client.activity.ConnectionEnd.Kind;
import dev.ensemble.server.diagnosis.SessionFacts.OnMember;
import dev.ensemble.server.diagnosis.api.MemberEvent;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;

/// A session of member 2 with a timeout of 10 s is last heard at second 100, and expires at 111.
final class SessionExplainerTest {
    private final SessionFacts facts = new SessionFacts(7);

    SessionExplainerTest() {
        facts.end = new SessionEnd(7, 1, 111_000, true, 2, 10_000, 0, List.of());
    }

    private void ended(int member, int second, boolean isAttempt, Kind kind) {
        var connection =
                new ConnectionDetails(
                        new ClientId(7, "10.0.0.1", null),
                        1,
                        10_000,
                        isAttempt ? second * 1000L : 0,
                        100_000,
                        null,
                        0,
                        0);
        facts.ends.add(
                new OnMember<>(
                        member,
                        new ConnectionEnd(
                                connection, second * 1000L, isAttempt, kind, "some reason")));
    }

    private String cause(MemberEvent... events) {
        return new SessionExplainer(facts, List.of(events)).conclusion().cause();
    }

    @ParameterizedTest
    @CsvSource({
        "SILENT,           110, 2, pause,    200,  clientSilent",
        "SILENT,           110, 2, pause,    9000, clientSilent",
        "SESSION_ENDED,    111, 2, pause,    200,  clientSilent",
        "SESSION_ENDED,    111, 2, pause,    9000, memberStalled",
        "SESSION_ENDED,    111, 3, pause,    9000, clientSilent",
        "SESSION_ENDED,    101, 2, pause,    200,  noLeader",
        "DISCONNECTED,     101, 2, pause,    200,  clientGone",
        "DISCONNECTED,     108, 2, pause,    200,  clientSilent",
        "DISCONNECTED,     108, 2, longTurn, 9000, memberStalled",
        "NOT_READING,      110, 2, pause,    200,  clientNotReading",
        "CLOSED_BY_SERVER, 101, 2, pause,    200,  closedByServer",
        "CLOSED_BY_SERVER, 101, 2, noLeader, 9000, noLeader"
    })
    void causeFollowsFromTheEndOfTheConnectionAndFromStalls(
            Kind kind, int second, int stalledMember, String stall, long millis, String cause) {
        ended(2, second, false, kind);
        assertEquals(
                cause,
                cause(
                        new MemberEvent(
                                stalledMember,
                                stall,
                                101_000,
                                101_000 + millis,
                                1,
                                millis,
                                "",
                                null)));
    }

    @Test
    void rejectedAttemptCountsOnlyBeforeTheExpiry() {
        ended(2, 101, false, Kind.DISCONNECTED);
        ended(3, 117, true, Kind.CLOSED_BY_SERVER);
        assertEquals("clientGone", cause());
        assertEquals(
                "a client at 10.0.0.1 tried to resume the session, 6 s too late",
                new SessionExplainer(facts, List.of()).timeline().getLast().text());
        ended(3, 103, true, Kind.CLOSED_BY_SERVER);
        assertEquals("closedByServer", cause());
    }

    @Test
    void earlierConnectionToAnotherMemberExplainsNothing() {
        ended(1, 50, false, Kind.DISCONNECTED);
        assertEquals("unknown", cause());
        assertEquals(
                "memberLost",
                cause(new MemberEvent(2, MemberEvent.STARTED, 130_000, 130_000, 1, 0, "", null)));
        facts.isOwnerKnown = false;
        assertEquals("memberLost", cause());
    }
}
