package dev.ensemble.server.shell.client;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A connect string as ZooKeeper's clients use it: `host[:port],host[:port].../chroot`.
///
/// @param addresses at least one; names are not resolved yet
/// @param chroot prefix of all paths; empty: none
public record ConnectString(List<InetSocketAddress> addresses, String chroot) {
    private static final int DEFAULT_PORT = 2181;

    /// @throws IllegalArgumentException with a message that names the problem
    public static ConnectString parse(String text) {
        int slash = text.indexOf('/');
        String chroot = slash < 0 ? "" : text.substring(slash);
        if (chroot.endsWith("/")) {
            chroot = chroot.substring(0, chroot.length() - 1);
        }
        if (chroot.contains("//")) {
            throw new IllegalArgumentException("the path in " + text + " has an empty part");
        }
        var addresses = new ArrayList<InetSocketAddress>();
        for (String part : (slash < 0 ? text : text.substring(0, slash)).split(",", -1)) {
            addresses.add(address(part.strip(), text));
        }
        return new ConnectString(List.copyOf(addresses), chroot);
    }

    /// An IPv6 address with a port but without brackets, which ZooKeeper's clients accept.
    private static final Pattern IPV6_AND_PORT =
            Pattern.compile(
                    "([0-9a-fA-F:]*::[0-9a-fA-F]+(?::[0-9a-fA-F]+)*|(?:[0-9a-fA-F]+:){7}[0-9a-fA-F]+):([0-9]{4,5})");

    private static InetSocketAddress address(String part, String text) {
        Matcher plain = IPV6_AND_PORT.matcher(part);
        if (plain.matches()) {
            return InetSocketAddress.createUnresolved(plain.group(1), port(plain.group(2), text));
        }
        int colon = part.lastIndexOf(':');
        // Several colons without brackets: an IPv6 address without a port.
        boolean hasPort = part.contains("]:") || (colon >= 0 && part.indexOf(':') == colon);
        String host = hasPort ? part.substring(0, colon) : part;
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
        }
        if (host.isEmpty()) {
            throw new IllegalArgumentException(
                    text + " must be host:port, with commas between several servers");
        }
        return InetSocketAddress.createUnresolved(
                host, hasPort ? port(part.substring(colon + 1), text) : DEFAULT_PORT);
    }

    private static int port(String port, String text) {
        try {
            int number = Integer.parseInt(port);
            if (number >= 1 && number <= 65535) {
                return number;
            }
        } catch (NumberFormatException _) {
            // Reported below.
        }
        throw new IllegalArgumentException(
                "the port in " + text + " must be an integer from 1 to 65535");
    }
}
