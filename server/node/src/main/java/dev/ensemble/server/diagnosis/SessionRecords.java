package dev.ensemble.server.diagnosis;

import dev.ensemble.server.client.activity.ConnectionDetails;
import dev.ensemble.server.client.activity.ConnectionEnd;
import dev.ensemble.server.diagnosis.api.MemberEvent;

import java.util.List;

/// What one member knows about some sessions, as it is sent to other members.
///
/// @param open their open connections to this member
/// @param ends their closed connections
/// @param events this member's events, if requested
public record SessionRecords(
        long startedMillis,
        List<ConnectionDetails> open,
        List<ConnectionEnd> ends,
        List<SessionEnd> sessionEnds,
        List<MemberEvent> events) {}
