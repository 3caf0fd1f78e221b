package dev.ensemble.operator.controller.ensemble;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.fabric8.kubernetes.client.server.mock.KubernetesMixedDispatcher;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.mockwebserver.Context;
import io.fabric8.mockwebserver.MockWebServer;
import io.fabric8.mockwebserver.ServerRequest;
import io.fabric8.mockwebserver.ServerResponse;
import io.fabric8.mockwebserver.dsl.HttpMethod;
import io.fabric8.mockwebserver.http.Buffer;
import io.fabric8.mockwebserver.http.Headers;
import io.fabric8.mockwebserver.http.MockResponse;
import io.fabric8.mockwebserver.http.RecordedRequest;

import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;

/// Adds server-side apply, with dry runs, to Fabric8's mock API server. It knows one field manager:
/// an apply removes the fields of the previous one that it no longer has, and keeps the fields that
/// others added. Like the real server, it drops `hostNetwork: false` and empty values of variables.
public final class ApplyingDispatcher extends KubernetesMixedDispatcher {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String STATUS = "/status";

    /// The previous apply, by path.
    private final Map<String, JsonNode> applied = new HashMap<>();

    private ApplyingDispatcher(Map<ServerRequest, Queue<ServerResponse>> expectations) {
        super(expectations);
    }

    /// Starts a mock server that stores objects and also responds according to expectations.
    public static KubernetesMockServer startServer() {
        Map<ServerRequest, Queue<ServerResponse>> expectations = new ConcurrentHashMap<>();
        var server =
                new KubernetesMockServer(
                        new Context(),
                        new MockWebServer(),
                        expectations,
                        new ApplyingDispatcher(expectations),
                        false);
        server.init(InetAddress.getLoopbackAddress(), 0);
        return server;
    }

    @Override
    public synchronized MockResponse dispatch(RecordedRequest request) {
        if (!String.valueOf(request.getHeader("Content-Type"))
                .startsWith("application/apply-patch")) {
            return super.dispatch(request);
        }
        String path = request.getPath().split("\\?", -1)[0];
        ObjectNode sent = parse(request.getUtf8Body());
        MockResponse found = send(HttpMethod.GET, path.replaceFirst(STATUS + "$", ""), "");
        ObjectNode stored =
                found.code() == HttpURLConnection.HTTP_OK
                        ? parse(found.getBody().readUtf8())
                        : null;
        if (path.endsWith(STATUS)) {
            return stored == null
                    ? found
                    : send(
                            HttpMethod.PUT,
                            path,
                            stored.set("status", sent.get("status")).toString());
        }
        JsonNode version = sent.withObject("/metadata").remove("resourceVersion");
        if (version != null
                && (stored == null || !version.equals(stored.at("/metadata/resourceVersion")))) {
            return new MockResponse().setResponseCode(HttpURLConnection.HTTP_CONFLICT);
        }
        dropEmptyValues(sent);
        JsonNode next =
                stored == null
                        ? sent
                        : merge(
                                stored.deepCopy(),
                                applied.getOrDefault(path, JSON.missingNode()),
                                sent);
        if (request.getPath().contains("dryRun=All")) {
            return new MockResponse()
                    .setResponseCode(HttpURLConnection.HTTP_OK)
                    .setBody(next.toString());
        }
        applied.put(path, sent);
        return stored == null
                ? send(HttpMethod.POST, path.substring(0, path.lastIndexOf('/')), next.toString())
                : send(HttpMethod.PUT, path, next.toString());
    }

    private static void dropEmptyValues(JsonNode node) {
        if (node instanceof ObjectNode object) {
            if (!object.path("hostNetwork").asBoolean(true)) {
                object.remove("hostNetwork");
            }
            if (object.path("value").asText("set").isEmpty()) {
                object.remove("value");
            }
        }
        node.forEach(ApplyingDispatcher::dropEmptyValues);
    }

    /// Lists of the same length are merged by position, all others are replaced.
    private static JsonNode merge(JsonNode stored, JsonNode previous, JsonNode sent) {
        if (stored instanceof ObjectNode object && sent.isObject()) {
            previous.properties().stream()
                    .filter(each -> !sent.has(each.getKey()))
                    .forEach(each -> object.remove(each.getKey()));
            for (Map.Entry<String, JsonNode> each : sent.properties()) {
                String key = each.getKey();
                object.set(key, merge(object.path(key), previous.path(key), each.getValue()));
            }
            return object;
        }
        if (stored instanceof ArrayNode list && sent.isArray() && list.size() == sent.size()) {
            for (int i = 0; i < list.size(); i++) {
                list.set(i, merge(list.get(i), previous.path(i), sent.get(i)));
            }
            return list;
        }
        return sent;
    }

    private MockResponse send(HttpMethod method, String path, String body) {
        return super.dispatch(
                new RecordedRequest(
                        "HTTP/1.1",
                        method,
                        path,
                        Headers.builder().add("Content-Type", "application/json").build(),
                        new Buffer(body.getBytes(StandardCharsets.UTF_8))));
    }

    private static ObjectNode parse(String json) {
        try {
            return JSON.readValue(json, ObjectNode.class);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException(e);
        }
    }
}
