package dev.ensemble.server.it;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.ensemble.server.testkit.Repository;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/// `behaviors.txt` lists every behavior once, and every test that it names exists.
final class BehaviorsTest {
    private static final int COUNT = 351;
    private static final int MOST_OPEN = 0;

    @Test
    void everyBehaviorIsListedOnce() throws IOException {
        assertEquals(
                IntStream.rangeClosed(1, COUNT).boxed().toList(),
                lines().stream().map(line -> Integer.valueOf(line.split(" ", 2)[0])).toList());
    }

    @Test
    void everyTestExists() throws IOException {
        List<Path> tests = Repository.filesIn("src/test/java");
        for (String line : lines()) {
            String what = line.split(" ", 2)[1];
            if (what.startsWith("- ") || isOpen(line)) {
                continue;
            }
            String[] parts = what.split("#", -1);
            assertEquals(2, parts.length, line);
            assertTrue(hasTest(tests, parts[0], parts[1]), line);
        }
    }

    /// A line without a test must state what is missing, and the number of such lines may only
    /// decrease.
    @Test
    void whatIsOpenIsToldAndGetsLess() throws IOException {
        List<String> open = lines().stream().filter(BehaviorsTest::isOpen).toList();
        System.out.println(open.size() + " of " + COUNT + " behaviors are open");
        assertEquals(MOST_OPEN, open.size(), () -> String.join("\n", open));
        for (String line : open) {
            assertTrue(line.split(" ", 3).length == 3, "say what is missing: " + line);
        }
    }

    private static boolean isOpen(String line) {
        String what = line.split(" ", 2)[1];
        return what.equals("open") || what.startsWith("open ");
    }

    private static boolean hasTest(List<Path> tests, String type, String method)
            throws IOException {
        String file = "dev/ensemble/server/" + type.replace('.', '/') + ".java";
        for (Path test : tests) {
            if (test.endsWith(file)) {
                return ReplicationRulesTest.hasTest(Files.readString(test), method);
            }
        }
        return false;
    }

    private static List<String> lines() throws IOException {
        try (InputStream in = BehaviorsTest.class.getResourceAsStream("/behaviors.txt")) {
            assertNotNull(in);
            return new String(in.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> !line.isBlank() && !line.startsWith("#"))
                    .toList();
        }
    }
}
