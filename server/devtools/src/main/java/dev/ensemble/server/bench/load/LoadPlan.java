package dev.ensemble.server.bench.load;

import dev.ensemble.server.shell.client.ConnectString;

import java.time.Duration;
import java.util.List;

/// The parameters of a load test.
///
/// @param where servers, over which the connections are spread evenly
/// @param outstanding maximum number of pending requests on each connection
/// @param ratePerSecond requests per second of all connections together; 0: each reply triggers the
///   next request
/// @param readPercent percentage of reads; all other requests are writes
/// @param dataBytes size of each znode's data, and of each write
/// @param znodes number of znodes, each used equally often
/// @param warmUp time before the measurement
/// @param threads number of I/O threads of the load generator
/// @param pids processes whose CPU time is measured
public record LoadPlan(
        ConnectString where,
        int connections,
        int outstanding,
        int ratePerSecond,
        int readPercent,
        int dataBytes,
        int znodes,
        Duration warmUp,
        Duration duration,
        int threads,
        List<Long> pids,
        long seed) {}
