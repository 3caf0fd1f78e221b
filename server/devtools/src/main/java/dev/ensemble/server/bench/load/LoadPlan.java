package dev.ensemble.server.bench.load;

import dev.ensemble.server.shell.client.ConnectString;

import java.time.Duration;
import java.util.List;

/// The parameters of a load test.
///
/// @param where servers, over which the connections are spread evenly
/// @param znodes number of znodes, each used equally often
/// @param warmUp time before the measurement
/// @param threads number of I/O threads of the load generator
/// @param pids processes whose CPU time is measured
public record LoadPlan(
        ConnectString where,
        LoadMix mix,
        int znodes,
        Duration warmUp,
        Duration duration,
        int threads,
        List<Long> pids,
        long seed) {}
