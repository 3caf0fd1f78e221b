package dev.ensemble.server.diagnosis;

import dev.ensemble.server.admin.query.Query;
import dev.ensemble.server.admin.query.QueryFailure;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.UUID;

/// The position of a row in an order by a number, then by name. Its text is a cursor.
public record RankedName(long rank, String name) implements Comparable<RankedName> {
    /// A name can be a megabyte long. Beyond this length its end is replaced with a hash, so that a
    /// page and its cursor stay small.
    public static final int MAX_NAME_CHARS = 512;

    public RankedName {
        if (name.length() > MAX_NAME_CHARS) {
            String hash = UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8)).toString();
            name = name.substring(0, MAX_NAME_CHARS - hash.length()) + hash;
        }
    }

    /// Returns the parameter `after`; null on the first page.
    public static @Nullable RankedName after(Query query) {
        String cursor = query.parameter("after");
        if (cursor == null) {
            return null;
        }
        int colon = cursor.indexOf(':');
        try {
            return new RankedName(
                    Long.parseLong(cursor.substring(0, Math.max(colon, 0))),
                    cursor.substring(colon + 1));
        } catch (NumberFormatException _) {
            throw QueryFailure.invalid("after", cursor, "the value of 'next' in the previous page");
        }
    }

    public boolean isAfter(@Nullable RankedName cursor) {
        return cursor == null || compareTo(cursor) > 0;
    }

    public String cursor() {
        return rank + ":" + name;
    }

    @Override
    public int compareTo(RankedName other) {
        return rank == other.rank ? name.compareTo(other.name) : Long.compare(rank, other.rank);
    }
}
