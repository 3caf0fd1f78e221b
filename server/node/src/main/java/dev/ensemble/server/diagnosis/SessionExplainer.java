package dev.ensemble.server.diagnosis;

import dev.ensemble.server.client.activity.ConnectionDetails;
import dev.ensemble.server.client.activity.ConnectionEnd;
import dev.ensemble.server.diagnosis.SessionFacts.OnMember;
import dev.ensemble.server.diagnosis.api.MemberEvent;
import dev.ensemble.server.diagnosis.api.Units;
import dev.ensemble.server.diagnosis.api.Why;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Turns the facts about a session into a timeline and a likely cause. Pure.
///
/// A member cannot distinguish a paused client from a broken network, and the conclusion does not
/// claim to. Durations are measured on the clock of a single member where possible.
final class SessionExplainer {
    /// @param cause a keyword for programs
    record Conclusion(String cause, String text) {}

    private final SessionFacts facts;
    private final List<MemberEvent> events;
    private final @Nullable OnMember<ConnectionEnd> last;

    /// @param events those of all members
    SessionExplainer(SessionFacts facts, List<MemberEvent> events) {
        this.facts = facts;
        this.events = events;
        this.last = facts.lastEnd();
    }

    List<Why.Step> timeline() {
        var steps = new ArrayList<Why.Step>();
        for (OnMember<ConnectionEnd> each : facts.ends) {
            ConnectionEnd ended = each.value();
            if (ended.attempt()) {
                steps.add(new Why.Step(ended.endMillis(), each.member(), describeAttempt(ended)));
            } else {
                addConnection(steps, each.member(), ended.connection());
                steps.add(new Why.Step(ended.endMillis(), each.member(), describeEnd(ended)));
            }
        }
        if (facts.open != null) {
            addConnection(steps, facts.open.member(), facts.open.value());
        }
        SessionEnd end = facts.end;
        if (end != null) {
            String deleted =
                    end.ephemeralCount() == 0
                            ? ""
                            : "; deleted " + Units.count(end.ephemeralCount(), "ephemeral znode");
            steps.add(
                    new Why.Step(
                            end.timeMillis(),
                            0,
                            (end.expired()
                                            ? "the leader expired the session"
                                            : "the session was closed")
                                    + deleted));
            if (end.expired()) {
                eventsBeforeEnd()
                        .forEach(event ->
                                steps.add(
                                        new Why.Step(
                                                event.startMillis(),
                                                event.member(),
                                                event.text())));
            }
        }
        steps.sort(Comparator.comparingLong(Why.Step::timeMillis));
        return steps;
    }

    private static void addConnection(
            List<Why.Step> steps, int member, ConnectionDetails connection) {
        steps.add(
                new Why.Step(
                        connection.connectedMillis(),
                        member,
                        "connected from "
                                + connection.client().address()
                                + ", port "
                                + connection.port()));
        String request =
                connection.lastRequest() == null
                        ? ""
                        : "; its last request was " + connection.lastRequest();
        steps.add(
                new Why.Step(
                        Math.max(connection.connectedMillis(), connection.lastHeardMillis()),
                        member,
                        "last heard from the client" + request));
    }

    private static String describeEnd(ConnectionEnd end) {
        return switch (end.kind()) {
            case SESSION_CLOSED -> "the client closed the session and its connection";
            case DISCONNECTED ->
                    end.reason().isEmpty()
                            ? "the client's side closed the connection"
                            : "the connection broke: " + end.reason();
            case SILENT, NOT_READING, SESSION_ENDED, CLOSED_BY_SERVER ->
                    "closed the connection: " + end.reason();
        };
    }

    private String describeAttempt(ConnectionEnd attempt) {
        String tried =
                "a client at "
                        + attempt.connection().client().address()
                        + " tried to resume the session";
        SessionEnd end = facts.end;
        return end != null && attempt.connection().connectedMillis() >= end.timeMillis()
                ? tried
                        + ", "
                        + Units.duration(attempt.connection().connectedMillis() - end.timeMillis())
                        + " too late"
                : tried + "; " + describeEnd(attempt);
    }

    /// Returns what happened to any member between the last contact and the end of the session.
    private List<MemberEvent> eventsBeforeEnd() {
        SessionEnd end = facts.end;
        if (end == null) {
            return List.of();
        }
        long fromMillis = end.timeMillis() - 3L * end.timeoutMillis() / 2;
        long sinceMillis =
                last == null
                        ? fromMillis
                        : Math.min(fromMillis, last.value().connection().lastHeardMillis());
        // Stalls that are short compared to the timeout cannot have contributed.
        return events.stream()
                .filter(event -> event.overlaps(sinceMillis, end.timeMillis()))
                .filter(event ->
                        !event.delaysRequests()
                                || 10 * event.longestMillis() >= end.timeoutMillis())
                .toList();
    }

