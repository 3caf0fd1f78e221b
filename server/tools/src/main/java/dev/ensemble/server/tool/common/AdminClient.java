package dev.ensemble.server.tool.common;

import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.tls.TlsDialer;
import dev.ensemble.server.tls.TlsFailure;
import dev.ensemble.server.tls.TlsSettings;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

import javax.net.ssl.SSLSocket;

/// Sends requests with JSON replies to an admin port. [AdminOptions] creates it.
public final class AdminClient {
    /// One way to reach an admin port.
    private interface Route {
        AdminResponse send(String method, String target, String body)
                throws InvalidConfig, TlsFailure, IOException;
    }

    private static final int DEFAULT_PORT = 8080;

    private final List<Route> routes;
    private String lastRoot = "";

    private AdminClient(List<Route> routes) {
        this.routes = routes;
    }

    /// Returns a client for the first of these members that is running.
    public static AdminClient ofLocalMembers(List<Path> configFiles) {
        var routes = new ArrayList<Route>();
        for (Path file : configFiles) {
            routes.add((method, target, body) ->
                    AdminResponse.fromLocalMember(
                            file, method, target, body, AdminResponse.READ_TIMEOUT));
        }
        return new AdminClient(routes);
    }

    /// @param tls null for HTTP
    /// @param authorization supplies the value of that header
    static AdminClient ofUrl(URI root, @Nullable TlsDialer tls, Supplier<String> authorization) {
        int port = root.getPort() < 0 ? DEFAULT_PORT : root.getPort();
        Route route =
                (method, target, body) ->
                        AdminResponse.send(
                                connect(root.getHost(), port, tls),
                                method,
                                target,
                                authorization.get(),
                                body);
        return new AdminClient(List.of(route));
    }

    /// @param caFile null to trust Java's default CAs
    static TlsDialer dialer(@Nullable Path caFile) throws TlsFailure {
        return TlsDialer.load(
                new TlsDialer.Settings(
                        null,
                        caFile == null
                                ? null
                                : new TlsSettings.Store("--ca-file ", caFile, "PEM", null, null),
                        new TlsSettings.Algorithms(List.of("TLSv1.3", "TLSv1.2"), List.of()),
                        true,
                        TlsSettings.Revocation.NONE));
    }

    private static Socket connect(String host, int port, @Nullable TlsDialer tls)
            throws IOException {
        Socket plain = null;
        try {
            plain = AdminResponse.connect(host, port);
            return tls == null ? plain : tls.dial(plain, host);
        } catch (IOException e) {
            if (plain != null) {
                plain.close();
            }
            throw new IOException(
                    "cannot connect to " + host + ":" + port + ": " + FileProblem.describe(e), e);
        }
    }

    /// Returns a path with a query string.
    ///
    /// @param parameters alternating names and values; a parameter whose value is null is omitted
    public static String target(String path, @Nullable Object... parameters) {
        var pairs = new ArrayList<String>();
        for (int i = 0; i < parameters.length; i += 2) {
            Object value = parameters[i + 1];
            if (value != null) {
                pairs.add(
                        parameters[i]
                                + "="
                                + URLEncoder.encode(value.toString(), StandardCharsets.UTF_8));
            }
        }
        return pairs.isEmpty() ? path : path + "?" + String.join("&", pairs);
    }

    /// Returns the body of the reply.
    ///
    /// @throws IllegalArgumentException if the member rejects the request as invalid
    /// @throws IOException for any other failure, with the member's reason
    public String get(String target) throws InvalidConfig, TlsFailure, IOException {
        return send("GET", target, "");
    }

    /// Like [#get], with a JSON body.
    public String post(String target, String body) throws InvalidConfig, TlsFailure, IOException {
        return send("POST", target, body);
    }

    private String send(String method, String target, String body)
            throws InvalidConfig, TlsFailure, IOException {
        try (AdminResponse response = open(method, target, body)) {
            lastRoot = root(response.socket());
            if (response.status() / 100 == 2) {
                return response.text(Integer.MAX_VALUE);
            }
            String text = response.text();
            if (response.status() == 400) {
                throw new IllegalArgumentException(AdminResponse.reason(text));
            }
            throw new IOException(
                    response.status() == 404 && !text.startsWith("{")
                            ? "the member does not support this command: it is a mirror, or runs an"
                                    + " older release"
                            : AdminResponse.reason(text));
        }
    }

    /// Returns the URL of the admin port that sent the latest reply, without a path.
    public String lastRoot() {
        return lastRoot;
    }

    private static String root(Socket socket) {
        String host = ((InetSocketAddress) socket.getRemoteSocketAddress()).getHostString();
        return (socket instanceof SSLSocket ? "https://" : "http://")
                + new Endpoint(host, socket.getPort());
    }

    private AdminResponse open(String method, String target, String body)
            throws InvalidConfig, TlsFailure, IOException {
        for (Route route : routes.subList(0, routes.size() - 1)) {
            try {
                return route.send(method, target, body);
            } catch (IOException e) {
                // A request that changes something is retried only if it was certainly not sent.
                if (!method.equals("GET") && !(e.getCause() instanceof ConnectException)) {
                    throw e;
                }
            }
        }
        return routes.getLast().send(method, target, body);
    }
}
