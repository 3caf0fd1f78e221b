package dev.ensemble.server.config;

import dev.ensemble.server.model.MemberLine;

import java.net.InetSocketAddress;

/// A host and a port to listen on.
public record Endpoint(String host, int port) {
    /// @param text `host:port` with an IPv6 address in brackets, already checked by [MemberLine]
    public static Endpoint parse(String text) {
        int colon = text.lastIndexOf(':');
        String host = text.substring(0, colon);
        return new Endpoint(
                host.startsWith("[") ? host.substring(1, host.length() - 1) : host,
                Integer.parseInt(text.substring(colon + 1)));
    }

    /// Returns the address to bind. Each call resolves the host name.
    public InetSocketAddress toSocketAddress() {
        return new InetSocketAddress(host, port);
    }

    /// Returns `host:port`, with an IPv6 address in brackets.
    @Override
    public String toString() {
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }
}
