package dev.ensemble.e2e.harness;

import static org.junit.jupiter.api.Assertions.assertFalse;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.readiness.Readiness;

import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// An `Ensemble` as its users see it, and the status that its members report themselves, so that
/// tests can compare both.
public record EnsembleView(KubernetesClient client, String namespace, String name) {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String API = "ensemble.dev/v1alpha1";
    private static final int ADMIN_PORT = 8080;

    public JsonNode resource() {
        return parse(
                client.raw("/apis/%s/namespaces/%s/ensembles/%s".formatted(API, namespace, name)));
    }

    /// Returns the current status; a missing node if there is none yet.
    public JsonNode status() {
        return resource().path("status");
    }

    /// Returns why a condition is not `True` for the current spec; empty if it is.
    public String missing(String condition) {
        JsonNode resource = resource();
        JsonNode c = condition(resource, condition);
        if (c.isMissingNode()) {
            return "no condition " + condition;
        }
        if (!c.path("status").asText().equals("True")) {
            return "%s is %s, %s: %s"
                    .formatted(
                            condition,
                            c.path("status").asText(),
                            c.path("reason").asText(),
                            c.path("message").asText());
        }
        return isNewest(resource, c) ? "" : condition + " is not for the current spec yet";
    }

    /// Returns why a condition does not have this reason for the current spec; empty if it has.
    public String missingReason(String condition, String reason) {
        JsonNode resource = resource();
        JsonNode c = condition(resource, condition);
        if (c.isMissingNode()) {
            return "no condition " + condition;
        }
        return c.path("reason").asText().equals(reason) && isNewest(resource, c)
                ? ""
                : c.toString();
    }

    /// Returns what the operator does or waits for.
    String progress() {
        return condition(resource(), "Progressing").path("message").asText("no status");
    }

    private static JsonNode condition(JsonNode resource, String type) {
        for (JsonNode c : resource.path("status").path("conditions")) {
            if (c.path("type").asText().equals(type)) {
                return c;
            }
        }
        return MissingNode.getInstance();
    }

    private static boolean isNewest(JsonNode resource, JsonNode condition) {
        return condition.path("observedGeneration").asLong()
                == resource.path("metadata").path("generation").asLong();
    }

    /// Returns the connect string that uses the client Service.
    public String connectString() {
        return "%s-client.%s.svc.cluster.local:2181".formatted(name, namespace);
    }

    /// Returns the connect string that names each member.
    ///
    /// A ZooKeeper client divides the session timeout by the number of addresses to get its connect
    /// timeout. With the Service as the only address, one attempt to reach a powered-off node uses
    /// up the session.
    public String memberConnectString() {
        return connectString(pods());
    }

    /// Returns the connect string that names these members.
    public String connectString(List<Pod> members) {
        return members.stream()
                .map(pod ->
                        "%s.%s-peers.%s.svc.cluster.local:2181"
                                .formatted(pod.getMetadata().getName(), name, namespace))
                .collect(Collectors.joining(","));
    }

    /// Returns the TLS connect string that uses the client Service.
    public String secureConnectString() {
        return "%s-client.%s.svc.cluster.local:2281".formatted(name, namespace);
    }

    /// Compares the members' digests of the data tree at the latest transaction for which all
    /// members have one. A member has digests for some transactions since its start, so a few
    /// hundred writes are needed after each restart.
    ///
    /// @return the digest and its transaction
    public String awaitSameDigest() {
        String[] same = {""};
        Await.until(
                "a transaction for which all members have a digest",
                () -> {
                    List<Map<String, String>> all =
                            allPods().stream()
                                    .map(p -> digests(p.getMetadata().getName()))
                                    .toList();
                    var common = new TreeSet<>(all.getFirst().keySet());
                    all.forEach(each -> common.retainAll(each.keySet()));
                    if (common.isEmpty()) {
                        return all.toString();
                    }
                    var different =
                            all.stream().map(each -> each.get(common.last())).distinct().toList();
                    if (different.size() != 1) {
                        throw new AssertionError(
                                "members hold different trees at %s: %s"
                                        .formatted(common.last(), all));
                    }
                    same[0] = "%s at %s".formatted(different.getFirst(), common.last());
                    return "";
                });
        return same[0];
    }

