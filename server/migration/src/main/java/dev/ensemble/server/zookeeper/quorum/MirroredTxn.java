package dev.ensemble.server.zookeeper.quorum;

import dev.ensemble.server.tree.AppliedTxn;

/// A transaction of a ZooKeeper ensemble, as applied to its mirror.
///
/// @param session session of the client that requested it; for a new session, its own id
/// @param cxid number of the request in its session; 0 if the ensemble generated the transaction
///   itself
public record MirroredTxn(long session, int cxid, AppliedTxn applied) {}
