package dev.ensemble.server.tool.diagnosis;

import dev.ensemble.server.admin.api.HistoryJson;

import org.jspecify.annotations.Nullable;

import java.time.Instant;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Locale;

/// Times as a user types and reads them, in the time zone of the command.
final class Times {
    static final String POINT =
            "a time (14:03, '2026-01-02 14:03:07', or ISO 8601 with a zone), an age (90s, 10m, 2h,"
                    + " 1d), a zxid (0x10000002a), or last-delete for just before the latest run of"
                    + " deletes";

    private static final DateTimeFormatter SHOWN =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSS", Locale.ROOT);

    private Times() {}

    /// Adds the zone to a local time. A time of day means its most recent occurrence. The member
    /// parses everything else.
    static @Nullable String withZone(@Nullable String point, ZonedDateTime now) {
        if (point == null) {
            return null;
        }
        try {
            if (point.matches("[0-9]{1,2}:[0-9:.]+")) {
                ZonedDateTime today =
                        now.with(LocalTime.parse(point.indexOf(':') == 1 ? "0" + point : point));
                return (today.isAfter(now) ? today.minusDays(1) : today).toInstant().toString();
            }
            return LocalDateTime.parse(point.replace(' ', 'T'))
                    .atZone(now.getZone())
                    .toInstant()
                    .toString();
        } catch (DateTimeParseException _) {
            return point;
        }
    }

    static @Nullable String withZone(@Nullable String point) {
        return withZone(point, ZonedDateTime.now(ZoneId.systemDefault()));
    }

    static String text(long millis) {
        return SHOWN.format(Instant.ofEpochMilli(millis).atZone(ZoneId.systemDefault()));
    }

    static String text(String zxid, @Nullable Long millis) {
        return millis == null ? zxid : zxid + " (" + text(millis) + ")";
    }

    static String beginLine(int member, HistoryJson.Begin begin) {
        return "The history of member "
                + member
                + " begins at "
                + text(begin.zxid(), begin.timeMillis())
                + ". Times are in "
                + ZoneId.systemDefault()
                + ".";
    }
}
