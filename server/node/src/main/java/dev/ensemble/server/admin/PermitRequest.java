package dev.ensemble.server.admin;

import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.admin.query.Query;
import dev.ensemble.server.admin.query.QueryFailure;

import java.util.Map;

/// A request for a backup permit or a console permit.
///
/// @param sha256 hash of the secret that the permit's holder will present, in hexadecimal
/// @param seconds how long the permit is valid
/// @param write whether the holder of a console permit may change znodes
/// @param reusable whether the secret of a console permit works without an exchange. This is for
///   programs that keep it private, not for links
/// @param rebalance whether the holder of a console permit may move clients
record PermitRequest(
        String sha256, int seconds, boolean write, boolean reusable, boolean rebalance) {
    private static final int MAX_SECONDS = 3600;

    /// @throws QueryFailure if a field is invalid, or unknown to the route
    static PermitRequest parse(Route route, byte[] json) {
        Map<String, Object> body = Query.parseObject(json);
        for (String key : body.keySet()) {
            if (!route.fields().contains(key)) {
                throw new QueryFailure(
                        400,
                        key + " is not known; valid are " + String.join(" and ", route.fields()));
            }
        }
        if (!(body.get("seconds") instanceof Integer seconds)
                || seconds < 1
                || seconds > MAX_SECONDS) {
            throw invalid(body, "seconds", "a number from 1 to " + MAX_SECONDS);
        }
        if (!(body.get("sha256") instanceof String hash) || !hash.matches("[0-9a-f]{64}")) {
            throw invalid(body, "sha256", "64 hexadecimal digits");
        }
        return new PermitRequest(
                hash,
                seconds,
                flag(body, "write"),
                flag(body, "reusable"),
                flag(body, "rebalance"));
    }

    private static boolean flag(Map<String, Object> body, String key) {
        if (body.getOrDefault(key, false) instanceof Boolean value) {
            return value;
        }
        throw QueryFailure.invalid(key, String.valueOf(body.get(key)), "true or false");
    }

    private static QueryFailure invalid(Map<String, Object> body, String key, String expected) {
        return new QueryFailure(
                400, key + "=" + body.get(key) + " is invalid: it must be " + expected);
    }
}
