package dev.ensemble.server.admin.history;

import dev.ensemble.server.admin.api.HistoryJson;
import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.history.LastDelete;
import dev.ensemble.server.history.Position;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.history.HistoryUnavailableException;
import dev.ensemble.server.store.history.HistoryView;
import dev.ensemble.server.text.Durations;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/// Parses points in history and the cursors of these routes.
final class Points {
    static final String LAST_DELETE = "last-delete";

    private static final Pattern ZXID =
            Pattern.compile("0x(\\p{XDigit}{1,15}|[0-7]\\p{XDigit}{15})");

    private Points() {}

    /// Returns the zxid of a point, which must be within the history.
    static long zxid(HistoryView view, String name, String point, String path) throws IOException {
        long zxid = zxidOrEarlier(view, name, point, path);
        if (zxid < view.begin()) {
            Long millis = view.timeOf(view.begin());
            boolean isRun = point.equals(LAST_DELETE);
            throw HistoryUnavailableException.gone(
                    (isRun ? "the last run of deletes may have begun" : point + " is")
                            + " before the history of this member, which begins at "
                            + Zxid.text(view.begin())
                            + (millis == null ? "" : " (" + Instant.ofEpochMilli(millis) + ")")
                            + (isRun ? "; name that zxid for what still existed then" : ""));
        }
        return zxid;
    }

    /// Returns the zxid of a point or, if the history does not go back that far, some zxid before
    /// its start.
    static long zxidOrEarlier(HistoryView view, String name, String point, String path)
            throws IOException {
        if (point.equals(LAST_DELETE)) {
            long zxid = LastDelete.zxidBefore(view, path);
            if (zxid < 0) {
                throw new QueryFailure(
                        404,
                        "history has no delete of a persistent znode at or below "
                                + path
                                + "; it begins at "
                                + Zxid.text(view.begin()));
            }
            return zxid;
        }
        if (!ZXID.matcher(point).matches()) {
            return view.zxidAt(millis(name, point));
        }
        long zxid = Long.parseLong(point.substring(2), 16);
        if (zxid > view.tree().zxid()) {
            throw QueryFailure.invalid(
                    name, point, "a zxid up to the latest one, " + Zxid.text(view.tree().zxid()));
        }
        return zxid;
    }

    private static long millis(String name, String point) {
        long now = System.currentTimeMillis();
        Duration age = Durations.parse(point);
        if (age != null) {
            return now - age.toMillis();
        }
        try {
            long millis = OffsetDateTime.parse(point).toInstant().toEpochMilli();
            if (millis > now + TimeUnit.MINUTES.toMillis(1)) {
                throw QueryFailure.invalid(
                        name, point, "a time in the past; it is now " + Instant.ofEpochMilli(now));
            }
            return millis;
        } catch (DateTimeException | ArithmeticException _) {
            throw QueryFailure.invalid(
                    name,
                    point,
                    "a zxid such as 0x10000002a, a time such as 2026-01-02T14:03:00Z, an age such"
                            + " as 90s, 10m, 2h or 1d, or "
                            + LAST_DELETE);
        }
    }

    static HistoryJson.Begin begin(HistoryView view) throws IOException {
        return new HistoryJson.Begin(Zxid.text(view.begin()), view.timeOf(view.begin()));
    }

    static @Nullable String cursor(@Nullable Position position) {
        return position == null ? null : Long.toHexString(position.zxid()) + "." + position.index();
    }

    static Position position(@Nullable String cursor) {
        if (cursor == null) {
            return Position.END;
        }
        if (!cursor.matches("([0-9a-f]{1,15}|[0-7][0-9a-f]{15})\\.[0-9]{1,9}")) {
            throw invalidCursor(cursor);
        }
        int dot = cursor.indexOf('.');
        return new Position(
                Long.parseLong(cursor, 0, dot, 16), Integer.parseInt(cursor.substring(dot + 1)));
    }

    static QueryFailure invalidCursor(String cursor) {
        return QueryFailure.invalid("cursor", cursor, "the value of 'next' in the previous reply");
    }
}
