package dev.ensemble.server.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.util.stream.Collectors.toCollection;

import dev.ensemble.server.testkit.Repository;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Checks the formal model of the protocol with the configurations and the deliberate mistakes that
/// the tables in `docs/dev/model/README.md` list.
final class ProtocolModelTest {
    private static final Path MODEL = Repository.file("docs/dev/model/replication.pml");
    private static final Path PAGE = Repository.file("docs/dev/model/README.md");
    private static final int MAX_DEPTH = 1_000_000;

    /// @param entries replaces `ENTRIES` of the configuration, to shorten the search
    record Mistake(String rule, String name, String configuration, int entries, String invariant) {}

    private static Stream<MatchResult> find(String regex, Path file) throws IOException {
        return Pattern.compile(regex, Pattern.MULTILINE).matcher(Files.readString(file)).results();
    }

    /// Returns the parameters of each configuration, by its name.
    private static Map<String, String> configurations() throws IOException {
        var configurations = new LinkedHashMap<String, String>();
        find("^\\| (\\w+) \\| `(EPOCHS=[^`]+)` \\|", PAGE)
                .forEach(row -> configurations.put(row.group(1), row.group(2)));
        return configurations;
    }

    static List<String> parametersToCheck() throws IOException {
        String chosen = System.getProperty("ensemble.model");
        return chosen == null ? List.copyOf(configurations().values()) : List.of(chosen);
    }

    static List<Mistake> mistakes() throws IOException {
        return find("^\\| (\\d+) \\| `(\\w+)` \\| (\\w+) \\| (\\d) \\| (B\\d+) \\|", PAGE)
                .map(row ->
                        new Mistake(
                                row.group(1),
                                row.group(2),
                                row.group(3),
                                Integer.parseInt(row.group(4)),
                                row.group(5)))
                .toList();
    }

    private static Spin.Result check(
            Path directory, String parameters, int optimization, int maxDepth) throws Exception {
        Spin.assumeInstalled();
        return new Spin(MODEL, directory)
                .check(List.of(parameters.split(" ")), optimization, maxDepth);
    }

    @ParameterizedTest
    @MethodSource("parametersToCheck")
    void invariantsHoldInEveryState(String parameters, @TempDir Path directory) throws Exception {
        Spin.Result result = check(directory, parameters, 1, MAX_DEPTH);
        assertEquals(Spin.NO_VIOLATION, result.verdict(), result.report());
    }

    @ParameterizedTest
    @MethodSource("mistakes")
    void findsEveryMistake(Mistake mistake, @TempDir Path directory) throws Exception {
        String correct = Objects.requireNonNull(configurations().get(mistake.configuration()));
        // The violation is due to the mistake only if the correct model is checked at least as far.
        assertTrue(correct.matches(".*ENTRIES=[" + mistake.entries() + "-9].*"), correct);
        String parameters =
                correct.replaceFirst("ENTRIES=\\d", "ENTRIES=" + mistake.entries())
                        + " MISTAKE_"
                        + mistake.name();
        Spin.Result result = check(directory, parameters, 0, MAX_DEPTH);
        assertEquals(mistake.invariant(), result.verdict(), result.report());
    }

    @Test
    void searchThatReachesALimitDoesNotPass(@TempDir Path directory) throws Exception {
        Spin.Result result = check(directory, "EPOCHS=2 ENTRIES=1", 0, 30);
        assertEquals(Spin.INCOMPLETE, result.verdict(), result.report());
    }

    @Test
    void pageListsEveryMistakeOfTheModel() throws IOException {
        assertEquals(
                sorted(find("MISTAKE_(\\w+)", MODEL).map(name -> name.group(1))),
                sorted(mistakes().stream().map(Mistake::name)));
    }

    @Test
    void everyRuleThatNamesThisTestHasAMistake() throws IOException {
        Set<String> rules =
                sorted(
                        find("(?s)^## (\\d+)\\. .*?(?=^## )", Repository.file("docs/dev/rules.md"))
                                .filter(rule -> rule.group().contains("`ProtocolModelTest`"))
                                .map(rule -> rule.group(1)));
        assertFalse(rules.isEmpty());
        assertEquals(rules, sorted(mistakes().stream().map(Mistake::rule)));
    }

    private static Set<String> sorted(Stream<String> names) {
        return names.collect(toCollection(TreeSet::new));
    }
}