    private Map<String, String> digests(String pod) {
        Map<String, String> digests = new LinkedHashMap<>();
        adminRequest(pod, "/commands/hash")
                .path("digests")
                .forEach(each ->
                        digests.put(
                                "%016x".formatted(each.path("zxid").asLong()),
                                each.path("digest").asText()));
        return digests;
    }

    /// Returns the leader's pod according to the status.
    public String leader() {
        return status().path("leader").path("member").asText();
    }

    /// Returns the pods of all voters except the leader.
    public List<String> followers() {
        String leader = leader();
        return uids().keySet().stream().filter(pod -> !pod.equals(leader)).toList();
    }

    public void awaitLeader(String pod) {
        Await.until(
                pod + " to lead", () -> leader().equals(pod) ? "" : "the leader is " + leader());
    }

    /// Returns the voter's pod on each node.
    public Map<String, String> podsByNode() {
        var nodes = new TreeMap<String, String>();
        pods().forEach(pod -> nodes.put(pod.getSpec().getNodeName(), pod.getMetadata().getName()));
        return nodes;
    }

    public void awaitNoPods() {
        Await.until(
                "the pods of " + name + " to be deleted",
                () -> pods().isEmpty() ? "" : uids().keySet() + " are there");
    }

    /// Waits until the status reports fewer voters in sync than this.
    public void awaitSyncedBelow(int members) {
        Await.until(
                "the status to show the missing member",
                () -> status().at("/quorum/synced").asInt() < members ? "" : "all are in sync");
    }

    /// Returns the pods of voters and future voters, by name.
    public List<Pod> pods() {
        return pods("server");
    }

    /// Returns the pods of observers, by name.
    public List<Pod> observers() {
        return pods("observer");
    }

    public List<Pod> allPods() {
        return Stream.concat(pods().stream(), observers().stream()).toList();
    }

    private List<Pod> pods(String component) {
        return client
                .pods()
                .inNamespace(namespace)
                .withLabel("app.kubernetes.io/instance", name)
                .withLabel("app.kubernetes.io/component", component)
                .list()
                .getItems()
                .stream()
                .sorted(Comparator.comparing(p -> p.getMetadata().getName()))
                .toList();
    }

    /// Returns the uids of the voters' pods by name.
    public Map<String, String> uids() {
        Map<String, String> uids = new LinkedHashMap<>();
        pods().forEach(p -> uids.put(p.getMetadata().getName(), p.getMetadata().getUid()));
        return uids;
    }

    /// Returns the names of pods that still have the same uid.
    ///
    /// @param before earlier uids by name
    public List<String> unchangedPods(Map<String, String> before) {
        Map<String, String> now = uids();
        return before.entrySet().stream()
                .filter(pod -> pod.getValue().equals(now.get(pod.getKey())))
                .map(Map.Entry::getKey)
                .toList();
    }

    /// Returns a message if no condition has this reason; empty if one has.
    public String missingReason(String reason) {
        return status().path("conditions").toString().contains("\"" + reason + "\"")
                ? ""
                : "no condition has the reason " + reason;
    }

    /// Returns the fingerprints of the certificates in use.
    public Set<String> certificates() {
        Set<String> shown = new TreeSet<>();
        status().path("certificates").forEach(each -> shown.add(each.path("fingerprint").asText()));
        return shown;
    }

    /// Waits until all certificates in use have been replaced.
    ///
    /// @return how long it took
    public Duration awaitNewCertificates(Set<String> before) {
        return Await.until(
                "new certificates in use",
                Scenario.ROLLOUT_TIMEOUT,
                () -> {
                    Set<String> now = certificates();
                    Set<String> old = new TreeSet<>(now);
                    old.retainAll(before);
                    return now.size() == before.size() && old.isEmpty()
                            ? ""
                            : "of " + now + " are old " + old;
                });
    }

