package dev.ensemble.operator.controller.ensemble;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.fabric8.mockwebserver.MockWebServer;
import io.fabric8.mockwebserver.http.Dispatcher;
import io.fabric8.mockwebserver.http.MockResponse;
import io.fabric8.mockwebserver.http.RecordedRequest;
import io.fabric8.mockwebserver.http.Response;
import io.fabric8.mockwebserver.http.WebSocket;
import io.fabric8.mockwebserver.http.WebSocketListener;
import io.fabric8.zjsonpatch.JsonPatch;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.InetAddress;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// In-memory API server for an operator in a separate process. Supports lists, watches, patches and
/// server-side apply for all kinds of objects, but neither validation nor defaults.
///
/// Server-side apply replaces each field below the top level as a whole, which is correct as long
/// as the operator is its only writer.
final class InMemoryApiServer implements AutoCloseable {
    private static final Pattern PATH =
            Pattern.compile(
                    "(/api/v1|/apis/[^/]+/[^/]+)(?:/namespaces/([^/]+))?/([^/]+)(?:/([^/]+))?(?:/([^/]+))?");
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int OK = 200;
    private static final int CREATED = 201;
    private static final int NOT_FOUND = 404;
    private static final int TOO_MANY_REQUESTS = 429;

    private final MockWebServer server = new MockWebServer();
    private final NavigableMap<String, ObjectNode> objects = new TreeMap<>();
    private final List<Watch> watches = new ArrayList<>();
    private final Map<String, Integer> requests = new TreeMap<>();
    private final BiConsumer<InMemoryApiServer, ObjectNode> controller;
    private long version;
    private boolean busy;
    private int rejections;

    /// Objects that a request is about.
    ///
    /// @param collection API group, version and plural name of the kind
    /// @param namespace null for all namespaces
    private record Target(
            String collection,
            @Nullable String namespace,
            @Nullable String name,
            @Nullable String subresource,
            Map<String, String> query) {
        private String key() {
            return collection + " " + namespace + "/" + name;
        }

        private String prefix() {
            return collection + " " + (namespace == null ? "" : namespace + "/");
        }

        private boolean selects(String key, ObjectNode object) {
            if (!key.startsWith(prefix())) {
                return false;
            }
            JsonNode labels = object.path("metadata").path("labels");
            for (String each : query.getOrDefault("labelSelector", "").split(",", -1)) {
                String[] pair = each.split("=", 2);
                if (pair.length == 2 && !labels.path(pair[0]).asText().equals(pair[1])) {
                    return false;
                }
            }
            return true;
        }
    }

    private record Watch(Target target, WebSocket socket) {
        private void send(String type, ObjectNode object) {
            socket.send(JSON.createObjectNode().put("type", type).set("object", object).toString());
        }
    }

    /// @param controller called after each write with the object, and may write others
    InMemoryApiServer(BiConsumer<InMemoryApiServer, ObjectNode> controller) {
        this.controller = controller;
        server.setDispatcher(
                new Dispatcher() {
                    @Override
                    public MockResponse dispatch(RecordedRequest request) {
                        return answer(request);
                    }
                });
        server.start(InetAddress.getLoopbackAddress(), 0);
    }

    /// Returns a kubeconfig for this server.
    String kubeconfig() {
        return """
        apiVersion: v1
        kind: Config
        clusters: [{name: a, cluster: {server: "http://127.0.0.1:%d"}}]
        contexts: [{name: a, context: {cluster: a, user: a}}]
        users: [{name: a, user: {token: none}}]
        current-context: a
        """
                .formatted(server.getPort());
    }

    /// Rejects all requests with 429 until it is called with false.
    synchronized void busy(boolean is) {
        busy = is;
    }

    /// Returns the number of requests that were rejected with 429.
    synchronized int rejections() {
        return rejections;
    }

    /// Returns the number of requests since the last call, by method and kind. A watch counts when
    /// it begins.
    synchronized Map<String, Integer> takeRequests() {
        Map<String, Integer> taken = new TreeMap<>(requests);
        requests.clear();
        return taken;
    }

