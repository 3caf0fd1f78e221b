package dev.ensemble.server.config;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/// Finds the configuration key that an unknown one most likely means.
final class KeySpelling {
    /// Values that turn a protection off.
    private static final Set<String> OFF_VALUES =
            Set.of("", "false", "no", "none", "off", "0", "-1");

    private KeySpelling() {}

    /// Returns the known key that an unknown one stands for, or null if none is close. A match is
    /// another name for the key, the same letters in another case, the same words in another order,
    /// or a similar spelling.
    static @Nullable String nearest(String key) {
        String wanted = key.toLowerCase(Locale.ROOT);
        String other = ConfigKeys.byWrongName(wanted);
        if (other != null) {
            return other;
        }
        List<String> names = ConfigKeys.names();
        for (String known : names) {
            if (words(known).equals(words(key))) {
                return known;
            }
        }
        int allowed = Math.max(2, key.length() / 3);
        String nearest = null;
        for (String known : names) {
            int distance = distance(wanted, known.toLowerCase(Locale.ROOT));
            if (distance <= allowed) {
                nearest = known;
                allowed = distance - 1;
            }
        }
        return nearest;
    }

    /// Returns whether an unknown key was clearly meant to protect something.
    ///
    /// @param nearest the known key with the most similar name
    static boolean isMisspeltProtection(String key, String value, String nearest) {
        return ConfigKeys.protects(nearest)
                && !OFF_VALUES.contains(value.toLowerCase(Locale.ROOT))
                && (words(key).equals(words(nearest))
                        || distance(key.toLowerCase(Locale.ROOT), nearest.toLowerCase(Locale.ROOT))
                                <= 2);
    }

    /// Returns the words of a key in lower case, sorted, so that `tickTime` and `time.tick` are
    /// equal.
    private static List<String> words(String key) {
        return Arrays.stream(key.split("[._-]|(?<=[a-z0-9])(?=[A-Z])", -1))
                .map(word -> word.toLowerCase(Locale.ROOT))
                .sorted()
                .toList();
    }

    /// Returns the Levenshtein distance.
    private static int distance(String a, String b) {
        int[] previous = new int[b.length() + 1];
        for (int j = 0; j <= b.length(); j++) {
            previous[j] = j;
        }
        for (int i = 1; i <= a.length(); i++) {
            int[] row = new int[b.length() + 1];
            row[0] = i;
            for (int j = 1; j <= b.length(); j++) {
                int change = previous[j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                row[j] = Math.min(change, 1 + Math.min(previous[j], row[j - 1]));
            }
            previous = row;
        }
        return previous[b.length()];
    }
}
