/// The command `ensemble bench` and its benchmarks, one class for each subcommand. Start with
/// [Bench]. They start servers with `bench.cluster` and load them with `bench.load`. The rows of
/// `compare` are in `bench.compare`.
@NullMarked
package dev.ensemble.server.bench;

import org.jspecify.annotations.NullMarked;
