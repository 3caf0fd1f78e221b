package dev.ensemble.server.client.budget;

/// The two kinds of memory, each with its own share for clients.
public enum Pool {
    HEAP,
    DIRECT
}
