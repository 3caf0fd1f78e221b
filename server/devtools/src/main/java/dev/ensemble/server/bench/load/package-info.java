/// Clients that put load on any server with ZooKeeper's protocol, and what they measure. Start with
/// [LoadGenerator], which runs one [LoadConnection] for each session.
@NullMarked
package dev.ensemble.server.bench.load;

import org.jspecify.annotations.NullMarked;
