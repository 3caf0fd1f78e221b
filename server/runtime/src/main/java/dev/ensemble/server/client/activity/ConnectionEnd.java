package dev.ensemble.server.client.activity;

/// How the connection of a session was closed.
///
/// @param attempt whether the client only tried to resume the session, without success
/// @param reason the reason that the server logged, or the network error; otherwise empty
public record ConnectionEnd(
        ConnectionDetails connection, long endMillis, boolean attempt, Kind kind, String reason) {
    /// Who or what closed the connection.
    public enum Kind {
        /// The client has closed its session.
        SESSION_CLOSED,
        /// The client has closed or reset the connection, and left its session open.
        DISCONNECTED,
        /// Nothing has arrived for the session's timeout.
        SILENT,
        /// The client has not read its replies.
        NOT_READING,
        /// The session has expired, or another connection has closed it.
        SESSION_ENDED,
        /// The server has closed the connection for any other reason.
        CLOSED_BY_SERVER
    }

    long heapBytes() {
        String identity = connection.client().identity();
        return 260 + 2L * reason.length() + (identity == null ? 0 : 40 + 2L * identity.length());
    }
}
