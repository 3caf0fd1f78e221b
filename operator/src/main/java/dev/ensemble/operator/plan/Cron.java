package dev.ensemble.operator.plan;

import dev.ensemble.operator.api.EnsembleSpec.MaintenanceWindow;

import org.jspecify.annotations.Nullable;

import java.time.DateTimeException;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// Evaluates cron expressions, for maintenance windows and backup schedules.
public final class Cron {
    private static final long MAX_WINDOW_SECONDS = 24 * 3600;

    /// The shorthands of Kubernetes' CronJobs.
    private static final Map<String, String> SHORTHANDS =
            Map.of(
                    "@hourly",
                    "0 * * * *",
                    "@daily",
                    "0 0 * * *",
                    "@midnight",
                    "0 0 * * *",
                    "@weekly",
                    "0 0 * * 0",
                    "@monthly",
                    "0 0 1 * *",
                    "@yearly",
                    "0 0 1 1 *",
                    "@annually",
                    "0 0 1 1 *");

    private static final Field MINUTE = new Field("minute", 0, 59, List.of());
    private static final Field HOUR = new Field("hour", 0, 23, List.of());
    private static final Field DAY = new Field("day of the month", 1, 31, List.of());
    private static final Field MONTH =
            new Field(
                    "month",
                    1,
                    12,
                    List.of(
                            "JAN", "FEB", "MAR", "APR", "MAY", "JUN", "JUL", "AUG", "SEP", "OCT",
                            "NOV", "DEC"));
    private static final Field WEEKDAY =
            new Field(
                    "day of the week",
                    0,
                    7,
                    List.of("SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"));

    private Cron() {}

    /// Returns a message that names the windows if all of them are closed; null if one is open or
    /// none is given.
    public static @Nullable String closedWindow(
            @Nullable List<MaintenanceWindow> windows, Instant now) {
        if (windows == null || windows.isEmpty()) {
            return null;
        }
        return windows.stream().anyMatch(each -> isOpen(each, now))
                ? null
                : "a maintenance window to open ("
                        + String.join(
                                "; ",
                                windows.stream()
                                        .map(each -> each.cronExpression() + " " + each.zone())
                                        .toList())
                        + ")";
    }

    private static boolean isOpen(MaintenanceWindow window, Instant now) {
        Schedule times = parse(window);
        long seconds = Math.min(window.durationSeconds(), MAX_WINDOW_SECONDS);
        ZonedDateTime minute = now.atZone(ZoneId.of(window.zone())).truncatedTo(ChronoUnit.MINUTES);
        for (ZonedDateTime at = minute;
                ChronoUnit.SECONDS.between(at.toInstant(), now) < seconds;
                at = at.minusMinutes(1)) {
            if (times.matches(at)) {
                return true;
            }
        }
        return false;
    }

    /// Returns what is wrong with a maintenance window; null if it is valid.
    public static @Nullable String problem(MaintenanceWindow window) {
        try {
            ZoneId.of(window.zone());
        } catch (DateTimeException e) {
            return "timeZone '%s' is invalid; expected a time zone such as Europe/Berlin"
                    .formatted(window.zone());
        }
        if (window.durationSeconds() > MAX_WINDOW_SECONDS) {
            return "duration '%s' is invalid; expected at most 24h".formatted(window.duration());
        }
        try {
            parse(window);
            return null;
        } catch (IllegalArgumentException e) {
            return "schedule '%s' is invalid: %s"
                    .formatted(window.cronExpression(), e.getMessage());
        }
    }

    /// Returns what is wrong with a cron expression or its time zone; null if both are valid.
    public static @Nullable String problem(String cron, String tz) {
        return problem(new MaintenanceWindow(cron, "1m", tz));
    }

    /// Returns the latest time after `since` and not after `now` that a cron expression matches;
    /// null if there is none.
    public static @Nullable Instant lastTime(String cron, String tz, Instant since, Instant now) {
        Schedule times = parse(new MaintenanceWindow(cron, "1m", tz));
        ZonedDateTime minute = now.atZone(ZoneId.of(tz)).truncatedTo(ChronoUnit.MINUTES);
        for (ZonedDateTime at = minute; at.toInstant().isAfter(since); at = at.minusMinutes(1)) {
            if (times.matches(at)) {
                return at.toInstant();
            }
        }
        return null;
    }

