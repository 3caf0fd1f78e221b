package dev.ensemble.operator.controller.ensemble;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import org.junit.jupiter.api.Test;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Checks the chart's alerts with Prometheus' own `promtool`, if it is installed.
final class AlertsTest {
    private static final String ALERTS = "../charts/ensemble-operator/alerts.yaml";
    private static final String CASES = "src/test/resources/alerts.test.yaml";

    @Test
    void everyAlertHasACaseInWhichItFiresAndEnds() throws IOException {
        String cases = Files.readString(Path.of(CASES));
        Set<String> alerts = found("alert: (\\w+)", Files.readString(Path.of(ALERTS)));
        assertFalse(alerts.isEmpty());
        assertEquals(
                alerts, found("- alertname: (\\w+)\\s+eval_time: \\w+\\s+exp_alerts:\\n", cases));
        for (String alert : alerts) {
            String end =
                    cases.substring(
                            cases.lastIndexOf("- alertname: " + alert + "\n"), cases.length());
            assertFalse(
                    found(
                                    "\\{(alertname: %s), eval_time: \\w+, exp_alerts: \\[]}"
                                            .formatted(alert),
                                    end)
                            .isEmpty(),
                    () -> alert + " does not end");
        }
    }

    private static Set<String> found(String pattern, String text) {
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .map(each -> each.group(1))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    @Test
    void alertsFireAndEnd() throws IOException, InterruptedException {
        String promtool =
                Arrays.stream(System.getenv("PATH").split(File.pathSeparator, -1))
                        .map(each -> each + "/promtool")
                        .filter(each -> new File(each).canExecute())
                        .findFirst()
                        .orElse("");
        assumeTrue(!promtool.isEmpty(), "skipped: no promtool on the PATH");
        run(List.of(promtool, "check", "rules", ALERTS));
        run(List.of(promtool, "test", "rules", CASES));
    }

    private static void run(List<String> command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String answer = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), answer);
    }
}
