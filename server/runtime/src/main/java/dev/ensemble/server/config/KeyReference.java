package dev.ensemble.server.config;

import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Describes the configuration keys as plain text, for hosts without the documentation.
public final class KeyReference {
    private static final Pattern LINK = Pattern.compile("\\[([^]]*)]\\(([^)#]*)(#[^)]*)?\\)");

    private KeyReference() {}

    /// Returns two or three lines for each key whose name or meaning contains the word; empty if
    /// there is none.
    ///
    /// @param word case-insensitive; empty for all keys
    public static String describe(String word) {
        String wanted = word.toLowerCase(Locale.ROOT);
        return DeclaredKeys.SECTIONS.stream()
                .flatMap(section -> section.keys().stream())
                .flatMap(KeyReference::withMembers)
                .map(KeyReference::describe)
                .filter(text -> text.toLowerCase(Locale.ROOT).contains(wanted))
                .collect(Collectors.joining());
    }

    /// Returns each key of a family such as `ssl.*`, or the key itself.
    private static Stream<ConfigKey> withMembers(ConfigKey key) {
        if (!key.name().endsWith(".*")) {
            return Stream.of(key);
        }
        String prefix = key.name().substring(0, key.name().length() - 1);
        return DeclaredKeys.TLS.stream().map(each -> each.named(prefix + each.name()));
    }

    private static String describe(ConfigKey key) {
        var facts = new StringBuilder("default: ").append(withoutMarkdown(key.documentedDefault()));
        String valid = key.values().description();
        if (!valid.isEmpty()) {
            facts.append("; allowed: ").append(valid);
        }
        if (key.values() instanceof ValidValues.IntRange(int _, int _, String unit)
                && !unit.isEmpty()) {
            facts.append(", in ").append(unit);
        }
        if (key.is(ConfigKey.Trait.LIVE)) {
            facts.append("; changes take effect without a restart");
        }
        return Stream.of(facts.toString(), withoutMarkdown(key.meaning()))
                .filter(line -> !line.isEmpty())
                .map(line -> "    " + line + "\n")
                .collect(Collectors.joining("", key.name() + "\n", ""));
    }

    /// Replaces links by their text and the page, such as `read-only clients (docs/clients.md)`.
    private static String withoutMarkdown(String text) {
        return LINK.matcher(text)
                .replaceAll(
                        link -> link.group(2).isEmpty() ? "$1 (docs/configuration.md)" : "$1 ($2)")
                .replace("`", "");
    }
}