    /// Returns the first time after `now` that a cron expression matches; `latest` if there is none
    /// before.
    public static Instant nextTime(String cron, String tz, Instant now, Instant latest) {
        Schedule times = parse(new MaintenanceWindow(cron, "1m", tz));
        ZonedDateTime minute = now.atZone(ZoneId.of(tz)).truncatedTo(ChronoUnit.MINUTES);
        for (ZonedDateTime at = minute.plusMinutes(1);
                at.toInstant().isBefore(latest);
                at = at.plusMinutes(1)) {
            if (times.matches(at)) {
                return at.toInstant();
            }
        }
        return latest;
    }

    private static Schedule parse(MaintenanceWindow window) {
        String text = window.cronExpression().strip();
        String[] fields = SHORTHANDS.getOrDefault(text, text).replace('?', '*').split(" +", -1);
        if (fields.length != 5) {
            throw new IllegalArgumentException(
                    text.startsWith("@")
                            ? "expected @hourly, @daily, @weekly, @monthly or @yearly"
                            : "it must have five fields");
        }
        BitSet days = WEEKDAY.parse(fields[4]);
        if (days.get(7)) {
            days.set(0);
        }
        return new Schedule(
                MINUTE.parse(fields[0]),
                HOUR.parse(fields[1]),
                DAY.parse(fields[2]),
                MONTH.parse(fields[3]),
                days,
                fields[2].startsWith("*"),
                fields[4].startsWith("*"));
    }

    /// One of the five fields of an expression.
    ///
    /// @param names names of the values, starting at `min`
    private record Field(String name, int min, int max, List<String> names) {
        BitSet parse(String text) {
            BitSet values = new BitSet();
            for (String part : text.split(",", -1)) {
                String[] step = part.split("/", -1);
                String[] range = step[0].split("-", -1);
                if (step.length > 2 || range.length > 2) {
                    throw invalid(part);
                }
                boolean all = step[0].equals("*");
                int from = all ? min : value(part, range[0]);
                int to =
                        all || (range.length == 1 && step.length == 2)
                                ? max
                                : value(part, range[range.length - 1]);
                // Sunday is 0 and 7, so that a range may end with it.
                if (from > to && range[range.length - 1].equalsIgnoreCase("SUN")) {
                    to = max;
                }
                int by = step.length == 2 ? number(part, step[1], 1) : 1;
                if (from > to) {
                    throw invalid(part);
                }
                for (int i = from; i <= to; i += by) {
                    values.set(i);
                }
            }
            return values;
        }

        private int value(String part, String text) {
            int index = names.indexOf(text.toUpperCase(Locale.ROOT));
            return index >= 0 ? min + index : number(part, text, min);
        }

        private int number(String part, String text, int least) {
            int number = text.matches("[0-9]{1,2}") ? Integer.parseInt(text) : -1;
            if (number < least || number > max) {
                throw invalid(part);
            }
            return number;
        }

        private IllegalArgumentException invalid(String part) {
            String named =
                    names.isEmpty()
                            ? ""
                            : ", %s to %s".formatted(names.getFirst(), names.getLast());
            return new IllegalArgumentException(
                    "'%s' is not a valid %s; expected %d to %d%s, '*', lists, ranges and steps"
                            .formatted(part, name, min, max, named));
        }
    }

    /// The values that a cron expression matches. As in crontab, if both the day of the month and
    /// the day of the week are restricted, one of them must match.
    private record Schedule(
            BitSet minutes,
            BitSet hours,
            BitSet daysOfMonth,
            BitSet months,
            BitSet daysOfWeek,
            boolean anyDayOfMonth,
            boolean anyDayOfWeek) {
        boolean matches(ZonedDateTime at) {
            boolean day = daysOfMonth.get(at.getDayOfMonth());
            int number = at.getDayOfWeek() == DayOfWeek.SUNDAY ? 0 : at.getDayOfWeek().getValue();
            boolean weekday = daysOfWeek.get(number);
            boolean fits = (anyDayOfMonth || anyDayOfWeek) ? day && weekday : day || weekday;
            return fits
                    && minutes.get(at.getMinute())
                    && hours.get(at.getHour())
                    && months.get(at.getMonthValue());
        }
    }
}
