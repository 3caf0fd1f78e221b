package dev.ensemble.server.diagnosis.sessions;

import dev.ensemble.server.client.activity.ConnectionDetails;
import dev.ensemble.server.client.activity.ConnectionEnd;
import dev.ensemble.server.diagnosis.api.MemberEvent;

import java.util.List;

/// What one member knows about some sessions, as it is sent to other members.
///
/// @param open the connections that they have to this member
/// @param ends those that they had
/// @param events those of this member, if they were asked for
public record SessionRecords(
        long startedMillis,
        List<ConnectionDetails> open,
        List<ConnectionEnd> ends,
        List<SessionEnd> sessionEnds,
        List<MemberEvent> events) {}
