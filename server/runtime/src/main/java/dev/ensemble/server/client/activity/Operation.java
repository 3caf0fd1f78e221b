package dev.ensemble.server.client.activity;

import dev.ensemble.server.model.Request;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// The kind of a request as the client API names it, and its path.
///
/// @param path shortened if it is long; null if the request has none
public record Operation(String name, @Nullable String path) {
    public static final int MAX_PATH_CHARS = 200;

    public Operation {
        path = path == null ? null : shorten(path, MAX_PATH_CHARS);
    }

    /// The names of the request types, with a lowercase first letter as in ZooKeeper's API.
    private static final ClassValue<String> NAMES =
            new ClassValue<>() {
                @Override
                protected String computeValue(Class<?> type) {
                    String name = type.getSimpleName().replace("Acl", "ACL");
                    return Character.toLowerCase(name.charAt(0)) + name.substring(1);
                }
            };

    static String nameOf(Class<?> requestType) {
        return NAMES.get(requestType);
    }

    static Operation of(Request request) {
        return new Operation(nameOf(request.getClass()), pathOf(request));
    }

    private static @Nullable String pathOf(Request request) {
        return switch (request) {
            case Request.GetData r -> r.path();
            case Request.Exists r -> r.path();
            case Request.GetChildren r -> r.path();
            case Request.GetAcl r -> r.path();
            case Request.GetAllChildrenNumber r -> r.path();
            case Request.Create r -> r.path();
            case Request.Delete r -> r.path();
            case Request.SetData r -> r.path();
            case Request.SetAcl r -> r.path();
            case Request.Check r -> r.path();
            case Request.Sync r -> r.path();
            case Request.AddWatch r -> r.path();
            case Request.RemoveWatches r -> r.path();
            case Request.CheckWatches r -> r.path();
            case Request.GetEphemerals r -> r.prefix();
            case Request.Multi r -> firstPath(r.parts());
            case Request.MultiRead r -> firstPath(r.parts());
            default -> null;
        };
    }

    private static @Nullable String firstPath(List<? extends Request> parts) {
        return parts.isEmpty() ? null : pathOf(parts.getFirst());
    }

    /// Returns at most `maxChars` characters, ending with an ellipsis if the text was truncated.
    public static String shorten(String text, int maxChars) {
        if (text.length() <= maxChars) {
            return text;
        }
        int end = maxChars - 3;
        return text.substring(0, Character.isLowSurrogate(text.charAt(end)) ? end - 1 : end)
                + "...";
    }
}
