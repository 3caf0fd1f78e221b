package dev.ensemble.server.client.stats;

/// Counters of client connections, with ZooKeeper's names.
public enum ClientCounter {
    CONNECTION_REQUEST_COUNT("Client handshakes"),
    CONNECTION_REVALIDATE_COUNT("Handshakes that resumed a session"),
    CONNECTION_REJECTED("Connections rejected by a connection limit"),
    CONNECTION_DROP_COUNT("Connections closed"),
    CONNECTIONS_REBALANCED("Idle connections closed by a rebalancing"),
    CONNECTIONS_SHED("Connections closed by the admin command shed"),
    SESSIONLESS_CONNECTIONS_EXPIRED(
            "Connections closed because they did not open a session in time"),
    CNXN_CLOSED_WITHOUT_ZK_SERVER_RUNNING(
            "Handshakes rejected because this member was not serving"),
    AUTH_FAILED_COUNT("Failed authentications"),
    UNSUCCESSFUL_HANDSHAKE("TLS handshakes that failed"),
    TLS_HANDSHAKE_EXCEEDED("Connections closed because of too many concurrent TLS handshakes"),
    BYTES_RECEIVED_COUNT("Bytes of requests"),
    RESPONSE_BYTES("Bytes of replies"),
    WATCH_BYTES("Bytes of events"),
    WATCH_RESUME_EVENTS("Events sent to persistent watches to catch up after a reconnect"),
    WATCH_RESUME_GAPS("Reconnects after which persistent watches may have missed events"),
    CLIENT_DELAY_TURN_MS("Time that connections waited for their next turn on an I/O thread"),
    CLIENT_DELAY_WRITE_WINDOW_MS("Time that connections waited with too many pending writes"),
    CLIENT_DELAY_REQUEST_LIMIT_MS("Time that connections waited for a limit of requests"),
    CLIENT_DELAY_BYTE_LIMIT_MS("Time that connections waited for a limit of bytes"),
    CLIENT_DELAY_WATCH_LIMIT_MS("Time that connections waited for a limit of watches"),
    CLIENT_DELAY_CONNECTION_LIMIT_MS("Time that connections waited for a limit of connections"),
    CLIENT_MEMORY_PAUSES("Times that a connection had to wait for memory"),
    CLIENT_MEMORY_DISCONNECTS("Connections closed because the memory for clients was full"),
    CLIENT_MEMORY_REJECTIONS(
            "Requests, watches and reports rejected because they did not fit into memory");

    private final String help;

    ClientCounter(String help) {
        this.help = help;
    }

    public String help() {
        return help;
    }
}
