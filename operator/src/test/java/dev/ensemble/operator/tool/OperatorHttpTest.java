package dev.ensemble.operator.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Set;

final class OperatorHttpTest {
    /// The informers of a namespace that was deleted never work again.
    @Test
    void brokenInformerFailsReadinessButNotLiveness() throws IOException, InterruptedException {
        var metrics = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        try (var server = OperatorHttp.start(0, () -> Set.of("ensemble-znode"), metrics);
                var http = HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY).build()) {
            assertEquals("200 ok\n", get(http, server, "/livez"));
            assertEquals("503 not watching: [ensemble-znode]\n", get(http, server, "/healthz"));
        }
    }

    private static String get(HttpClient http, OperatorHttp server, String path)
            throws IOException, InterruptedException {
        HttpResponse<String> response =
                http.send(
                        HttpRequest.newBuilder(
                                        URI.create("http://127.0.0.1:" + server.port() + path))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
        return response.statusCode() + " " + response.body();
    }
}