    /// Returns an object; null if there is none.
    ///
    /// @param collection such as `/api/v1/pods`
    synchronized @Nullable ObjectNode find(String collection, String namespace, String name) {
        return objects.get(collection + " " + namespace + "/" + name);
    }

    /// Creates or replaces an object.
    synchronized void write(String collection, ObjectNode object) {
        JsonNode metadata = object.path("metadata");
        store(
                collection
                        + " "
                        + metadata.path("namespace").asText()
                        + "/"
                        + metadata.path("name").asText(),
                object);
    }

    private synchronized MockResponse answer(RecordedRequest request) {
        String[] parts = request.getPath().split("\\?", 2);
        Matcher path = PATH.matcher(parts[0]);
        if (!path.matches()) {
            return respond(NOT_FOUND, JSON.createObjectNode().put("kind", "Status"));
        }
        Map<String, String> query = new TreeMap<>();
        for (String each : parts.length == 2 ? parts[1].split("&", -1) : new String[0]) {
            String[] pair = each.split("=", 2);
            query.put(
                    pair[0],
                    pair.length == 2 ? URLDecoder.decode(pair[1], StandardCharsets.UTF_8) : "");
        }
        var target =
                new Target(
                        path.group(1) + "/" + path.group(3),
                        path.group(2),
                        path.group(4),
                        path.group(5),
                        query);
        requests.merge(request.getMethod() + " " + path.group(3), 1, Integer::sum);
        if (busy) {
            rejections++;
            return respond(
                    TOO_MANY_REQUESTS,
                    JSON.createObjectNode().put("kind", "Status").put("code", TOO_MANY_REQUESTS));
        }
        try {
            return switch (request.getMethod()) {
                case "GET" -> target.name() == null ? list(target) : get(target);
                case "DELETE" -> delete(target);
                default -> write(target, request);
            };
        } catch (JsonProcessingException e) {
            throw new IllegalStateException(e);
        }
    }

    private static MockResponse respond(int code, JsonNode body) {
        return new MockResponse()
                .setResponseCode(code)
                .setHeader("Content-Type", "application/json")
                .setBody(body.toString());
    }

    private MockResponse get(Target target) {
        ObjectNode found = objects.get(target.key());
        return found == null
                ? respond(NOT_FOUND, JSON.createObjectNode().put("kind", "Status"))
                : respond(OK, found);
    }

    private Map<String, ObjectNode> objectsBelow(Target target) {
        return objects.subMap(target.prefix(), target.prefix() + Character.MAX_VALUE);
    }

    private MockResponse list(Target target) {
        if ("true".equals(target.query().get("watch"))) {
            return new MockResponse().withWebSocketUpgrade(watch(target));
        }
        ObjectNode list = JSON.createObjectNode().put("kind", "List").put("apiVersion", "v1");
        list.putObject("metadata").put("resourceVersion", Long.toString(version));
        var items = list.putArray("items");
        objectsBelow(target)
                .forEach((key, object) -> {
                    if (target.selects(key, object)) {
                        items.add(object);
                    }
                });
        return respond(OK, list);
    }

    /// Sends the changes since the list that the watch continues, then all later ones.
    private WebSocketListener watch(Target target) {
        return new WebSocketListener() {
            @Override
            public void onOpen(WebSocket socket, Response response) {
                synchronized (InMemoryApiServer.this) {
                    var watch = new Watch(target, socket);
                    long since =
                            Long.parseLong(target.query().getOrDefault("resourceVersion", "0"));
                    objectsBelow(target)
                            .forEach((key, object) -> {
                                if (target.selects(key, object)
                                        && object.path("metadata").path("resourceVersion").asLong()
                                                > since) {
                                    watch.send("MODIFIED", object);
                                }
                            });
                    watches.add(watch);
                }
            }

            @Override
            public void onClosed(WebSocket socket, int code, String reason) {
                synchronized (InMemoryApiServer.this) {
                    watches.removeIf(each -> each.socket().equals(socket));
                }
            }
        };
    }

