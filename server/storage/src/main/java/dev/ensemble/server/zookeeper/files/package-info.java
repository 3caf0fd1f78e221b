/// Reads the data files of ZooKeeper 3.4 to 3.9 into a tree, and writes them from one. Start with
/// [ZooKeeperDataDir], which reads the directories of one server. [SnapshotReader] and
/// [TxnLogReader] read its two kinds of files, and [FuzzySnapshotReplay] applies transactions to a
/// snapshot that may already contain some of them. [SnapshotWriter] and [ZooKeeperExport] do the
/// reverse.
@NullMarked
package dev.ensemble.server.zookeeper.files;

import org.jspecify.annotations.NullMarked;
