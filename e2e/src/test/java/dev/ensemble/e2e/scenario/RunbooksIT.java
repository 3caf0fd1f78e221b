package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Operator;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/// Every command of `docs/troubleshooting.md` works as written, in the order of the page. After
/// those that restart members, the ensemble becomes healthy again. The API server also validates
/// the manifests in `examples/kubernetes`.
@ExtendWith(ScenarioExtension.class)
class RunbooksIT {
    private static final Pattern BLOCK = Pattern.compile("```sh\n(.*?)```", Pattern.DOTALL);
    private static final Pattern PLACEHOLDER = Pattern.compile("\\b[A-Z]{3,}\\b");

    private static final String BACKUPS =
            """
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: backups}
            spec:
              accessModes: [ReadWriteOnce]
              resources: {requests: {storage: 1Gi}}
            ---
            apiVersion: ensemble.dev/v1alpha1
            kind: EnsembleBackup
            metadata: {name: now}
            spec:
              ensemble: orders
              destination: {claim: {name: backups}}
            ---
            apiVersion: ensemble.dev/v1alpha1
            kind: EnsembleBackupSchedule
            metadata: {name: yearly}
            spec:
              ensemble: orders
              cron: "0 0 1 1 *"
              destination: {claim: {name: backups}}
            """;

    @Test
    void everyCommandWorks(Scenario story) throws IOException {
        story.kubectl(
                "apply",
                "--dry-run=server",
                "--validate=strict",
                "-f",
                story.settings().home().resolve("examples/kubernetes").toString());
        EnsembleView ensemble = story.orders(3);
        story.awaitHealthy(ensemble, 3);
        story.applyYaml(BACKUPS);
        story.kubectl(
                "wait",
                "--for=jsonpath={.status.phase}=Complete",
                "ensbak/now",
                Scenario.TIMEOUT_OPTION);
        Map<String, String> names =
                Map.of(
                        "NAMESPACE",
                        story.namespace(),
                        "NAME",
                        ensemble.name(),
                        "POD",
                        ensemble.name() + "-1",
                        "SCHEDULE",
                        "yearly",
                        "BACKUP",
                        "now");
        List<String> commands = commands(story);
        assertFalse(commands.isEmpty());
        for (String command : commands) {
            Map<String, String> pods = ensemble.uids();
            String output = story.shell(replaced(command, names));
            story.say(command + "\n" + output);
            if (command.startsWith("kubectl delete pod ")) {
                story.awaitHealthy(ensemble, 3);
            } else if (command.contains("restartedAt")) {
                ensemble.awaitRollout("the end of the restart", pods, 3);
            }
        }
    }

    /// Returns the commands for a cluster. Those for hosts without Kubernetes do not use `kubectl`.
    private static List<String> commands(Scenario story) throws IOException {
        String page = Files.readString(story.settings().home().resolve("docs/troubleshooting.md"));
        return BLOCK.matcher(page)
                .results()
                .flatMap(block -> block.group(1).lines())
                .filter(command -> command.contains("kubectl"))
                .toList();
    }

    /// The operator under test has a different release name than the one in the manual.
    private static String replaced(String command, Map<String, String> names) {
        return PLACEHOLDER
                .matcher(command)
                .replaceAll(name -> names.getOrDefault(name.group(), name.group()))
                .replace("deploy/ensemble-operator", "deploy/" + Operator.ACCOUNT)
                .replace("ensemble-system", Operator.NAMESPACE);
    }
}
