package dev.ensemble.server.bench;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/// The groups of rows that `ensemble bench compare --rows` selects.
enum CompareRows {
    MEMORY,
    WRITES,
    READS,
    IDLE,
    WATCHES,
    STOPS,
    START,
    LOOPBACK_TLS,
    LATENCY,
    THROUGHPUT,
    FAILOVER,
    JOIN,
    FIVE_VOTERS,
    TLS;

    static Set<CompareRows> onLoopback() {
        return EnumSet.range(MEMORY, LOOPBACK_TLS);
    }

    static Set<CompareRows> withRoundTrip() {
        return EnumSet.range(LATENCY, TLS);
    }

    /// Returns the groups that a name on the command line stands for; none if it is unknown.
    static Set<CompareRows> named(String name) {
        return Arrays.stream(values())
                .filter(rows -> name.equals("all") || rows.toString().equals(name))
                .collect(Collectors.toSet());
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
