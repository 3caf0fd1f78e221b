package dev.ensemble.operator.kube;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;

import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.resources.ZooCfg;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.zjsonpatch.JsonDiff;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Applies objects and detects drift. Thread-safe.
///
/// The API server does not store what it is sent: it fills in defaults, drops values such as
/// `false`, normalizes quantities and calls mutating webhooks. So the desired object is never
/// compared with the stored one. This class remembers a hash of what it sent and a hash of the
/// server's response, and an object is current while both still match. Otherwise, for example after
/// an operator restart, a dry run shows whether an apply would change the object.
public final class ServerSideApply {
    private static final Logger LOG = LoggerFactory.getLogger(ServerSideApply.class);
    private static final ObjectMapper JSON =
            JsonMapper.builder().enable(JsonNodeFeature.WRITE_PROPERTIES_SORTED).build();

    /// Metadata that also changes with the status, or without any change of the content.
    private static final List<String> BOOKKEEPING =
            List.of("resourceVersion", "generation", "managedFields");

    private static final int LOGGED_FIELDS = 3;

    private final KubernetesClient client;

    /// By the owner's uid, then by kind and name.
    private final Map<String, Map<String, Hashes>> applied = new ConcurrentHashMap<>();

    private record Hashes(String sent, String stored) {
        static Hashes of(HasMetadata sent, HasMetadata stored) {
            return new Hashes(hash(sent), hash(stored));
        }
    }

    public ServerSideApply(KubernetesClient client) {
        this.client = client;
    }

    boolean isApplied(HasMetadata desired, @Nullable HasMetadata existing) {
        return existing != null
                && Hashes.of(desired, existing).equals(siblings(desired).get(key(desired)));
    }

    Drift drift(HasMetadata desired, @Nullable HasMetadata existing) {
        if (isApplied(desired, existing)) {
            return Drift.NONE;
        }
        HasMetadata found = existing != null ? existing : client.resource(desired).get();
        if (found != null && !Ownership.isOurs(found, desired)) {
            return Ownership.isLeftover(found, desired) ? Drift.LEFTOVER : Drift.FOREIGN;
        }
        if (existing == null || dryRunChanges(desired, existing)) {
            return Drift.DIFFERS;
        }
        remember(desired, existing);
        return Drift.NONE;
    }

    private boolean dryRunChanges(HasMetadata desired, HasMetadata existing) {
        HasMetadata answer;
        try {
            answer = send(desired, List.of("All"));
        } catch (KubernetesClientException e) {
            if (ApiErrors.isTransient(e)) {
                throw e;
            }
            return true; // The plan may withhold this object. If not, the apply reports the error.
        }
        JsonNode changes = JsonDiff.asJson(content(existing), content(answer));
        if (!changes.isEmpty()) {
            log(desired)
                    .addKeyValue(
                            "differs",
                            changes.valueStream()
                                    .limit(LOGGED_FIELDS)
                                    .map(each -> each.path("path").asText())
                                    .toList())
                    .log("an apply would change the object");
        }
        return !changes.isEmpty();
    }

    /// Applies an object and returns whether a request to change it was sent.
    boolean apply(HasMetadata desired, @Nullable HasMetadata existing) {
        if (existing == null && holdsState(desired) && client.resource(desired).get() != null) {
            return false; // The earlier read was stale. The next reconciliation reads again.
        }
        HasMetadata request =
                existing != null && holdsState(desired)
                        ? withVersionOf(existing, desired)
                        : desired;
        boolean stored = ApiErrors.unlessChanged(() -> remember(desired, send(request, null)));
        log(desired)
                .log(
                        stored
                                ? "apply"
                                : "changed since it was read; the next reconciliation retries");
        return true;
    }

    /// StatefulSet and ConfigMap record the number of members, which was computed from what was
    /// read, so they must not replace a newer version. The content of other objects does not depend
    /// on their earlier state.
    private static boolean holdsState(HasMetadata object) {
        return object instanceof StatefulSet || object instanceof ConfigMap;
    }

    private HasMetadata withVersionOf(HasMetadata existing, HasMetadata desired) {
        HasMetadata copy = client.getKubernetesSerialization().clone(desired);
        copy.getMetadata().setResourceVersion(existing.getMetadata().getResourceVersion());
        return copy;
    }

    private HasMetadata send(HasMetadata object, @Nullable List<String> dryRun) {
        return client.resource(object)
                .patch(
                        new PatchContext.Builder()
                                .withPatchType(PatchType.SERVER_SIDE_APPLY)
                                .withFieldManager(Labels.MANAGER)
                                .withForce(true)
                                .withDryRun(dryRun)
                                .build(),
                        client.getKubernetesSerialization().asJson(object));
    }

    private void remember(HasMetadata sent, HasMetadata stored) {
        siblings(sent).put(key(sent), Hashes.of(sent, stored));
    }

    /// Forgets the objects of a deleted resource.
    public void forget(HasMetadata owner) {
        applied.remove(owner.getMetadata().getUid());
    }

    private Map<String, Hashes> siblings(HasMetadata desired) {
        return applied.computeIfAbsent(
                Ownership.owner(desired).getUid(), _ -> new ConcurrentHashMap<>());
    }

    private static String key(HasMetadata object) {
        return object.getKind() + "/" + object.getMetadata().getName();
    }

    /// Returns a hash of an object without its status and version.
    public static String hash(HasMetadata object) {
        try {
            return ZooCfg.sha256(JSON.writeValueAsString(content(object)));
        } catch (JsonProcessingException e) {
            throw new AssertionError("a tree can always be written", e);
        }
    }

    private static ObjectNode content(HasMetadata object) {
        ObjectNode content = JSON.valueToTree(object);
        content.remove("status");
        content.withObject("/metadata").remove(BOOKKEEPING);
        return content;
    }

    private static LoggingEventBuilder log(HasMetadata object) {
        return LOG.atInfo()
                .addKeyValue("kind", object.getKind())
                .addKeyValue("namespace", object.getMetadata().getNamespace())
                .addKeyValue("name", object.getMetadata().getName());
    }
}
