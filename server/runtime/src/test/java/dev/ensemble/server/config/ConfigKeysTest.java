package dev.ensemble.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.testkit.Repository;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Compares the declarations of configuration keys with what is derived from them: the behavior of
/// the parser, the tables in the documentation and the operator's list.
///
/// After changing a declaration, copy the file that the failure message names over the other one.
final class ConfigKeysTest {
    private static final Path PAGE = Repository.file("docs/configuration.md");

    /// The operator does not link the server, so it has the declarations as a file.
    private static final Path OPERATOR_FILE =
            Repository.file(
                    "operator/api/src/main/resources/dev/ensemble/operator/api/config-keys.txt");

    /// Keys whose presence alone changes something, such as opening a port.
    private static final Set<String> CHANGES_BY_PRESENCE =
            Set.of("admin.serverPort", "admin.serverAddress", "metricsProvider.httpPort");

    /// The keys of this section are only read where TLS or a scheme needs them. The operator has
    /// fields of its own for most of them.
    private static final String CONDITIONAL = "TLS and authentication";

    private static Stream<ConfigKey> keysThatAreAlwaysRead() {
        return DeclaredKeys.SECTIONS.stream()
                .filter(section -> !section.heading().equals(CONDITIONAL))
                .flatMap(section -> section.keys().stream());
    }

    @Test
    void documentationHasEveryKey() throws IOException {
        String page = Files.readString(PAGE);
        String expected = page;
        for (DeclaredKeys.Section section : DeclaredKeys.SECTIONS) {
            expected =
                    withRows(
                            expected,
                            "### " + section.heading(),
                            section.keys().stream().map(ConfigKeysTest::row).toList());
        }
        var rejected = new ArrayList<String>();
        var unsupported = new ArrayList<String>();
        var withoutEffect = new ArrayList<String>();
        keysBySupport()
                .forEach((support, keys) -> {
                    String names =
                            keys.stream()
                                    .map(key -> "`" + key + "`")
                                    .collect(Collectors.joining(", "));
                    switch (support) {
                        case ConfigKeys.Support.Read _ -> {}
                        case ConfigKeys.Support.RejectedUnless(String valid, String instead) ->
                                rejected.add(row(names, valid, instead));
                        case ConfigKeys.Support.Unsupported(String behavior) ->
                                unsupported.add(row(names, behavior));
                        case ConfigKeys.Support.NotNeeded(String reason) ->
                                withoutEffect.add(row(names, reason));
                    }
                });
        expected = withRows(expected, "## Rejected keys", rejected);
        expected = withRows(expected, "## Unsupported keys", unsupported);
        expected = withRows(expected, "## Keys without effect", withoutEffect);
        assertSameText(PAGE, expected);
    }

    private static Map<ConfigKeys.Support, List<String>> keysBySupport() {
        var keys = new LinkedHashMap<ConfigKeys.Support, List<String>>();
        ConfigKeys.all()
                .forEach((key, support) ->
                        keys.computeIfAbsent(support, _ -> new ArrayList<>()).add(key));
        return keys;
    }

    private static String row(ConfigKey key) {
        String valid = key.values().description();
        if (key.values() instanceof ValidValues.IntRange(int _, int _, String unit)
                && !unit.isEmpty()) {
            valid += ", in " + unit;
        }
        return row(
                "`" + key.name() + "`",
                key.documentedDefault(),
                valid,
                key.is(ConfigKey.Trait.LIVE) ? "yes" : "",
                (key.is(ConfigKey.Trait.OURS) ? "*Ensemble only*: " : "")
                        + key.meaning().replace("](docs/", "]("));
    }

    private static String row(String... cells) {
        return Stream.of(cells)
                .map(cell -> cell.isEmpty() ? " " : " " + cell.replace("|", "\\|") + " ")
                .collect(Collectors.joining("|", "|", "|"));
    }

    /// Returns the page with the rows of the first table under a heading replaced.
    private static String withRows(String page, String heading, List<String> rows) {
        int from = page.indexOf("\n" + heading + "\n");
        int first = page.indexOf("\n| --- |", from);
        int begin = page.indexOf('\n', first + 1) + 1;
        int end = begin;
        while (page.startsWith("|", end)) {
            end = page.indexOf('\n', end) + 1;
        }
        assertTrue(from >= 0 && first >= 0, heading);
        return page.substring(0, begin) + String.join("\n", rows) + "\n" + page.substring(end);
    }

    /// The operator rejects a value that would stop a member, before any member gets it.
    @Test
    void operatorHasTheSameKeys() throws IOException {
        var lines = new ArrayList<String>();
        lines.add("# Made from the server's DeclaredKeys by its ConfigKeysTest. Do not edit it.");
        lines.add("secret " + ConfigKeys.SECRET);
        keysThatAreAlwaysRead()
                .forEach(key -> {
                    boolean live = key.is(ConfigKey.Trait.LIVE);
                    String values = values(key.values());
                    if (live || !values.equals("text")) {
                        lines.add((live ? "live " : "start ") + key.name() + " " + values);
                    }
                });
        ConfigKeys.all()
                .forEach((key, support) -> {
                    if (support instanceof ConfigKeys.Support.RejectedUnless(String valid, String _)
                            && !valid.isEmpty()) {
                        lines.add("start " + key + " words " + valid);
                    }
                });
        assertSameText(OPERATOR_FILE, String.join("\n", lines) + "\n");
    }

