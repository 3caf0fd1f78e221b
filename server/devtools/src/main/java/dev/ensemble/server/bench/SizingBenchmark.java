package dev.ensemble.server.bench;

import dev.ensemble.server.bench.compare.CompareRows;

import picocli.CommandLine.Command;

import java.util.Set;

/// `ensemble bench sizing`: [CompareBenchmark] with other default rows.
@Command(
        name = "sizing",
        description =
                "Runs the rows of `compare` that help to size a server: capacity in the same heap,"
                        + " latency at a fixed rate, and start time.",
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class SizingBenchmark extends CompareBenchmark {
    @Override
    Set<CompareRows> defaultRows() {
        return CompareRows.forSizing();
    }
}
