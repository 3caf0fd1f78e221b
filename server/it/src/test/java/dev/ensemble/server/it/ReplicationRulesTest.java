package dev.ensemble.server.it;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.fail;

import dev.ensemble.server.testkit.Repository;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// `docs/dev/rules.md` lists every rule, and the tests that it names exist.
final class ReplicationRulesTest {
    private static final Pattern NAMED = Pattern.compile("`(\\w+(?:Test|IT))(?:#(\\w+))?`");

    /// A safety rule is a section with a number, an invariant or trap is a row of a table.
    private static final Pattern RULE =
            Pattern.compile(
                    "^## (\\d+)\\. .*?(?=^## )|^\\| ([BC]\\d+) \\|.*?$",
                    Pattern.MULTILINE | Pattern.DOTALL);

    /// Returns the full text of each rule, by its id.
    private static Map<String, String> rules() throws IOException {
        String page = Files.readString(Repository.file("docs/dev/rules.md"));
        return RULE.matcher(page)
                .results()
                .collect(
                        Collectors.toMap(
                                rule -> rule.group(1) == null ? rule.group(2) : rule.group(1),
                                MatchResult::group,
                                (one, other) -> fail("twice: " + one + other),
                                LinkedHashMap::new));
    }

    @Test
    void everyRuleIsThereOnce() throws IOException {
        List<String> wanted = new ArrayList<>();
        IntStream.rangeClosed(1, 23).forEach(i -> wanted.add("" + i));
        IntStream.rangeClosed(1, 23).forEach(i -> wanted.add("B" + i));
        IntStream.rangeClosed(1, 26).forEach(i -> wanted.add("C" + i));
        assertEquals(wanted, List.copyOf(rules().keySet()));
    }

    @Test
    void everyNamedTestExists() throws IOException {
        Map<String, String> sources = testSources();
        List<String> missing = new ArrayList<>();
        for (String rule : rules().values()) {
            List<MatchResult> named = NAMED.matcher(rule).results().toList();
            assertFalse(named.isEmpty(), rule);
            for (MatchResult test : named) {
                String source = sources.get(test.group(1));
                if (source == null || !hasTest(source, test.group(2))) {
                    missing.add(test.group());
                }
            }
        }
        assertEquals(List.of(), missing);
    }

    /// Returns the source text of each test class of server and operator, by its simple name.
    private static Map<String, String> testSources() throws IOException {
        Map<String, String> sources = new HashMap<>();
        for (Path file : Repository.filesIn("src/test/java")) {
            String name = file.getFileName().toString().replace(".java", "");
            sources.merge(name, Files.readString(file), String::concat);
        }
        return sources;
    }

    /// @param method null if the whole class is meant
    static boolean hasTest(String source, @Nullable String method) {
        String named = method == null ? "\\w+" : method;
        return Pattern.compile(
                        "@(?:Parameterized)?Test\\b(?:(?!\\bvoid\\b).)*void " + named + "\\(",
                        Pattern.DOTALL)
                .matcher(source)
                .find();
    }
}