    /// Waits until a change between plaintext and TLS is complete. It may need several restarts of
    /// each member.
    ///
    /// @return how long it took
    public Duration awaitTls(String way) {
        return Await.until(
                way,
                Scenario.TIMEOUT.multipliedBy(3),
                () -> {
                    String missing = missingReason("TLSReady", "CertificatesInUse");
                    return missing.isEmpty() ? missing("Ready") : missing;
                });
    }

    /// Requests a rolling restart.
    ///
    /// @return the uids of the pods before it
    public Map<String, String> requestRestart() {
        Map<String, String> before = uids();
        setSpecField("restartedAt", "\"" + Instant.now().truncatedTo(ChronoUnit.SECONDS) + "\"");
        return before;
    }

    public String uid(String pod) {
        return client.pods().inNamespace(namespace).withName(pod).require().getMetadata().getUid();
    }

    /// Returns the status that a member reports at its admin port, read through the API server.
    public JsonNode memberStatus(String pod) {
        return adminRequest(pod, "/v1/status");
    }

    public String incarnation(String pod) {
        return memberStatus(pod).path("identity").path("incarnation").asText();
    }

    public void assertNoMemberAcceptsPlaintext() {
        for (String pod : uids().keySet()) {
            String warnings = memberStatus(pod).path("warnings").toString();
            assertFalse(warnings.contains("plaintext"), () -> "plaintext is accepted by " + pod);
        }
    }

    private JsonNode adminRequest(String pod, String path) {
        return parse(
                client.raw(
                        "/api/v1/namespaces/%s/pods/%s:%d/proxy%s"
                                .formatted(namespace, pod, ADMIN_PORT, path)));
    }

    /// Returns the number of voters in the committed configuration.
    public int voters() {
        return configuredMembers("participant").size();
    }

    /// Returns the myids of the members with this role in the committed configuration.
    public List<Integer> configuredMembers(String role) {
        List<Integer> myids = new ArrayList<>();
        leaderStatus()
                .path("configuration")
                .path("members")
                .forEach(each -> {
                    if (each.path("role").asText().equals(role)) {
                        myids.add(each.path("myid").asInt());
                    }
                });
        return myids;
    }

    /// Returns the number of znodes, after all ephemerals of closed sessions are gone.
    ///
    /// Remaining ephemerals would make two counts incomparable.
    public int znodes() {
        Await.until(
                "the removal of ephemerals of closed sessions",
                () -> metric("ephemerals") == 0 ? "" : metric("ephemerals") + " are there");
        return metric("znodes");
    }

    /// Retries: on a busy machine the status has no leader for a moment.
    private JsonNode leaderStatus() {
        var said = new AtomicReference<JsonNode>();
        Await.until(
                "the leader's answer",
                () -> {
                    said.set(memberStatus(leader()));
                    return "";
                });
        return Objects.requireNonNull(said.get());
    }

    private int metric(String name) {
        return leaderStatus().path("metrics").path(name).asInt();
    }

    /// Waits until a rolling restart is complete and the ensemble healthy.
    ///
    /// @param before uids of the pods before it, by name
    /// @return how long it took
    public Duration awaitRollout(String what, Map<String, String> before, int members) {
        return Await.until(
                what, Scenario.ROLLOUT_TIMEOUT, () -> missingForRollout(before, members));
    }

    /// Waits until one of these pods has been restarted.
    ///
    /// @param before uids by name
    public void awaitFirstRestart(Map<String, String> before) {
        Await.until(
                "one to be restarted",
                () -> unchangedPods(before).size() < before.size() ? "" : "none was restarted yet");
    }

    /// Waits until the pod with this uid has been replaced and the ensemble is healthy.
    public Duration awaitSuccessor(String pod, String uid, int members) {
        return Await.until(
                "the ensemble to be healthy after the end of " + pod,
                () ->
                        uid.equals(uids().get(pod))
                                ? pod + " was not replaced yet"
                                : missingForHealth(members));
    }

