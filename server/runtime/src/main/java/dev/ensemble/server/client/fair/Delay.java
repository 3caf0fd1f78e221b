package dev.ensemble.server.client.fair;

import dev.ensemble.server.client.stats.ClientCounter;

/// Reasons for which the requests of a connection wait.
public enum Delay {
    TURN(ClientCounter.CLIENT_DELAY_TURN_MS),
    WRITE_WINDOW(ClientCounter.CLIENT_DELAY_WRITE_WINDOW_MS),
    REQUEST_LIMIT(ClientCounter.CLIENT_DELAY_REQUEST_LIMIT_MS),
    BYTE_LIMIT(ClientCounter.CLIENT_DELAY_BYTE_LIMIT_MS),
    WATCH_LIMIT(ClientCounter.CLIENT_DELAY_WATCH_LIMIT_MS),
    CONNECTION_LIMIT(ClientCounter.CLIENT_DELAY_CONNECTION_LIMIT_MS);

    private final ClientCounter counter;

    Delay(ClientCounter counter) {
        this.counter = counter;
    }

    /// Returns the metric for the time that connections have waited for this reason.
    public ClientCounter counter() {
        return counter;
    }
}