    private MockResponse delete(Target target) {
        ObjectNode removed = objects.remove(target.key());
        if (removed != null) {
            version++;
            notify(target.key(), "DELETED", removed);
        }
        return respond(
                removed == null ? NOT_FOUND : OK, JSON.createObjectNode().put("kind", "Status"));
    }

    private MockResponse write(Target target, RecordedRequest request)
            throws JsonProcessingException {
        JsonNode body = JSON.readTree(request.getUtf8Body());
        if (target.collection().endsWith("/events")) {
            return respond(CREATED, body);
        }
        String key =
                target.name() != null
                        ? target.key()
                        : target.key().replaceAll("[^/]*$", "")
                                + body.path("metadata").path("name").asText();
        ObjectNode before = objects.get(key);
        ObjectNode after = before == null ? JSON.createObjectNode() : before.deepCopy();
        String type = String.valueOf(request.getHeader("Content-Type"));
        if (type.startsWith("application/json-patch")) {
            after = (ObjectNode) JsonPatch.apply(body, after);
        } else if (type.startsWith("application/apply-patch")
                || request.getMethod().equals("PUT")) {
            apply(after, body, "status".equals(target.subresource()));
        } else {
            merge(after, body);
        }
        if (!target.query().containsKey("dryRun")) {
            store(key, after);
        }
        return respond(before == null ? CREATED : OK, after);
    }

    private static void apply(ObjectNode object, JsonNode wanted, boolean status) {
        for (Map.Entry<String, JsonNode> each : wanted.properties()) {
            if (each.getKey().equals("metadata")) {
                merge(object.withObject("/metadata"), each.getValue());
            } else if (each.getKey().equals("status") == status) {
                object.set(each.getKey(), each.getValue());
            }
        }
    }

    /// Merges a patch by the rules of RFC 7396.
    private static void merge(ObjectNode object, JsonNode patch) {
        for (Map.Entry<String, JsonNode> each : patch.properties()) {
            if (each.getValue().isNull()) {
                object.remove(each.getKey());
            } else if (each.getValue().isObject()) {
                if (!object.path(each.getKey()).isObject()) {
                    object.putObject(each.getKey());
                }
                merge((ObjectNode) object.get(each.getKey()), each.getValue());
            } else {
                object.set(each.getKey(), each.getValue());
            }
        }
    }

    private void store(String key, ObjectNode object) {
        ObjectNode before = objects.get(key);
        ObjectNode metadata = object.withObject("/metadata");
        if (before == null) {
            metadata.put("uid", UUID.randomUUID().toString());
            metadata.put(
                    "creationTimestamp", Instant.now().truncatedTo(ChronoUnit.SECONDS).toString());
            metadata.put("generation", 1);
        } else if (!before.path("spec").equals(object.path("spec"))) {
            metadata.put("generation", before.path("metadata").path("generation").asLong() + 1);
        }
        metadata.remove("managedFields");
        metadata.set("managedFields", managedFields(object));
        metadata.put("resourceVersion", Long.toString(++version));
        objects.put(key, object);
        notify(key, before == null ? "ADDED" : "MODIFIED", object);
        controller.accept(this, object);
    }

    /// Returns the record of who owns each field, which real objects have too, and which takes
    /// about as much memory as their spec.
    private static JsonNode managedFields(ObjectNode object) {
        ObjectNode entry =
                JSON.createObjectNode()
                        .put("manager", "ensemble-operator")
                        .put("operation", "Apply")
                        .put("fieldsType", "FieldsV1");
        entry.set("fieldsV1", fields(object));
        return JSON.createArrayNode().add(entry);
    }

    private static ObjectNode fields(JsonNode node) {
        ObjectNode fields = JSON.createObjectNode();
        node.properties()
                .forEach(each -> fields.set("f:" + each.getKey(), fields(each.getValue())));
        for (JsonNode item : node.isArray() ? node : JSON.createArrayNode()) {
            fields.set("k:{\"name\":\"%s\"}".formatted(item.path("name").asText()), fields(item));
        }
        return fields;
    }

    private void notify(String key, String type, ObjectNode object) {
        for (Watch watch : watches) {
            if (watch.target().selects(key, object)) {
                watch.send(type, object);
            }
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
