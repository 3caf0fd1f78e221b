package dev.ensemble.operator.tool;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;

/// HTTP server of the operator with `/metrics`, `/livez` and `/healthz`.
record OperatorHttp(HttpServer server, ExecutorService threads) implements AutoCloseable {
    /// @param brokenWatches returns the controllers with an informer that does not work
    static OperatorHttp start(
            int port, Supplier<Set<String>> brokenWatches, PrometheusMeterRegistry metrics)
            throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(port), 0);
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        server.setExecutor(threads);
        server.createContext(
                "/metrics",
                exchange ->
                        answer(
                                exchange,
                                HttpURLConnection.HTTP_OK,
                                "text/plain; version=0.0.4; charset=utf-8",
                                metrics.scrape()));
        // Liveness does not depend on the informers. A restart cannot repair one whose namespace
        // was
        // deleted, and would interrupt the work in all other namespaces.
        server.createContext(
                "/livez",
                exchange ->
                        answer(
                                exchange,
                                HttpURLConnection.HTTP_OK,
                                "text/plain; charset=utf-8",
                                "ok\n"));
        server.createContext("/healthz", exchange -> health(exchange, brokenWatches.get()));
        server.start();
        return new OperatorHttp(server, threads);
    }

    int port() {
        return server.getAddress().getPort();
    }

    private static void health(HttpExchange exchange, Set<String> broken) throws IOException {
        boolean healthy = broken.isEmpty();
        answer(
                exchange,
                healthy ? HttpURLConnection.HTTP_OK : HttpURLConnection.HTTP_UNAVAILABLE,
                "text/plain; charset=utf-8",
                healthy ? "ok\n" : "not watching: " + broken + "\n");
    }

    private static void answer(HttpExchange exchange, int code, String type, String body)
            throws IOException {
        byte[] bytes = body.getBytes(UTF_8);
        exchange.getResponseHeaders().set("Content-Type", type);
        exchange.sendResponseHeaders(code, bytes.length);
        try (var out = exchange.getResponseBody()) {
            out.write(bytes);
        }
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
