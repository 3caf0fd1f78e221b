/// Programs that run as separate processes in the cluster's network: ZooKeeper clients that record
/// what they see, an S3 store for backups, and a fault-injecting proxy in front of the API server.
///
/// Imports `check` for the history's entries. Start at `ClientLoad`.
@NullMarked
package dev.ensemble.e2e.client;

import org.jspecify.annotations.NullMarked;
