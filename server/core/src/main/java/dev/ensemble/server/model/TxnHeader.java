package dev.ensemble.server.model;

/// Metadata of a transaction.
///
/// @param session session that made the request; 0 for a createSession or a new configuration
/// @param origin myid of the member that received the request from its client; 0 if the leader made
///   the transaction itself
/// @param incarnation of the origin's disk
/// @param sequence number of the request at its origin, never reused: `starts << 40 | count`. After
///   a change of leader the origin uses it to find its pending requests in the log
/// @param timeMillis wall clock of the leader
/// @param client who wrote, as a [ClientStamp]; empty in most transactions
public record TxnHeader(
        long session, int origin, long incarnation, long sequence, long timeMillis, String client) {
    /// Creates a header without a client stamp.
    public TxnHeader(long session, int origin, long incarnation, long sequence, long timeMillis) {
        this(session, origin, incarnation, sequence, timeMillis, "");
    }
}
