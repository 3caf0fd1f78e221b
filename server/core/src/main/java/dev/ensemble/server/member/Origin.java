package dev.ensemble.server.member;

/// Sender of a request, as stored in the header of its transaction. After a leader change the
/// sender uses it to recognize its own requests in the log.
///
/// @param myid member that the client is connected to; 0 for transactions of the leader itself
/// @param incarnation incarnation of that member's disk
/// @param sequence number that the member assigned to the request
record Origin(int myid, long incarnation, long sequence) {
    static final Origin SELF = new Origin(0, 0, 0);
}
