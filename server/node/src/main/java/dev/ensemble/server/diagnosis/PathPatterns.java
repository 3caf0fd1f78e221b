package dev.ensemble.server.diagnosis;

import dev.ensemble.server.client.activity.Operation;

import java.util.HexFormat;
import java.util.regex.Pattern;

/// Turns paths into patterns, so that the entries of a queue or a lock are counted together.
final class PathPatterns {
    /// All requests that are not listed separately.
    static final Operation OTHERS = new Operation("other", null);

    /// A UUID, kazoo's form of one, or a sequence number.
    private static final Pattern GENERATED =
            Pattern.compile(
                    "\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}|\\p{XDigit}{32}|\\d{10,}");

    private static final int SHORTEST_GENERATED = 10;

    private PathPatterns() {}

    /// Returns an operation with `*` in place of the generated parts of its path.
    static Operation of(Operation operation) {
        String path = operation.path();
        return path == null || !mayBeGenerated(path)
                ? operation
                : new Operation(operation.name(), GENERATED.matcher(path).replaceAll("*"));
    }

    /// A cheap check that avoids the regular expression for most paths.
    private static boolean mayBeGenerated(String path) {
        int run = 0;
        for (int i = 0; i < path.length() && run < SHORTEST_GENERATED; i++) {
            run = HexFormat.isHexDigit(path.charAt(i)) ? run + 1 : 0;
        }
        return run == SHORTEST_GENERATED;
    }

    /// Returns the next larger group: `/a/b/c`, then `/a/b/*`, `/a/*`, `/*` and [#OTHERS].
    static Operation group(Operation operation) {
        String path = operation.path();
        if (path == null) {
            return OTHERS;
        }
        int slash = path.lastIndexOf('/', path.length() - (path.endsWith("/*") ? 3 : 2));
        return slash < 0
                ? OTHERS
                : new Operation(operation.name(), path.substring(0, slash) + "/*");
    }
}
