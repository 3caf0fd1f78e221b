/// Reads the data files of ZooKeeper servers 3.4 to 3.9 into an Ensemble tree, writes them from
/// one, and follows a running ZooKeeper ensemble.
///
/// Imports `model` and `tree`. Start with [ZooKeeperDataDir], which reads the folders of one
/// server, each a [DataFolder] on a disk or elsewhere. [SnapshotReader] and [TxnLogReader] read its
/// two kinds of files, and [FuzzySnapshotReplay] applies transactions to a snapshot that may
/// already contain some of them. [SnapshotWriter] and [ZooKeeperExport] are the way back.
///
/// [ObserverLink] follows a leader over ZooKeeper's quorum protocol, and [MirroredTree] applies
/// what it sends.
@NullMarked
package dev.ensemble.server.zookeeper.files;

import org.jspecify.annotations.NullMarked;
