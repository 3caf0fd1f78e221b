/// Sessions and watches: when a session expires, how long a member may serve it without a leader,
/// and which connections wait for changes of which paths.
///
/// No clock, thread or socket; imports `model` only. Start with [SessionExpiry] (used on the peer
/// thread), [SessionLease] (one for each connection) and [Watches] (one for each I/O thread).
/// [RecentEvents] and [MissedEvents] let persistent watches catch up after a reconnect.
@NullMarked
package dev.ensemble.server.session;

import org.jspecify.annotations.NullMarked;
