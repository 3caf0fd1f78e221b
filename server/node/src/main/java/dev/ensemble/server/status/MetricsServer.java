package dev.ensemble.server.status;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.http.HttpServer;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/// The port that Prometheus scrapes.
public final class MetricsServer {
    private MetricsServer() {}

    public static HttpServer start(Config.Metrics wanted, int idleTimeoutMillis, Metrics metrics)
            throws IOException {
        return new HttpServer(
                "metrics-http",
                wanted.endpoint().toSocketAddress(),
                idleTimeoutMillis,
                request -> CompletableFuture.completedStage(page(request, metrics)));
    }

    private static HttpServer.Response page(HttpServer.Request request, Metrics metrics) {
        if (!request.path().equals("/metrics")) {
            return HttpServer.Response.text(
                    404, "this path does not exist: metrics are at /metrics");
        }
        return request.isGet()
                ? new HttpServer.Response(
                        200, "text/plain; version=0.0.4; charset=utf-8", metrics.prometheusPage())
                : HttpServer.Response.text(405, "the method must be GET");
    }
}
