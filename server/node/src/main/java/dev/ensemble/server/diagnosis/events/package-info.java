/// The recent stalls of a member and its changes of leader, which explain slow requests and expired
/// sessions. Start with [MemberEvents].
@NullMarked
package dev.ensemble.server.diagnosis.events;

import org.jspecify.annotations.NullMarked;
