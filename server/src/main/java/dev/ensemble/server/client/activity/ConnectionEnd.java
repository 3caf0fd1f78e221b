package dev.ensemble.server.client.activity;

/// How the connection of a session has ended.
///
/// @param attempt whether the client only asked to resume the session, and did not get it
/// @param reason what the server has logged, or the network's error; otherwise empty
public record ConnectionEnd(
        ConnectionDetails connection, long endMillis, boolean attempt, Kind kind, String reason) {
    /// Who or what has ended a connection.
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
