package dev.ensemble.server.admin.query;

import dev.ensemble.server.admin.api.AdminJson.Failure;
import dev.ensemble.server.http.HttpServer;

/// Rejects a request to the admin port with an HTTP status and a message for the caller.
public final class QueryFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int status;

    public QueryFailure(int status, String reason) {
        super(reason, null, false, false);
        this.status = status;
    }

    public static QueryFailure invalid(String name, String value, String expected) {
        return new QueryFailure(400, "invalid " + name + " '" + value + "': expected " + expected);
    }

    public int status() {
        return status;
    }

    public HttpServer.Response toResponse() {
        return HttpServer.Response.json(status, new Failure("" + getMessage()));
    }
}
