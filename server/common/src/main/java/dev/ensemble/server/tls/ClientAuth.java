package dev.ensemble.server.tls;

/// Whether the server requires a certificate from clients.
public enum ClientAuth {
    NEED,
    WANT,
    NONE
}
