/// Servers of Ensemble or ZooKeeper in local processes, which benchmarks start and stop. Start with
/// [Testbed].
@NullMarked
package dev.ensemble.server.bench.cluster;

import org.jspecify.annotations.NullMarked;
