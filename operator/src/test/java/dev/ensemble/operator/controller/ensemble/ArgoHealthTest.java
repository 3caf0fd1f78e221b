package dev.ensemble.operator.controller.ensemble;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/// Runs the documented health check for Argo CD with the interpreter `lua` or `lua5.1`, which is
/// the language version that Argo CD has.
final class ArgoHealthTest {
    private static final String BEGIN = "      health.lua: |\n";

    private static String interpreter = "";
    private static String check = "";

    @BeforeAll
    static void read() throws IOException {
        interpreter =
                Arrays.stream(System.getenv("PATH").split(File.pathSeparator, -1))
                        .flatMap(each -> List.of(each + "/lua5.1", each + "/lua").stream())
                        .filter(each -> new File(each).canExecute())
                        .findFirst()
                        .orElse("");
        assumeTrue(!interpreter.isEmpty(), "skipped: no lua5.1 on the PATH");
        String page = Files.readString(Path.of("../docs/kubernetes.md"));
        int from = page.indexOf(BEGIN) + BEGIN.length();
        check =
                page.substring(from, page.indexOf("```", from))
                        .lines()
                        .map(each -> each.isBlank() ? "" : each.substring(8))
                        .collect(Collectors.joining("\n"));
    }

    @ParameterizedTest(name = "{0} {1} {2}")
    @CsvSource(
            delimiter = '|',
            value = {
                "2 | True  AllMembersReady | False NotStalled    | Healthy",
                "2 | False RollingRestart  | False NotStalled    | Progressing",
                "2 | False Hibernated      | False NotStalled    | Suspended",
                "2 | False Planned         | False Planned       | Suspended",
                "2 | True  AllMembersReady | True  Invalid       | Degraded",
                "2 | False JobFailed       | True  JobFailed     | Degraded",
                "1 | True  AllMembersReady | True  Invalid       | Progressing",
            })
    void healthFollowsTheConditions(int observed, String ready, String stalled, String health)
            throws IOException, InterruptedException {
        assertEquals(
                health,
                run(
                        "{metadata={generation=2}, status={observedGeneration=%d, conditions={%s, %s}}}"
                                .formatted(
                                        observed,
                                        condition("Ready", ready),
                                        condition("Stalled", stalled))));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"{metadata={generation=1}}", "{metadata={generation=1}, status={}}"})
    void newObjectIsProgressing(String object) throws IOException, InterruptedException {
        assertEquals("Progressing", run(object));
    }

    private static String condition(String type, String state) {
        String[] parts = state.split(" +", -1);
        return "{type='%s', status='%s', reason='%s', message='m'}"
                .formatted(type, parts[0], parts[1]);
    }

    private static String run(String object) throws IOException, InterruptedException {
        String program =
                "obj = %s\nlocal function check()\n%s\nend\nio.write(check().status)\n"
                        .formatted(object, check);
        Process process = new ProcessBuilder(interpreter, "-").redirectErrorStream(true).start();
        try (var input = process.getOutputStream()) {
            input.write(program.getBytes(StandardCharsets.UTF_8));
        }
        String answer = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), answer);
        return answer;
    }
}
