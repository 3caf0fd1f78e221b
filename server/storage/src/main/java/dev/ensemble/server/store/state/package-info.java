/// The checkpoint of the tree, and the only package that uses RocksDB. Start with
/// [CheckpointStore]. [SnapshotReceiver] stores a snapshot from the leader.
@NullMarked
package dev.ensemble.server.store.state;

import org.jspecify.annotations.NullMarked;
