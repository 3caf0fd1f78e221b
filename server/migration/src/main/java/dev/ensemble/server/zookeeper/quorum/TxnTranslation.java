package dev.ensemble.server.zookeeper.quorum;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.files.ZooKeeperTxn;

import java.util.List;

/// Translates a transaction of ZooKeeper into one of ours, for a tree that is exactly the one to
/// which ZooKeeper applied it. [FuzzySnapshotReplay] is for a tree that may be newer.
final class TxnTranslation {
    private static final Txn NOTHING = new Txn.Multi(List.of());

    private TxnTranslation() {}

    /// @param session that requested the change
    /// @param tree before the transaction
    static Txn translate(ZooKeeperTxn.Change change, long session, Tree tree) {
        return switch (change) {
            case ZooKeeperTxn.Create create ->
                    isOwnedByServers(create.path())
                            ? NOTHING
                            : new Txn.Create(
                                    create.path(), create.data(), create.acl(), create.owner());
            case ZooKeeperTxn.Delete(String path) ->
                    Paths.isReserved(path) ? NOTHING : new Txn.Delete(path);
            case ZooKeeperTxn.SetData(String path, byte[] data, int version) ->
                    isOwnedByServers(path) ? NOTHING : new Txn.SetData(path, data, version);
            case ZooKeeperTxn.SetAcl(String path, List<Acl> acl, int version) ->
                    isOwnedByServers(path) ? NOTHING : new Txn.SetAcl(path, acl, version);
            case ZooKeeperTxn.CloseSession(List<String> paths) ->
                    Owner.isSession(session)
                            ? new Txn.CloseSession(tree.ephemerals(session))
                            : new Txn.Multi(
                                    paths.stream()
                                            .filter(path -> tree.stat(path) != null)
                                            .<Txn>map(Txn.Delete::new)
                                            .toList());
            case ZooKeeperTxn.Multi(List<ZooKeeperTxn.Change> parts) ->
                    new Txn.Multi(
                            parts.stream().map(part -> translate(part, session, tree)).toList());
            case ZooKeeperTxn.Check(String path) -> new Txn.Check(path);
            case ZooKeeperTxn.Rejected(Code code) -> new Txn.Rejected(code);
            // No client may see SESSION_MOVED. Its connection is closed, as after any other write.
            case ZooKeeperTxn.RejectedMulti(List<Code> codes) ->
                    codes.contains(Code.SESSION_MOVED)
                            ? new Txn.Rejected(Code.SESSION_MOVED)
                            : new Txn.RejectedMulti(codes);
            // Only for an id that cannot be that of a session here, see ZooKeeperSessions.
            case ZooKeeperTxn.CreateSession _ -> NOTHING;
        };
    }

    /// Returns whether ZooKeeper's servers keep their own configuration in this znode.
    private static boolean isOwnedByServers(String path) {
        return path.equals(Paths.CONFIG);
    }
}
