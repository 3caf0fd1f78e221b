package dev.ensemble.operator.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Valid values of keys in `zoo.cfg`, and which keys members reload at runtime. They are read from
/// `config-keys.txt`, which is generated from the server's declarations.
///
/// A running member rejects a file with an invalid value and keeps its configuration, but a member
/// that restarts with such a file does not start. Therefore the operator must reject such a value
/// before it reaches `zoo.cfg`.
@Internal
public final class LiveKeys {
    private static final Pattern WHOLE = Pattern.compile("[-+]?[0-9]{1,10}|0x[0-9a-fA-F]{1,8}");
    private static final AllowedValue ANYTHING = new AllowedValue("anything", any -> true);

    private static final Set<String> LIVE;
    private static final Map<String, AllowedValue> ALLOWED = new HashMap<>();
    private static final Pattern SECRET;

    static {
        List<List<String>> lines = read();
        LIVE =
                lines.stream()
                        .filter(line -> line.get(0).equals("live"))
                        .map(line -> line.get(1))
                        .collect(Collectors.toUnmodifiableSet());
        SECRET =
                lines.stream()
                        .filter(line -> line.get(0).equals("secret"))
                        .map(line -> Pattern.compile(line.get(1)))
                        .findFirst()
                        .orElseThrow();
        for (List<String> line : lines) {
            if (!line.get(0).equals("secret")) {
                ALLOWED.put(line.get(1), AllowedValue.parse(line.subList(2, line.size())));
            }
        }
        // Servers accept other values, but kubelet's probes and the operator need HTTP.
        ALLOWED.put(
                "admin.forceHttps",
                new AllowedValue(
                        "false, because probes and the operator use HTTP",
                        "false"::equalsIgnoreCase));
    }

    private LiveKeys() {}

    /// Returns the words of each line: `live`, `start` or `secret`, then the key or the pattern,
    /// then the valid values.
    private static List<List<String>> read() {
        try (InputStream file = LiveKeys.class.getResourceAsStream("config-keys.txt")) {
            return new String(Objects.requireNonNull(file).readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .map(line -> Arrays.asList(line.split(" ", -1)))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException("config-keys.txt in the operator's jar", e);
        }
    }

    /// The valid values of a key.
    ///
    /// @param description the valid values in words
    record AllowedValue(String description, Predicate<String> accepts) {
        private static AllowedValue parse(List<String> text) {
            List<String> values = text.subList(1, text.size());
            return switch (text.get(0)) {
                case "whole" ->
                        whole(Integer.parseInt(values.get(0)), Integer.parseInt(values.get(1)));
                case "share" -> decimal("a number from 0 to 1", n -> n >= 0 && n <= 1);
                case "decimal" -> decimal("a number", Double::isFinite);
                case "words" ->
                        new AllowedValue(
                                String.join(" or ", values),
                                word -> values.stream().anyMatch(word::equalsIgnoreCase));
                case "text" -> ANYTHING;
                default -> throw new IllegalStateException("config-keys.txt has " + text);
            };
        }

        private static AllowedValue whole(int least, int most) {
            return new AllowedValue(
                    most == Integer.MAX_VALUE
                            ? "an integer of at least " + least
                            : "an integer from " + least + " to " + most,
                    text -> {
                        OptionalLong number = LiveKeys.whole(text);
                        return number.isPresent()
                                && number.getAsLong() >= least
                                && number.getAsLong() <= most;
                    });
        }

        private static AllowedValue decimal(String says, Predicate<Double> holds) {
            return new AllowedValue(
                    says,
                    text -> {
                        try {
                            return holds.test(Double.valueOf(text));
                        } catch (NumberFormatException e) {
                            return false;
                        }
                    });
        }
    }

    /// Returns whether members reload this key at runtime.
    ///
    /// @param key with or without the prefix `zookeeper.`
    public static boolean contain(String key) {
        return LIVE.contains(withoutPrefix(key));
    }

    /// Returns the keys that members reload at runtime, without the prefix `zookeeper.`.
    public static Set<String> all() {
        return LIVE;
    }

    /// Returns whether the value of a key is a secret, which servers leave out of their hash.
    public static boolean isSecret(String key) {
        return SECRET.matcher(key).matches();
    }

    /// Parses an integer as servers do, decimal or hexadecimal with `0x`; empty if the text is not
    /// one.
    static OptionalLong whole(String text) {
        // `Long.decode` would read a number with leading zeros as octal; servers read it as
        // decimal.
        return WHOLE.matcher(text).matches()
                ? OptionalLong.of(Long.decode(text.replaceFirst("^([-+]?)0+(?=[0-9])", "$1")))
                : OptionalLong.empty();
    }

    /// Returns the valid values of a key; any value for an unknown key.
    static AllowedValue allowed(String key) {
        return ALLOWED.getOrDefault(withoutPrefix(key), ANYTHING);
    }

    private static String withoutPrefix(String key) {
        return key.startsWith("zookeeper.") ? key.substring("zookeeper.".length()) : key;
    }
}