    /// Like [#missingForHealth], but first reports why the ensemble is not `Ready`.
    public String missingForReadiness(int members) {
        String missing = missing("Ready");
        return missing.isEmpty() ? missingForHealth(members) : missing;
    }

    /// Checks whether a rolling restart is complete and the ensemble healthy.
    ///
    /// @param before uids of the pods before it, by name
    /// @return what is missing; empty if nothing is
    public String missingForRollout(Map<String, String> before, int members) {
        if (!unchangedPods(before).isEmpty()) {
            return unchangedPods(before) + " were not restarted yet";
        }
        String missing = missing("UpToDate");
        return missing.isEmpty() ? missingForHealth(members) : missing;
    }

    /// Checks whether the ensemble is healthy, both in the status and according to the members:
    /// every pod ready, one leader, every voter in sync.
    ///
    /// @return what is missing; empty if nothing is
    public String missingForHealth(int members) {
        List<Pod> pods = pods();
        if (pods.size() != members) {
            return "%d pods of %d".formatted(pods.size(), members);
        }
        for (Pod pod : pods) {
            if (pod.getMetadata().getDeletionTimestamp() != null) {
                return pod.getMetadata().getName() + " is ending";
            }
            if (!Readiness.isPodReady(pod)) {
                return pod.getMetadata().getName() + " is not ready";
            }
        }
        List<String> leaders = new ArrayList<>();
        for (Pod pod : pods) {
            JsonNode said = memberStatus(pod.getMetadata().getName());
            if (said.path("role").asText().equals("leader")) {
                leaders.add(pod.getMetadata().getName());
                int synced = said.path("quorum").path("synced").asInt();
                if (synced != members) {
                    return "the leader has %d voters in sync".formatted(synced);
                }
            }
        }
        if (leaders.size() != 1) {
            return "leaders: " + leaders;
        }
        if (!leader().equals(leaders.getFirst())) {
            return "the status says that %s leads, and it is %s"
                    .formatted(leader(), leaders.getFirst());
        }
        String quorum = missing("QuorumAvailable");
        return quorum.isEmpty() ? missing("Ready") : quorum;
    }

    /// Sets a field of the spec.
    ///
    /// @param json the value as JSON
    public void setSpecField(String field, String json) {
        client.genericKubernetesResources(API, "Ensemble")
                .inNamespace(namespace)
                .withName(name)
                .patch(
                        PatchContext.of(PatchType.JSON_MERGE),
                        "{\"spec\":{\"%s\":%s}}".formatted(field, json));
    }

    /// Returns the columns of `kubectl get ens` by name, in order, without those of `-o wide`.
    public Map<String, String> columns() {
        JsonNode table = table();
        JsonNode cells = table.path("rows").path(0).path("cells");
        Map<String, String> columns = new LinkedHashMap<>();
        IntStream.range(0, cells.size())
                .filter(i -> table.path("columnDefinitions").path(i).path("priority").asInt() == 0)
                .forEach(i ->
                        columns.put(
                                table.path("columnDefinitions")
                                        .path(i)
                                        .path("name")
                                        .asText()
                                        .toUpperCase(Locale.ROOT),
                                cells.path(i).asText()));
        return columns;
    }

    private JsonNode table() {
        var request =
                client.getHttpClient()
                        .newHttpRequestBuilder()
                        .uri(
                                "%sapis/%s/namespaces/%s/ensembles/%s"
                                        .formatted(client.getMasterUrl(), API, namespace, name))
                        .header("Accept", "application/json;as=Table;v=v1;g=meta.k8s.io")
                        .build();
        try {
            return parse(
                    client.getHttpClient()
                            .sendAsync(request, String.class)
                            .get(Scenario.TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                            .body());
        } catch (ExecutionException | TimeoutException e) {
            throw new IllegalStateException("cannot read the table", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    private static JsonNode parse(String json) {
        try {
            return JSON.readTree(json);
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException(e);
        }
    }
}
