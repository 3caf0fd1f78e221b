package dev.ensemble.server.diagnosis.api;

import java.util.List;
import java.util.Locale;

/// Formats numbers for display.
public final class Units {
    private static final List<String> BYTE_UNITS = List.of("KiB", "MiB", "GiB", "TiB");

    private Units() {}

    public static String hex(long id) {
        return "0x" + Long.toHexString(id);
    }

    public static String number(double value) {
        boolean isSmallFraction = Math.abs(value) < 10 && value != Math.rint(value);
        return String.format(Locale.ROOT, isSmallFraction ? "%.1f" : "%,.0f", value);
    }

    /// Returns a number with its noun, such as `1 session` or `1,200 sessions`.
    public static String count(long value, String noun) {
        return number((double) value) + " " + noun + (value == 1 ? "" : "s");
    }

    public static String bytes(double bytes) {
        double value = bytes;
        String unit = "B";
        for (int i = 0; i < BYTE_UNITS.size() && Math.abs(value) >= 1024; i++) {
            value /= 1024;
            unit = BYTE_UNITS.get(i);
        }
        return number(value) + " " + unit;
    }

    public static String duration(long millis) {
        long seconds = millis / 1000;
        if (seconds < 1) {
            return Math.max(0, millis) + " ms";
        } else if (seconds < 120) {
            return number(millis / 1000.0) + " s";
        } else if (seconds < 2 * 3600) {
            return seconds / 60 + " min";
        }
        return seconds < 48 * 3600 ? seconds / 3600 + " h" : seconds / (24 * 3600) + " days";
    }

    /// Rounds to one decimal place, which is enough for a rate.
    public static double rounded(double value) {
        return Math.round(value * 10) / 10.0;
    }
}
