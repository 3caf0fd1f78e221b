package dev.ensemble.server.diagnosis;

import java.util.Arrays;
import java.util.regex.Pattern;

/// The recipes of client libraries, as inferred from the names of their ephemeral sequential
/// znodes. The first constant that matches a name wins.
enum Recipe {
    CURATOR_READ_WRITE("Curator read-write lock", Kind.LOCK, "__READ__|__WRIT__"),
    KAZOO_LOCK("kazoo lock or election", Kind.LOCK, "__r?lock__"),
    CURATOR_LOCK("Curator lock or leader selector", Kind.LOCK, "^_c_\\p{XDigit}{8}-.*lock-"),
    LOCK("lock", Kind.LOCK, "lock-|^x-.*-"),
    CURATOR_LATCH("Curator leader latch", Kind.ELECTION, "latch-"),
    ELECTION("leader election", Kind.ELECTION, "(^|-)n_"),
    SEMAPHORE("semaphore", Kind.UNORDERED, "lease-"),
    OTHER("ephemeral znodes", Kind.UNORDERED, "");

    /// What the order of the znodes means.
    enum Kind {
        /// The first holds the lock, or all readers in front of the first writer.
        LOCK,
        /// The first leads. Others wait for as long as it lives, which is normal.
        ELECTION,
        UNORDERED
    }

    private static final int SEQUENCE_DIGITS = 10;

    /// Only this prefix of a longer name is matched.
    private static final int MAX_MATCHED_CHARS = 200;

    final String description;
    final Kind kind;
    private final Pattern names;

    Recipe(String description, Kind kind, String names) {
        this.description = description;
        this.kind = kind;
        this.names = Pattern.compile(names);
    }

    static Recipe of(String name) {
        if (sequenceOf(name) == Long.MAX_VALUE) {
            return OTHER;
        }
        String head = name.substring(0, Math.min(name.length(), MAX_MATCHED_CHARS));
        return Arrays.stream(values())
                .filter(recipe -> recipe.names.matcher(head).find())
                .findFirst()
                .orElse(OTHER);
    }

    static boolean isReader(String name) {
        return name.contains("__READ__") || name.contains("__rlock__");
    }

    /// Returns the number that ends a name; [Long#MAX_VALUE] if it is not sequential.
    static long sequenceOf(String name) {
        if (name.length() < SEQUENCE_DIGITS) {
            return Long.MAX_VALUE;
        }
        long number = 0;
        for (int i = name.length() - SEQUENCE_DIGITS; i < name.length(); i++) {
            char digit = name.charAt(i);
            if (digit < '0' || digit > '9') {
                return Long.MAX_VALUE;
            }
            number = 10 * number + (digit - '0');
        }
        return number;
    }
}
