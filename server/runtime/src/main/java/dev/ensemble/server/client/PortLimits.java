package dev.ensemble.server.client;

/// Limits of the client port.
///
/// @param backlog accept backlog of the listening socket; -1 for the system default
/// @param maxPerAddress connections from one address; 0 for no limit
/// @param maxConnections connections in total; 0 for no limit
/// @param maxFrameBytes a longer frame closes the connection
/// @param handshakeTimeoutMillis time within which a connection must get a session
/// @param maxOutstanding number of pending requests on one I/O thread at which connections that
///   have a pending request are no longer read
public record PortLimits(
        int backlog,
        int maxPerAddress,
        int maxConnections,
        int maxFrameBytes,
        int handshakeTimeoutMillis,
        int maxOutstanding) {}
