package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Commands that users type: `kubectl wait`, `describe`, `explain` and every command of `kubectl
/// ensemble`, for a healthy ensemble, one that cannot start, and one that does not exist.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
class PluginIT {
    private static final ObjectMapper JSON = new ObjectMapper();

    @Test
    void kubectlAndPluginCommandsWork(Scenario story) throws IOException {
        EnsembleView ensemble = story.orders(3);
        story.kubectl("wait", "--for=condition=Ready", "ens/orders", Scenario.TIMEOUT_OPTION);
        story.awaitHealthy(ensemble, 3);
        var steps = new Steps(story, ensemble);
        steps.conditionsAndEvents();
        steps.looks();
        steps.opensTheConsole();
        steps.acts();
        steps.whatIsWrong();
    }

    private record Steps(Scenario story, EnsembleView ensemble) {
        private static void says(String output, String... parts) {
            for (String part : parts) {
                assertTrue(output.contains(part), () -> "no '" + part + "' in: " + output);
            }
        }

        void conditionsAndEvents() throws IOException {
            Set<String> types = new TreeSet<>();
            long generation = ensemble.resource().path("metadata").path("generation").asLong();
            for (JsonNode condition : ensemble.status().path("conditions")) {
                types.add(condition.path("type").asText());
                assertEquals(
                        generation,
                        condition.path("observedGeneration").asLong(),
                        condition.toString());
            }
            Set<String> expected = documented();
            // These exist only with a backup schedule, and with rebalanceClients.
            expected.removeAll(Set.of("BackupCurrent", "ClientsBalanced"));
            assertEquals(expected, types, "conditions");
            says(
                    story.kubectl("describe", "ens", ensemble.name()),
                    "Bootstrapped",
                    "Applied",
                    "AllMembersReady");
            says(story.kubectl("explain", "ens.spec.replicas"), "Number of voters");
        }

        /// Returns the conditions that the documentation lists.
        private Set<String> documented() throws IOException {
            String page =
                    Files.readString(
                            story.settings().home().resolve("docs/kubernetes-reference.md"));
            String table =
                    page.substring(
                            page.indexOf("| Condition | True means |"), page.indexOf("## Reasons"));
            return Pattern.compile("^\\| `(\\w+)` \\|", Pattern.MULTILINE)
                    .matcher(table)
                    .results()
                    .map(row -> row.group(1))
                    .collect(Collectors.toCollection(TreeSet::new));
        }

        void looks() throws IOException {
            String text = story.plugin("status", ensemble.name());
            story.say("kubectl ensemble status:\n" + text);
            says(text, "orders-0", "orders-1", "orders-2", "leader", "follower");
            JsonNode json = JSON.readTree(story.plugin("status", ensemble.name(), "-o", "json"));
            assertEquals("orders-2", json.path("members").path(2).path("name").asText());
            // The command exits with a non-zero code while there are problems.
            Await.untilContains(
                    "kubectl ensemble why to list no problems",
                    "No problems found.",
                    () -> story.plugin("why", ensemble.name()));
            says(story.plugin("logs", ensemble.name(), "0", "--tail=20"), "level=");
        }

        /// Does with curl what the page does with its link, through the plugin's port forward.
        void opensTheConsole() {
            String script =
                    """
                    set -m
                    out=$(mktemp)
                    '%s' --namespace '%s' console orders --no-browser >"$out" 2>&1 &
                    plugin=$!
                    trap 'kill -- -$plugin; cat "$out"; rm "$out"' EXIT
                    until link=$(grep -o 'http://127.*' "$out"); do kill -0 $plugin || exit 1; sleep 1; done
                    root=${link%%%%/console/*}
                    request() { curl -sS --noproxy '*' --max-time 60 "$@"; }
                    request "$root/console/lib/uplot.js" | tail -n 1
                    token=$(request -X POST -H "Authorization: Bearer ${link##*=}" "$root/v1/permits:exchange" | grep -oE '[0-9a-f]{64}')
                    request -H "Authorization: Bearer $token" "$root/v1/caller"
                    """
                            .formatted(
                                    story.settings().home().resolve("kubectl-ensemble"),
                                    story.namespace());
            says(story.shell(script), "uPlot as default", "\"full\"", "admin.tokenMayWrite");
        }

        void acts() {
            story.plugin("cli", ensemble.name(), "create", "/greeting", "hello");
            says(story.plugin("cli", ensemble.name(), "get", "/greeting"), "hello");
            says(story.plugin("top", ensemble.name(), "paths", "--last=15m"), "/greeting");
            says(story.plugin("history", ensemble.name(), "/greeting"), "create");
            String successor = ensemble.followers().getFirst();
            says(story.transferLeadership(ensemble, successor), successor + " is now the leader");
            Map<String, String> before = ensemble.uids();
            says(story.plugin("restart", ensemble.name()), "restartedAt");
            Await.until(
                    "all to be restarted",
                    Scenario.ROLLOUT_TIMEOUT,
                    () -> {
                        List<String> old = ensemble.unchangedPods(before);
                        if (!old.isEmpty()) {
                            return old + " were not restarted yet";
                        }
                        return ensemble.missingForHealth(3);
                    });
            says(story.kubectl("describe", "ens", ensemble.name()), "MemberEvicted", "HandOver");
            story.say("cli, transfer-leader and restart did what they say");
        }

        void whatIsWrong() {
            EnsembleView broken = story.apply("broken", "{replicas: 1, version: 0.0.0-none}");
            Await.until(
                    "the reason in the status",
                    () -> broken.missing("Ready").contains("ImagePullFailed") ? "" : "not yet");
            String why = fails("why", "broken");
            story.say("kubectl ensemble why, without an image:\n" + why);
            says(why, "ended with 3", "ImagePullFailed", "0.0.0-none");
            says(fails("status", "nobody"), "there is no Ensemble nobody");
        }

        /// Returns the output of a command that must fail.
        private String fails(String... command) {
            return String.valueOf(
                    assertThrows(IllegalStateException.class, () -> story.plugin(command))
                            .getMessage());
        }
    }
}
