package dev.ensemble.server.bench.compare;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/// The groups of rows that `ensemble bench compare --rows` selects.
public enum CompareRows {
    MEMORY,
    WRITES,
    READS,
    FIXED_RATE,
    IDLE,
    WATCHES,
    STOPS,
    START,
    MAX_WATCHES,
    MAX_ZNODES,
    MAX_CONNECTIONS,
    LOOPBACK_TLS,
    LATENCY,
    THROUGHPUT,
    FAILOVER,
    JOIN,
    FIVE_VOTERS,
    TLS;

    public static Set<CompareRows> onLoopback() {
        return EnumSet.range(MEMORY, LOOPBACK_TLS);
    }

    public static Set<CompareRows> withRoundTrip() {
        return EnumSet.range(LATENCY, TLS);
    }

    public static Set<CompareRows> forSizing() {
        return EnumSet.of(FIXED_RATE, START, MAX_WATCHES, MAX_ZNODES, MAX_CONNECTIONS);
    }

    /// Returns the groups that a name on the command line stands for; none if it is unknown.
    public static Set<CompareRows> named(String name) {
        return Arrays.stream(values())
                .filter(rows -> name.equals("all") || rows.toString().equals(name))
                .collect(Collectors.toSet());
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
