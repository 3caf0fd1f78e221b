package dev.ensemble.operator.controller.ensemble;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.kube.EventRecorder;
import dev.ensemble.operator.plan.BackupReason;
import dev.ensemble.operator.plan.ConditionReason;
import dev.ensemble.operator.plan.ZnodeReason;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Compares the documentation with the reasons, events, metrics and alerts in the code.
final class DocsTest {
    private static final Path PAGE = Path.of("../docs/kubernetes-reference.md");
    private static final Path ALERTS = Path.of("../docs/troubleshooting.md");

    private static List<String> rows(String heading) throws IOException {
        String page = Files.readString(PAGE);
        int from = page.indexOf("\n## " + heading + "\n");
        int to = page.indexOf("\n## ", from + 1);
        return page.substring(from, to).lines().filter(line -> line.startsWith("| `")).toList();
    }

    @Test
    void pageListsAllReasons() throws IOException {
        assertEquals(
                Arrays.stream(ConditionReason.values())
                        .map(each -> "| `%s` | %s |".formatted(each, each.meaning()))
                        .toList(),
                rows("Reasons"));
    }

    @Test
    void pageListsAllBackupReasons() throws IOException {
        assertEquals(
                Arrays.stream(BackupReason.values())
                        .map(each -> "| `%s` | %s |".formatted(each, each.meaning()))
                        .toList(),
                rows("Reasons of backups"));
    }

    @Test
    void pageListsAllZnodeReasons() throws IOException {
        assertEquals(
                Arrays.stream(ZnodeReason.values())
                        .map(each -> "| `%s` | %s |".formatted(each, each.meaning()))
                        .toList(),
                rows("Reasons of znodes"));
    }

    @Test
    void pageListsAllEvents() throws IOException {
        assertEquals(
                Arrays.stream(EventRecorder.EventReason.values())
                        .map(each ->
                                "| `%s` | %s | %s |".formatted(each, each.type(), each.meaning()))
                        .toList(),
                rows("Events"));
    }

    /// Every alert needs a runbook, and may use only metrics that exist.
    @Test
    void everyAlertHasARunbookAndKnownMetrics() throws IOException {
        String alerts = Files.readString(Path.of("../charts/ensemble-operator/alerts.yaml"));
        List<String> names = found("alert: (\\w+)", alerts);
        assertEquals(names, found("(?m)^## (Ensemble\\w+)$", Files.readString(ALERTS)));
        assertEquals(
                names.stream().map(each -> each.toLowerCase(Locale.ROOT)).toList(),
                found("runbook_url: docs/troubleshooting\\.md#(\\w+)", alerts));
        String metrics = String.join("\n", rows("Metrics"));
        for (String expression : found("expr: (.*)", alerts)) {
            List<String> used = found("(ensemble_\\w+)", expression);
            // The server's ServerNodeTest checks the metrics of members.
            assertTrue(!used.isEmpty() || expression.contains("{ensemble!=\"\"}"), expression);
            used.forEach(each -> assertTrue(metrics.contains("| `" + each + "`"), each));
        }
    }

    /// An on-call engineer may have kubectl without the plugin, and the server's image contains no
    /// other programs.
    @Test
    void runbooksUseOnlyKubectl() throws IOException {
        Set<String> verbs =
                Set.of(
                        "apply",
                        "delete",
                        "describe",
                        "exec",
                        "get",
                        "logs",
                        "patch",
                        "port-forward");
        String text = Files.readString(ALERTS);
        List<String> used = found("kubectl ([a-z-]+)", text);
        assertTrue(verbs.containsAll(used), used::toString);
        assertEquals(
                found("kubectl exec (\\S+)", text).size(),
                found("kubectl exec .+ -- /opt/ensemble/bin/ensemble-server (cli)", text).size());
    }

    /// Without `honorLabels` Prometheus replaces the ensemble's namespace by the operator's.
    @Test
    void operatorMetricsKeepTheirNamespaceLabel() throws IOException {
        String monitors =
                Files.readString(Path.of("../charts/ensemble-operator/templates/monitoring.yaml"));
        List<String> honoring =
                Arrays.stream(monitors.split("- port: ", -1))
                        .filter(each -> each.contains("honorLabels: true"))
                        .map(each -> each.lines().findFirst().orElseThrow())
                        .toList();
        assertEquals(List.of("http"), honoring);
    }

    private static List<String> found(String pattern, String text) {
        return Pattern.compile(pattern).matcher(text).results().map(each -> each.group(1)).toList();
    }

    @Test
    void pageListsAllMetrics() throws IOException {
        List<String> named = new ArrayList<>();
        for (String row : rows("Metrics")) {
            var name = Pattern.compile("^\\| `(\\w+?)(_total)?`").matcher(row);
            if (name.find()) {
                named.add(name.group(1));
            }
        }
        assertEquals(
                Stream.of(
                                EnsembleMetrics.QUORUM,
                                EnsembleMetrics.VOTERS,
                                EnsembleMetrics.CAN_LOSE,
                                EnsembleMetrics.CERTIFICATE,
                                EnsembleMetrics.BACKUP_CURRENT,
                                EnsembleMetrics.BACKUP_TIME,
                                EnsembleMetrics.BACKUPS,
                                EnsembleMetrics.WAITING,
                                EnsembleMetrics.RESTARTS,
                                EnsembleMetrics.LEADER_CHANGES,
                                EnsembleMetrics.WRITES)
                        .toList(),
                named);
    }
}
