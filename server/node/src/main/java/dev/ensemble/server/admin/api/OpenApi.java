package dev.ensemble.server.admin.api;

import dev.ensemble.server.admin.api.AdminJson.Failure;
import dev.ensemble.server.http.Json;

import org.jspecify.annotations.Nullable;

import java.lang.reflect.AnnotatedParameterizedType;
import java.lang.reflect.AnnotatedType;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Generates the OpenAPI 3.1 description of the [Route] table and the records of its replies.
public final class OpenApi {
    private static final String JSON = "application/json";

    private final Map<String, Object> schemas = new TreeMap<>();

    private OpenApi() {}

    public static String document() {
        var api = new OpenApi();
        var paths = new TreeMap<String, Map<String, Object>>();
        for (Route route : Route.values()) {
            paths.computeIfAbsent(route.path(), _ -> new TreeMap<>())
                    .put(route.method().toLowerCase(Locale.ROOT), api.operation(route));
        }
        // Each path and each schema takes one line, so that a diff shows which of them changed.
        return """
        {"openapi":"3.1.0","info":{"title":"Ensemble admin port","version":"v1"},
        "paths":{
        %s
        },"components":{"securitySchemes":{
        "bearer":{"type":"http","scheme":"bearer"},
        "identity":{"type":"apiKey","in":"header","name":"Authorization","description":"digest USER:PASSWORD, or x509"}
        },"schemas":{
        %s
        }}}\
        """
                .formatted(lines(paths), lines(api.schemas));
    }

    private static String lines(Map<String, ?> entries) {
        return entries.entrySet().stream()
                .map(entry -> Json.compact(entry.getKey()) + ":" + Json.compact(entry.getValue()))
                .collect(Collectors.joining(",\n"));
    }

    private Object operation(Route route) {
        var parameters = new ArrayList<Object>();
        inputs(route.parameters)
                .forEach((name, schema) ->
                        parameters.add(of("name", name, "in", "query", "schema", schema)));
        if (route.path().endsWith("}")) {
            String name = route.path().replaceAll(".*\\{|}", "");
            parameters.add(
                    of("name", name, "in", "path", "required", true, "schema", input("string")));
        }
        Map<String, Object> operation =
                of("operationId", route.name().toLowerCase(Locale.ROOT), "summary", route.summary);
        operation.put("description", route.permission().description);
        operation.put("security", security(route.permission()));
        operation.put("parameters", parameters);
        if (!route.body.isEmpty()) {
            Object body = of("type", "object", "properties", inputs(route.body));
            operation.put("requestBody", of("content", of(JSON, of("schema", body))));
        }
        Object success = response("Success", route.replies);
        Object failure = response("Failure", List.of(Failure.class, String.class));
        operation.put("responses", of("200", success, "default", failure));
        return operation;
    }

    private static List<Object> security(Permission permission) {
        Object bearer = of("bearer", List.of());
        Object identity = of("identity", List.of());
        return switch (permission) {
            case PROBE, PUBLIC -> List.of();
            case COMMAND -> List.of(of(), identity);
            case LOCAL_TOKEN, TOKEN, ISSUER, BACKUP, LINK -> List.of(bearer);
            case LIMITED, TRUSTED, FULL, MANAGER -> List.of(bearer, identity);
        };
    }

    private Object response(String description, List<Class<?>> forms) {
        var content = new TreeMap<String, Object>();
        var json = new ArrayList<Object>();
        for (Class<?> form : forms) {
            if (form == String.class || form == byte[].class) {
                content.put(form == String.class ? "text/*" : "application/octet-stream", of());
            } else {
                json.add(schema(form));
                content.put(
                        JSON, of("schema", json.size() == 1 ? json.getFirst() : of("anyOf", json)));
            }
        }
        return of("description", description, "content", content);
    }

    private static Map<String, Object> inputs(List<String> declarations) {
        var schemas = new LinkedHashMap<String, Object>();
        for (String declaration : declarations) {
            String[] nameAndType = (declaration + ":string").split(":", -1);
            schemas.put(nameAndType[0], input(nameAndType[1]));
        }
        return schemas;
    }

    private static Object input(String type) {
        return type.endsWith("[]")
                ? of("type", "array", "items", input(type.replace("[]", "")))
                : of("type", type);
    }

    private Object schema(AnnotatedType type) {
        Object schema =
                type instanceof AnnotatedParameterizedType list
                        ? of(
                                "type",
                                "array",
                                "items",
                                schema(list.getAnnotatedActualTypeArguments()[0]))
                        : schema((Class<?>) type.getType());
        return type.isAnnotationPresent(Nullable.class)
                ? of("anyOf", List.of(schema, input("null")))
                : schema;
    }

    private Object schema(Class<?> type) {
        if (!type.isRecord()) {
            return input(
                    switch (type.getSimpleName()) {
                        case "String" -> "string";
                        case "boolean", "Boolean" -> "boolean";
                        case "int", "Integer", "long", "Long" -> "integer";
                        case "double", "Double" -> "number";
                        case "Map" -> "object";
                        default -> throw new IllegalArgumentException("no schema for " + type);
                    });
        }
        String name = type.getName().replaceAll(".*\\.|AdminJson\\$|Json", "").replace('$', '.');
        var properties = new LinkedHashMap<String, Object>();
        if (schemas.putIfAbsent(name, of("type", "object", "properties", properties)) == null) {
            for (RecordComponent field : type.getRecordComponents()) {
                properties.put(field.getName(), schema(field.getAnnotatedType()));
            }
        }
        return of("$ref", "#/components/schemas/" + name);
    }

    /// Like `Map.of`, but keeps the order.
    private static Map<String, Object> of(Object... keysAndValues) {
        var object = new LinkedHashMap<String, Object>();
        for (int i = 0; i < keysAndValues.length; i += 2) {
            object.put((String) keysAndValues[i], keysAndValues[i + 1]);
        }
        return object;
    }
}
