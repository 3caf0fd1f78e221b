package dev.ensemble.server.admin;

import dev.ensemble.server.model.Id;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.QuotaZnodes;
import dev.ensemble.server.tree.Tenant;
import dev.ensemble.server.tree.TenantLimits;
import dev.ensemble.server.tree.request.TenantChange;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/// Parses the bodies of tenant requests. An invalid body causes [IllegalArgumentException].
final class TenantRequests {
    private static final int MAX_TEXT = 500;

    /// Maximum number of names in each of the schemes `x509` and `sasl`.
    private static final int MAX_NAMES = 4;

    private TenantRequests() {}

    /// Identifies one tenant.
    record Target(String path, String owner) {}

    static Target target(Map<String, Object> body) {
        return new Target(path(body), text(body, "owner"));
    }

    static TenantChange.SetLimits limits(Map<String, Object> body) {
        return new TenantChange.SetLimits(
                path(body), text(body, "owner"), TenantLimits.of(name -> limit(body, name)));
    }

    static TenantChange.Register registration(Map<String, Object> body) {
        String path = path(body);
        if (Arrays.stream(path.split("/", -1)).anyMatch(QuotaZnodes::isQuotaName)) {
            throw new IllegalArgumentException(
                    "invalid path=" + path + ": the names of quota znodes are reserved");
        }
        return new TenantChange.Register(
                path,
                text(body, "owner"),
                identities(body),
                bool(body.get("keepOthers")),
                TenantLimits.of(name -> limit(body, name)),
                limit(body, "maxTenants"));
    }

    private static List<Id> identities(Map<String, Object> body) {
        var identities = new ArrayList<>(names(body, "x509"));
        identities.addAll(names(body, "sasl"));
        if (identities.isEmpty() || body.get("digests") != null) {
            identities.addAll(0, ids(Tenant.DIGEST, digests(body.get("digests"))));
        }
        return List.copyOf(identities);
    }

    private static List<Id> names(Map<String, Object> body, String scheme) {
        Object value = body.get(scheme);
        if (value == null) {
            return List.of();
        }
        if (value instanceof List<?> list
                && list.size() <= MAX_NAMES
                && list.stream().allMatch(TenantRequests::isText)) {
            return ids(scheme, list);
        }
        throw new IllegalArgumentException(
                "invalid %s=%s: expected a list of at most %d names of 1 to %d characters"
                        .formatted(scheme, value, MAX_NAMES, MAX_TEXT));
    }

    private static List<Id> ids(String scheme, List<?> names) {
        return names.stream().map(name -> new Id(scheme, String.valueOf(name))).distinct().toList();
    }

    private static boolean isText(@Nullable Object value) {
        return value instanceof String text && !text.isBlank() && text.length() <= MAX_TEXT;
    }

    private static String path(Map<String, Object> body) {
        String path = text(body, "path");
        if (!Paths.isValid(path) || path.equals(Paths.ROOT)) {
            throw new IllegalArgumentException(
                    "path=" + path + " is not valid: it must be the absolute path of a znode");
        }
        if (path.equals(Paths.SYSTEM) || path.startsWith(Paths.SYSTEM + '/')) {
            throw new IllegalArgumentException(
                    "path=" + path + " is not valid: " + Paths.SYSTEM + " is reserved");
        }
        return path;
    }

    private static String text(Map<String, Object> body, String key) {
        if (isText(body.get(key))) {
            return String.valueOf(body.get(key));
        }
        throw new IllegalArgumentException(
                key
                        + "="
                        + body.get(key)
                        + " is not valid: it must be a text of 1 to "
                        + MAX_TEXT
                        + " characters");
    }

    private static List<String> digests(@Nullable Object value) {
        if (value instanceof List<?> list
                && !list.isEmpty()
                && list.size() <= TenantChange.MAX_DIGESTS
                && list.stream().allMatch(TenantRequests::isDigest)) {
            List<String> digests = list.stream().map(String::valueOf).toList();
            if (digests.stream().map(TenantRequests::user).distinct().count() == 1) {
                return digests;
            }
        }
        throw new IllegalArgumentException(
                "digests is not valid: it must be a list of 1 to "
                        + TenantChange.MAX_DIGESTS
                        + " texts USER:HASH with the same user");
    }

    private static boolean isDigest(@Nullable Object value) {
        return value instanceof String text
                && text.length() <= MAX_TEXT
                && text.matches("[^:\\s]+:[A-Za-z0-9+/=]+");
    }

    private static String user(String digest) {
        return digest.substring(0, digest.indexOf(':'));
    }

    private static boolean bool(@Nullable Object value) {
        if (value == null || value instanceof Boolean) {
            return Boolean.TRUE.equals(value);
        }
        throw new IllegalArgumentException(
                "keepOthers=" + value + " is not valid: it must be true or false");
    }

    /// Returns a hard limit; -1 for none.
    private static long limit(Map<String, Object> body, String key) {
        Object value = body.get(key);
        if (value == null) {
            return -1;
        }
        if ((value instanceof Integer || value instanceof Long)
                && ((Number) value).longValue() > 0) {
            return ((Number) value).longValue();
        }
        throw new IllegalArgumentException(
                key + "=" + value + " is not valid: it must be a positive whole number");
    }
}