    private static String values(ValidValues values) {
        return switch (values) {
            case ValidValues.IntRange(int least, int most, String _) ->
                    "whole " + least + " " + most;
            case ValidValues.Decimal(boolean isFraction) -> isFraction ? "share" : "decimal";
            case ValidValues.OneOf(List<String> words) -> "words " + String.join(" ", words);
            case ValidValues.Text _ -> "text";
        };
    }

    private static void assertSameText(Path file, String expected) throws IOException {
        Path made = Path.of("target", "declared", file.getFileName().toString());
        Files.createDirectories(made.getParent());
        Files.writeString(made, expected);
        assertEquals(
                expected,
                Files.exists(file) ? Files.readString(file) : "",
                "%s differs from the declarations; the right text is in %s".formatted(file, made));
    }

    @Test
    void defaultsAreInForce(@TempDir Path directory) throws Exception {
        List<Object> defaultValue = settings(load(directory, ""));
        for (ConfigKey key : keysThatAreAlwaysRead().toList()) {
            if (key.defaultValue() != null && !CHANGES_BY_PRESENCE.contains(key.name())) {
                String line = key.name() + "=" + key.defaultValue();
                assertEquals(defaultValue, settings(load(directory, line)), line);
            }
        }
    }

    private static List<Object> settings(Config config) {
        return List.of(
                config.timing(),
                config.clients(),
                config.auth(),
                config.features().znodes(),
                config.storage(),
                config.features().sessions(),
                config.membership(),
                config.admin(),
                "" + config.monitoring().metrics(),
                "" + config.monitoring().pauses(),
                config.storage().fsyncWarningMillis());
    }

    @Test
    void onlyValidValuesAreAccepted(@TempDir Path directory) throws Exception {
        for (ConfigKey key : keysThatAreAlwaysRead().toList()) {
            Samples samples = Samples.of(key.values());
            String other =
                    switch (key.name()) {
                        case "minSessionTimeout" -> "maxSessionTimeout=2147483647\n";
                        case "heartbeatTimeoutMillis" -> "heartbeatMillis=50\n";
                        default -> "";
                    };
            for (String good : samples.good()) {
                load(directory, other + key.name() + "=" + good);
            }
            for (String bad : samples.bad()) {
                String message = rejection(directory, other + key.name() + "=" + bad);
                assertEquals(
                        "%s=%s is invalid: it must be %s"
                                .formatted(key.name(), bad, key.values().description()),
                        message);
            }
        }
    }

    private static Config load(Path directory, String lines) throws IOException, InvalidConfig {
        Path file = directory.resolve("zoo.cfg");
        Files.writeString(file, "clientPort=0\ndataDir=%s\n%s\n".formatted(directory, lines));
        return Config.load(file, OptionalInt.empty());
    }

    private static String rejection(Path directory, String lines) throws IOException {
        try {
            load(directory, lines);
            return "";
        } catch (InvalidConfig e) {
            return String.valueOf(e.getMessage());
        }
    }

    private record Samples(List<String> good, List<String> bad) {
        static Samples of(ValidValues values) {
            return switch (values) {
                case ValidValues.IntRange(int least, int most, String _) ->
                        new Samples(
                                List.of("" + least, "" + most),
                                List.of("" + (least - 1L), "" + (most + 1L), "x", ""));
                case ValidValues.Decimal(boolean isFraction) ->
                        isFraction
                                ? new Samples(
                                        List.of("0", "0.5", "1"),
                                        List.of("-0.1", "1.1", "NaN", "x"))
                                : new Samples(List.of("0.33", "1e-1"), List.of("NaN", "x"));
                case ValidValues.OneOf(List<String> words) -> new Samples(words, List.of("x", ""));
                case ValidValues.Text _ -> new Samples(List.of(), List.of());
            };
        }
    }

    @Test
    void keysAreDescribedInPlainText() {
        assertEquals(
                """
                readonlymode.enabled
                    default: false; allowed: true or false
                    a member without a leader serves read-only clients (docs/clients.md)
                """,
                KeyReference.describe("ReadOnlyMode"));
        assertTrue(KeyReference.describe("").contains("\nssl.quorum.keyStore.location\n"));
        assertEquals("", KeyReference.describe("no such key"));
    }

    @Test
    void secretsAreKnownByTheirNames() {
        assertEquals(
                Set.of(
                        "DigestAuthenticationProvider.superDigest",
                        "SASLAuthenticationProvider.superPassword",
                        "ssl.keyStore.password",
                        "ssl.trustStore.password",
                        "ssl.quorum.keyStore.password",
                        "ssl.quorum.trustStore.password"),
                ConfigKeys.names().stream()
                        .filter(ConfigKeys::isSecret)
                        .collect(Collectors.toSet()));
    }
}
