package dev.ensemble.server.admin;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.http.HttpServer;

import io.netty.util.NetUtil;

import org.jspecify.annotations.Nullable;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Protects the admin port against DNS rebinding: a web page points its own domain at this member's
/// address, and then reads the port through the visitor's browser. Such a request carries the
/// attacker's domain in its `Host` header.
///
/// Programs on other hosts may use any name, as they always could, because only a browser can be
/// misled this way. HTTPS needs no check, since the browser verifies the name itself.
final class HostCheck {
    /// Suffixes that nobody can register in the public DNS.
    private static final List<String> PRIVATE_SUFFIXES =
            List.of(".localhost", ".svc", ".cluster.local", ".internal");

    private final Supplier<Config> config;

    /// The host names of this machine. The lookup can block, so it runs in the background.
    private final CompletableFuture<List<String>> machineNames =
            CompletableFuture.supplyAsync(
                    HostCheck::lookUpMachineNames, Thread::startVirtualThread);

    HostCheck(Supplier<Config> config) {
        this.config = config;
    }

    /// Returns the response for a browser that used an unknown name, or else null.
    ///
    /// Every browser sends `Accept-Language`, and a page cannot remove that header.
    HttpServer.@Nullable Response browserRejection(HttpServer.Request request) {
        return request.header("accept-language") == null ? null : rejection(request);
    }

    /// Like [#browserRejection], for routes that trust callers on this host. These callers must use
    /// a known name even if they do not look like a browser.
    HttpServer.@Nullable Response commandRejection(HttpServer.Request request) {
        return request.isFromThisHost() ? rejection(request) : browserRejection(request);
    }

    private HttpServer.@Nullable Response rejection(HttpServer.Request request) {
        String header = request.header("host");
        if (header == null || request.isEncrypted() || isKnown(hostName(header))) {
            return null;
        }
        return HttpServer.Response.text(
                403,
                "unknown host name '"
                        + hostName(header)
                        + "': to prevent DNS rebinding, use an IP address or localhost, or add the"
                        + " name to admin.hostNames");
    }

    /// Returns the name in a `Host` header without the port, in lower case.
    private static String hostName(String header) {
        return header.strip().toLowerCase(Locale.ROOT).replaceFirst("\\.?(:[0-9]*)?$", "");
    }

    private boolean isKnown(String name) {
        boolean isAddress = NetUtil.isValidIpV4Address(name) || NetUtil.isValidIpV6Address(name);
        if (isAddress
                || !name.contains(".")
                || PRIVATE_SUFFIXES.stream().anyMatch(name::endsWith)) {
            return true;
        }
        Config current = config.get();
        Set<String> allowed = current.admin().access().hostNames();
        return allowed.stream().anyMatch(pattern -> matches(pattern, name))
                || ownNames(current).anyMatch(name::equalsIgnoreCase);
    }

    private static boolean matches(String pattern, String name) {
        return pattern.startsWith("*") ? name.endsWith(pattern.substring(1)) : pattern.equals(name);
    }

    private Stream<String> ownNames(Config current) {
        return Stream.of(
                        Stream.of(current.admin().endpoint().host()),
                        current.membership().declared().members().values().stream()
                                .map(member -> member.host()),
                        machineNames.getNow(List.of()).stream())
                .flatMap(names -> names);
    }

    private static List<String> lookUpMachineNames() {
        try {
            InetAddress self = InetAddress.getLocalHost();
            return List.of(self.getHostName(), self.getCanonicalHostName());
        } catch (UnknownHostException _) {
            return List.of();
        }
    }
}
