package dev.ensemble.operator.memberclient;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import dev.ensemble.operator.memberclient.EnsembleClient.MembershipChange;
import dev.ensemble.operator.memberclient.EnsembleClient.RequestOutcome;
import dev.ensemble.operator.memberclient.EnsembleClient.StatusAnswer;
import dev.ensemble.operator.memberclient.MirrorClient.MirrorAnswer;
import dev.ensemble.operator.memberclient.ZnodeClient.Tenant;
import dev.ensemble.operator.memberclient.ZnodeClient.TenantRequest;
import dev.ensemble.operator.memberclient.ZnodeClient.ZnodeAnswer;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;

/// Sends HTTP requests to the members' admin servers. Thread-safe.
public final class HttpEnsembleClient
        implements EnsembleClient, BackupClient, ZnodeClient, MirrorClient, AutoCloseable {
    private static final long MAX_ANSWER_BYTES = 1 << 20;

    /// Matches the reasons with which a leader rejects fields of a newer release.
    private static final Pattern NEEDS_UPGRADE =
            Pattern.compile(
                    " is not known; valid are | is unknown; expected | need feature level ");

    /// Timeout of a change. The leader responds when the change is committed, or when its successor
    /// leads.
    private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(10);

    /// Timeout of a change of an application's znode. The leader works on one for about 5 seconds.
    private static final Duration ZNODE_TIMEOUT = Duration.ofSeconds(20);

    /// Timeout of a cutover. The mirror waits up to 10 s for a ZooKeeper commit, and 2 s for its
    /// clients' requests.
    private static final Duration CUT_TIMEOUT = Duration.ofSeconds(30);

    private static final int NOT_FOUND = 404;

    private final HttpClient http;
    private final Duration timeout;
    private final @Nullable RequestSigner signer;
    private final ObjectMapper json = new ObjectMapper();

    /// Creates a client that only reads statuses.
    ///
    /// @param timeout limit for connecting and the response together
    public HttpEnsembleClient(Duration timeout) {
        this(timeout, null);
    }

    /// @param timeout limit for connecting and the response together
    /// @param signer signs the requests that change something; null if there are none
    public HttpEnsembleClient(Duration timeout, @Nullable RequestSigner signer) {
        this.timeout = timeout;
        this.signer = signer;
        // Members are in the same network, so a proxy that is configured for external traffic is
        // not used.
        http =
                HttpClient.newBuilder()
                        .version(HttpClient.Version.HTTP_1_1)
                        .proxy(HttpClient.Builder.NO_PROXY)
                        .connectTimeout(timeout)
                        .build();
    }

    @Override
    public Map<Integer, StatusAnswer> askStatus(Map<Integer, URI> members) {
        Map<Integer, CompletableFuture<StatusAnswer>> asked = new TreeMap<>();
        members.forEach((myid, root) -> asked.put(myid, ask(myid, root)));
        Map<Integer, StatusAnswer> answers = new TreeMap<>();
        asked.forEach((myid, answer) -> answers.put(myid, answer.join()));
        return answers;
    }

    private CompletableFuture<StatusAnswer> ask(int myid, URI root) {
        HttpRequest request = HttpRequest.newBuilder(root.resolve("/v1/status")).build();
        return exchange(request, timeout)
                .handle((response, failure) ->
                        failure == null
                                ? readStatus(myid, response)
                                : new StatusAnswer.Unknown(
                                        "does not respond: " + describe(failure)));
    }

    private StatusAnswer readStatus(int myid, HttpResponse<String> response) {
        if (response.statusCode() != 200) {
            return new StatusAnswer.Unknown("returns HTTP status " + response.statusCode());
        }
        try {
            MemberStatus status = json.readValue(response.body(), MemberStatus.class);
            // The pod's address may belong to another member's pod by now.
            return status.myid() == myid
                    ? new StatusAnswer.Known(status)
                    : new StatusAnswer.Unknown("reports myid " + status.myid());
        } catch (JsonProcessingException e) {
            return new StatusAnswer.Unknown("returns an invalid status: " + e.getOriginalMessage());
        }
    }

    @Override
    public RequestOutcome changeMembers(URI leader, Audience audience, MembershipChange change) {
        ObjectNode body = json.createObjectNode().put("version", change.version());
        if (!change.add().isEmpty()) {
            ArrayNode joining = body.putArray("joining");
            change.add().forEach((myid, line) -> joining.add("server." + myid + "=" + line));
        }
        if (!change.remove().isEmpty()) {
            ArrayNode leaving = body.putArray("leaving");
            change.remove().forEach(leaving::add);
        }
        return post(leader, "/v1/members", audience, body.toString());
    }

    @Override
    public RequestOutcome transferLeadership(URI leader, Audience audience, int to) {
        return post(
                leader,
                "/v1/leadership:transfer",
                audience,
                json.createObjectNode().put("to", to).toString());
    }

    @Override
    public RequestOutcome startRebalance(URI member, Audience audience, String id) {
        String body = json.createObjectNode().put("id", id).put("detached", true).toString();
        return post(member, "/v1/rebalance:start", audience, body);
    }

    @Override
    public RequestOutcome stopRebalance(URI member, Audience audience, String id) {
        String body = json.createObjectNode().put("id", id).toString();
        return post(member, "/v1/rebalance:stop", audience, body);
    }

    @Override
    public RequestOutcome permitBackup(URI member, Audience audience, String sha256, int seconds) {
        return post(
                member,
                "/v1/backup",
                audience,
                json.createObjectNode().put("sha256", sha256).put("seconds", seconds).toString());
    }

    @Override
    public ZnodeAnswer registerTenant(URI leader, Audience audience, TenantRequest registration) {
        ObjectNode body =
                tenantBody(registration.path(), registration.owner(), registration.limits());
        body.put("keepOthers", registration.keepOthers());
        registration
                .identities()
                .forEach((field, names) -> names.forEach(body.putArray(field)::add));
        return changeZnode(leader, "/v1/znodes", audience, body.toString());
    }

    @Override
    public ZnodeAnswer deleteZnode(URI leader, Audience audience, String path, String owner) {
        String body = tenantBody(path, owner, Map.of()).toString();
        return changeZnode(leader, "/v1/znodes:delete", audience, body);
    }

    @Override
    public ZnodeAnswer revokeTenant(URI leader, Audience audience, Tenant tenant) {
        String body = tenantBody(tenant.path(), tenant.owner(), Map.of()).toString();
        return changeZnode(leader, "/v1/znodes:revoke", audience, body);
    }

    @Override
    public ZnodeAnswer limitTenant(
            URI leader, Audience audience, Tenant tenant, Map<String, Long> limits) {
        String body = tenantBody(tenant.path(), tenant.owner(), limits).toString();
        return changeZnode(leader, "/v1/znodes:limit", audience, body);
    }

    private ObjectNode tenantBody(String path, String owner, Map<String, Long> limits) {
        ObjectNode body = json.createObjectNode().put("path", path).put("owner", owner);
        limits.forEach(body::put);
        return body;
    }

    @JsonIgnoreProperties(ignoreUnknown = true)
    private record TenantList(@Nullable List<Tenant> tenants) {}

    @Override
    public @Nullable List<Tenant> listTenants(URI leader, Audience audience) {
        try {
            var response = send(leader, "/v1/znodes:list", audience, "", ZNODE_TIMEOUT);
            return switch (response.statusCode()) {
                case 200 -> json.readValue(response.body(), TenantList.class).tenants();
                case NOT_FOUND -> List.of();
                default -> null;
            };
        } catch (IOException _) {
            return null;
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return null;
        }
    }

    private ZnodeAnswer changeZnode(URI leader, String path, Audience audience, String body) {
        try {
            HttpResponse<String> response = send(leader, path, audience, body, ZNODE_TIMEOUT);
            return switch (response.statusCode()) {
                case 200 ->
                        json.readTree(response.body()).path("done").asBoolean()
                                ? new ZnodeAnswer.Done()
                                : new ZnodeAnswer.Unfinished();
                case 400, 409 ->
                        NEEDS_UPGRADE.matcher(reason(response)).find()
                                ? new ZnodeAnswer.Unsupported()
                                : new ZnodeAnswer.Rejected(reason(response));
                case 404 -> new ZnodeAnswer.Unsupported();
                default -> new ZnodeAnswer.Unavailable(reason(response));
            };
        } catch (IOException e) {
            return new ZnodeAnswer.Unavailable("no response: " + describe(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return new ZnodeAnswer.Unavailable("the operator is stopping");
        }
    }

    @Override
    public MirrorAnswer askMirror(URI member) {
        HttpRequest request = HttpRequest.newBuilder(member.resolve("/v1/mirror")).build();
        try {
            HttpResponse<String> response = await(request, timeout);
            return switch (response.statusCode()) {
                case 200 ->
                        new MirrorAnswer.Mirroring(
                                json.readValue(response.body(), MirrorStatus.class));
                case NOT_FOUND -> new MirrorAnswer.NoMirror();
                default -> new MirrorAnswer.Unknown("returns HTTP status " + response.statusCode());
            };
        } catch (IOException e) {
            return new MirrorAnswer.Unknown("does not respond: " + describe(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return new MirrorAnswer.Unknown("was not asked: the operator is stopping");
        }
    }

    @Override
    public RequestOutcome cutOver(URI member, Audience audience) {
        return post(member, "/v1/mirror:cut", audience, "", CUT_TIMEOUT);
    }

    private RequestOutcome post(URI leader, String path, Audience audience, String body) {
        return post(leader, path, audience, body, CHANGE_TIMEOUT);
    }

    private RequestOutcome post(
            URI leader, String path, Audience audience, String body, Duration limit) {
        try {
            HttpResponse<String> response = send(leader, path, audience, body, limit);
            return response.statusCode() == 200
                    ? new RequestOutcome.Done()
                    : new RequestOutcome.Rejected(reason(response));
        } catch (IOException e) {
            return new RequestOutcome.Unknown("no response: " + describe(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return new RequestOutcome.Unknown("the operator is stopping");
        }
    }

    private HttpResponse<String> send(
            URI leader, String path, Audience audience, String body, Duration limit)
            throws IOException, InterruptedException {
        if (signer == null) {
            throw new IllegalStateException("this client has no key to sign a change with");
        }
        HttpRequest request =
                HttpRequest.newBuilder(leader.resolve(path))
                        .header("Content-Type", "application/json")
                        .header(
                                "Authorization",
                                "Bearer " + signer.token(audience, "POST", path, body))
                        .POST(BodyPublishers.ofString(body))
                        .build();
        return await(request, limit);
    }

    /// Sends a request with a deadline for the whole exchange, and closes the connection when it
    /// expires. The JDK's own timeout stops counting at the headers, so a member that stalls in the
    /// body would hold a controller's thread indefinitely.
    @SuppressWarnings("FutureReturnValueIgnored") // The caller gets the result itself.
    private CompletableFuture<HttpResponse<String>> exchange(HttpRequest request, Duration limit) {
        var exchange =
                http.sendAsync(
                        request, BodyHandlers.limiting(BodyHandlers.ofString(), MAX_ANSWER_BYTES));
        var result = exchange.copy().orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS);
        result.whenComplete((_, failure) -> {
            if (failure != null) {
                exchange.cancel(true);
            }
        });
        return result;
    }

    private HttpResponse<String> await(HttpRequest request, Duration limit)
            throws IOException, InterruptedException {
        try {
            return exchange(request, limit).get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException cause
                    ? cause
                    : e.getCause() instanceof TimeoutException
                            ? new HttpTimeoutException("after " + limit.toMillis() + " ms")
                            : new IOException(e.getCause());
        }
    }

    private String reason(HttpResponse<String> response) {
        String status = "HTTP status " + response.statusCode();
        try {
            JsonNode reason = json.readTree(response.body()).path("reason");
            return reason.isTextual() ? reason.asText() + " (" + status + ")" : status;
        } catch (JsonProcessingException e) {
            return status;
        }
    }

    private static String describe(Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null
                        ? failure.getCause()
                        : failure;
        String message = cause.getMessage();
        return cause.getClass().getSimpleName() + (message == null ? "" : " " + message);
    }

    @Override
    public void close() {
        http.shutdownNow();
    }
}
