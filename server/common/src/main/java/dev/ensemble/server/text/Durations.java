package dev.ensemble.server.text;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Parses durations such as `90s`, `10m`, `2h` and `1d`.
public final class Durations {
    private static final Pattern DURATION = Pattern.compile("([0-9]{1,7})([smhd])");

    private Durations() {}

    /// Returns null if the text is not a duration.
    public static @Nullable Duration parse(String text) {
        Matcher parts = DURATION.matcher(text);
        if (!parts.matches()) {
            return null;
        }
        long number = Long.parseLong(parts.group(1));
        return switch (parts.group(2)) {
            case "s" -> Duration.ofSeconds(number);
            case "m" -> Duration.ofMinutes(number);
            case "h" -> Duration.ofHours(number);
            default -> Duration.ofDays(number);
        };
    }

    /// Parses the value of an option, which must be from `1s` to `max`.
    ///
    /// @throws IllegalArgumentException with a message for the user
    public static Duration ofOption(String option, String text, String max) {
        Duration value = parse(text);
        if (value == null || value.isZero() || value.compareTo(parse(max)) > 0) {
            throw new IllegalArgumentException(
                    "invalid %s '%s': expected a duration from 1s to %s"
                            .formatted(option, text, max));
        }
        return value;
    }
}
