package dev.ensemble.server.mirror;

import dev.ensemble.server.config.Endpoint;

/// A server of the ZooKeeper ensemble that a mirror follows.
///
/// @param quorumPort first port of its `server.N` line. Only a leader listens there
/// @param clientPort where it reports whether it leads

public record MirrorSource(String host, int quorumPort, int clientPort) {
    private static final int DEFAULT_CLIENT_PORT = 2181;

    /// Parses `HOST:QUORUMPORT` or `HOST:QUORUMPORT:CLIENTPORT`, with an IPv6 address in brackets.
    ///
    /// @throws IllegalArgumentException if the text is malformed
    public static MirrorSource parse(String text) {
        int end = text.startsWith("[") ? text.indexOf(']') + 1 : text.indexOf(':');
        String[] ports = end < 1 ? new String[0] : text.substring(end).split(":", -1);
        if (ports.length != 2 && ports.length != 3) {
            throw invalid(text);
        }
        String host = text.startsWith("[") ? text.substring(1, end - 1) : text.substring(0, end);
        return new MirrorSource(
                host,
                port(text, ports[1]),
                ports.length == 3 ? port(text, ports[2]) : DEFAULT_CLIENT_PORT);
    }

    /// @param text the whole argument, for the error message
    private static int port(String text, String port) {
        if (!port.matches("[0-9]{1,5}")
                || Integer.parseInt(port) < 1
                || Integer.parseInt(port) > 0xffff) {
            throw invalid(text);
        }
        return Integer.parseInt(port);
    }

    private static IllegalArgumentException invalid(String text) {
        return new IllegalArgumentException(
                "'"
                        + text
                        + "' is not a ZooKeeper server address: it must be"
                        + " HOST:QUORUMPORT or HOST:QUORUMPORT:CLIENTPORT, such as"
                        + " zk-1:2888:2181");
    }

    /// Returns the quorum address, by which users know the server.
    @Override
    public String toString() {
        return new Endpoint(host, quorumPort).toString();
    }
}
