package dev.ensemble.operator.status;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/// Compares the documentation's table of conditions with the code.
final class ConditionsDocsTest {
    @Test
    void documentationListsEveryCondition() throws IOException {
        String page = Files.readString(Path.of("../docs/kubernetes-reference.md"));
        assertEquals(
                Arrays.stream(Conditions.Type.values())
                        .map(each -> "| `%s` | %s |".formatted(each, each.meaning()))
                        .toList(),
                page.substring(0, page.indexOf("\n## "))
                        .lines()
                        .filter(line -> line.startsWith("| `"))
                        .toList());
    }
}
