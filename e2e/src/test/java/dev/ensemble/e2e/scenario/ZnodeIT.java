package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.Secret;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/// Two applications share an ensemble. Each connects with its own Secret and cannot read the
/// other's data. Then one gets a new password, one is deleted with its data, and one without.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
class ZnodeIT {
    private static final String ZNODE =
            """
            apiVersion: ensemble.dev/v1alpha1
            kind: EnsembleZnode
            metadata: {name: %s}
            spec:
              ensembleRef: {name: orders}
              quota: {znodes: 3, data: 1Mi}
              reclaimPolicy: %s
            """;

    @Test
    void applicationsShareAnEnsembleAndDoNotSeeEachOther(Scenario story) {
        EnsembleView ensemble = story.orders(3);
        story.awaitHealthy(ensemble, 3);
        story.applyYaml(ZNODE.formatted("search", "Retain"));
        story.applyYaml(ZNODE.formatted("shop", "Delete"));
        for (String each : new String[] {"search", "shop"}) {
            story.kubectl(
                    "wait", "--for=condition=Ready", "ensznode/" + each, Scenario.TIMEOUT_OPTION);
        }
        Map<String, String> search = secret(story, "search");
        Map<String, String> shop = secret(story, "shop");
        assertEquals("/" + story.namespace() + "/search", search.get("chroot"));

        run(story, search, "create /configs hello");
        assertTrue(run(story, search, "get /configs").contains("hello"));
        assertFalse(run(story, shop, "ls /").contains("configs"));
        Map<String, String> curious = new TreeMap<>(shop);
        curious.put("connectString", search.get("connectString"));
        for (String command : new String[] {"ls /", "get /configs", "delete /configs"}) {
            String answer = run(story, curious, command);
            assertTrue(answer.contains("Insufficient permission"), answer);
        }
        run(story, search, "create /second x");
        String rejected = run(story, search, "create /third x");
        assertTrue(rejected.toLowerCase(java.util.Locale.ROOT).contains("quota"), rejected);
        story.say("two applications do not see each other, and have a quota");

        replacePassword(story, search);
        delete(story, search, shop);
        story.awaitHealthy(ensemble, 3);
    }

    private static void replacePassword(Scenario story, Map<String, String> before) {
        story.kubectl("delete", "secret", "search-znode");
        var took =
                Await.until(
                        "another password", () -> find(story, "search") == null ? "no Secret" : "");
        Map<String, String> after = secret(story, "search");
        assertNotEquals(before.get("password"), after.get("password"));
        for (Map<String, String> each : java.util.List.of(before, after)) {
            String answer = run(story, each, "get /configs");
            assertTrue(answer.contains("hello"), answer);
        }
        story.say("old and new password are valid after " + Report.seconds(took));
    }

    private static void delete(
            Scenario story, Map<String, String> retained, Map<String, String> deleted) {
        run(story, deleted, "create /data x");
        story.kubectl("delete", "ensznode", "search", "shop", Scenario.TIMEOUT_OPTION);
        String left = run(story, deleted, "ls /");
        assertTrue(left.contains("does not exist"), left);
        assertTrue(run(story, retained, "get /configs").contains("hello"));
        revoke(story, retained);

        story.applyYaml(ZNODE.formatted("search", "Delete"));
        story.kubectl("wait", "--for=condition=Ready", "ensznode/search", Scenario.TIMEOUT_OPTION);
        Map<String, String> again = secret(story, "search");
        assertTrue(run(story, again, "get /configs").contains("hello"), "data that was retained");
    }

    /// Revokes a tenant whose EnsembleZnode no longer exists, then admits it again.
    private static void revoke(Scenario story, Map<String, String> retained) {
        String patch = "{\"spec\": {\"znodes\": {\"revoked\": [%s]}}}";
        String entry = "{\"namespace\": \"%s\", \"name\": \"search\"}".formatted(story.namespace());
        story.kubectl("patch", "ens", "orders", "--type=merge", "-p", patch.formatted(entry));
        var took =
                Await.untilContains(
                        "the revocation",
                        "Insufficient permission",
                        () -> run(story, retained, "get /configs"));
        story.say("a retained tenant is revoked after " + Report.seconds(took));
        story.kubectl("patch", "ens", "orders", "--type=merge", "-p", patch.formatted(""));
    }

    private static Secret find(Scenario story, String name) {
        return story.object(Secret.class, name + "-znode").get();
    }

    private static Map<String, String> secret(Scenario story, String name) {
        Map<String, String> entries = new TreeMap<>();
        Objects.requireNonNull(find(story, name), name)
                .getData()
                .forEach((key, value) ->
                        entries.put(key, new String(Base64.getDecoder().decode(value), UTF_8)));
        return entries;
    }

    /// Runs a CLI command in a member's pod, as the application that a Secret belongs to.
    ///
    /// @return output and errors
    private static String run(Scenario story, Map<String, String> secret, String command) {
        return story.shell(
                """
                printf '%%s\\n' 'addauth digest %s:%s' '%s' | kubectl exec -i -n %s orders-0 -- \
                /opt/ensemble/bin/ensemble-server cli -server %s 2>&1 || true
                """
                        .formatted(
                                secret.get("username"),
                                secret.get("password"),
                                command,
                                story.namespace(),
                                secret.get("connectString")));
    }
}
