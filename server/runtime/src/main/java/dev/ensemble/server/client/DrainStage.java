package dev.ensemble.server.client;

/// Progress of a drain. Each stage allows more moments at which a connection may be closed; see
/// [RequestPauses].
enum DrainStage {
    /// No drain is running.
    SERVING,
    /// A connection is closed during a long pause between its client's requests.
    LONG_PAUSES,
    /// A connection is also closed right after a reply, if it has no other pending request.
    ANY_PAUSE,
    /// Nothing more is read. A connection is closed once every request that was read is answered.
    NO_REQUESTS
}