    Conclusion conclusion() {
        SessionEnd end = facts.end;
        if (end == null && facts.open != null) {
            return new Conclusion(
                    "connected",
                    "The session is open and connected to member " + facts.open.member() + ".");
        }
        if (facts.live != null) {
            return facts.isOwnerKnown
                    ? new Conclusion(
                            "disconnected",
                            "The session is open but has no connection. It expires "
                                    + Units.duration(facts.live.timeoutMillis())
                                    + " after the last contact, unless the client reconnects.")
                    : new Conclusion(
                            "unknown",
                            "The session is open, but its member "
                                    + facts.owner()
                                    + " did not reply.");
        }
        if (end == null
                ? last != null && last.value().kind() == ConnectionEnd.Kind.SESSION_CLOSED
                : !end.expired()) {
            return new Conclusion(
                    "closedByClient", "The session did not expire: a client closed it.");
        }
        return last == null ? withoutConnection() : afterConnection(last.member(), last.value());
    }

    private Conclusion withoutConnection() {
        SessionEnd end = facts.end;
        int owner = facts.owner();
        if (end == null) {
            return new Conclusion(
                    "unknown",
                    "The session does not exist, and no member has a record of its end.");
        }
        boolean hasRestarted =
                events.stream()
                        .anyMatch(event ->
                                event.member() == owner
                                        && event.kind().equals(MemberEvent.STARTED)
                                        && event.startMillis()
                                                > end.timeMillis() - 2L * end.timeoutMillis());
        if (facts.isOwnerKnown && !hasRestarted) {
            return new Conclusion(
                    "unknown",
                    "The leader heard nothing of the client for its timeout. The record of its"
                            + " connection is no longer kept.");
        }
        return new Conclusion(
                "memberLost",
                "The client was connected to member %d, which %s, so the record of its connection is missing. If that member was down at the time, the client did not reach another one within its timeout: check its connect string."
                        .formatted(owner, hasRestarted ? "has restarted" : "did not reply"));
    }

    private Conclusion afterConnection(int member, ConnectionEnd ended) {
        int timeoutMillis = ended.connection().timeoutMillis();
        long silentMillis = ended.endMillis() - ended.connection().lastHeardMillis();
        Optional<MemberEvent> stall =
                eventsBeforeEnd().stream()
                        .filter(event ->
                                event.member() == member
                                        && 3 * event.longestMillis() >= timeoutMillis)
                        .max(Comparator.comparingLong(MemberEvent::longestMillis));
        // A member does not count its own pauses as silence, so a stall cannot explain SILENT.
        if (ended.kind() != ConnectionEnd.Kind.SILENT && stall.isPresent()) {
            return new Conclusion(
                    stall.get().kind().equals(MemberEvent.NO_LEADER) ? "noLeader" : "memberStalled",
                    "Member %d could not keep the session alive (%s), and the client did not move to another member in time."
                            .formatted(member, stall.get().text()));
        }
        if (ended.kind() == ConnectionEnd.Kind.NOT_READING) {
            return new Conclusion(
                    "clientNotReading",
                    "The client stopped reading its replies: it paused or is overloaded, or its"
                            + " network failed.");
        }
        // Clients ping after a third of the timeout.
        if (ended.kind() == ConnectionEnd.Kind.SILENT || 2 * silentMillis >= timeoutMillis) {
            return new Conclusion(
                    "clientSilent",
                    "The client paused, or its network failed: its connection stayed open, but nothing arrived for %s. Look for garbage collection, swapping or CPU throttling on %s."
                            .formatted(
                                    Units.duration(silentMillis),
                                    ended.connection().client().address()));
        }
        return afterDisconnect(member, ended);
    }

    private Conclusion afterDisconnect(int member, ConnectionEnd ended) {
        long endMillis = facts.end == null ? Long.MAX_VALUE : facts.end.timeMillis();
        Optional<OnMember<ConnectionEnd>> rejected =
                facts.ends.stream()
                        .filter(each ->
                                each.value().attempt()
                                        && each.value().kind()
                                                == ConnectionEnd.Kind.CLOSED_BY_SERVER)
                        .filter(each ->
                                each.value().endMillis() >= ended.endMillis()
                                        && each.value().endMillis() < endMillis)
                        .findAny();
        if (rejected.isPresent()) {
            return new Conclusion(
                    "closedByServer",
                    "The client tried to reconnect in time, but member %d rejected it: %s."
                            .formatted(rejected.get().member(), rejected.get().value().reason()));
        }
        return switch (ended.kind()) {
            case DISCONNECTED ->
                    new Conclusion(
                            "clientGone",
                            "The client disconnected without closing its session, and did not come"
                                    + " back within its timeout: its process probably exited or was"
                                    + " killed.");
            case SESSION_ENDED ->
                    new Conclusion(
                            "noLeader",
                            "Member %d still heard from the client, but its reports did not reach the leader."
                                    .formatted(member));
            default ->
                    new Conclusion(
                            "closedByServer",
                            "Member %d closed the connection (%s), and the client did not reconnect within its timeout."
                                    .formatted(member, ended.reason()));
        };
    }
}
