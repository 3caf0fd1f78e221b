package dev.ensemble.server.tree;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.model.WatchEvent;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// Applies one transaction: changes the tree, and collects the watch events and the result. All
/// decisions were made before, by [TxnPreparer].
final class TxnApplier {
    private final long zxid;
    private final TxnHeader header;
    private final TreeEditor editor;
    private final List<WatchEvent> events = new ArrayList<>(2);

    /// A change of quota usage that is not written yet. The parts of a multi are mostly below one
    /// quota, and rewriting its usage znode for each costs more than the parts themselves.
    private @Nullable String pendingQuota;

    private long pendingCount;
    private long pendingBytes;

    TxnApplier(TreeEditor editor, long zxid, TxnHeader header) {
        this.zxid = zxid;
        this.header = header;
        this.editor = editor;
    }

    AppliedTxn apply(Txn txn) {
        TxnResult result = perform(txn);
        return new AppliedTxn(
                zxid, header, txn, new Tree(editor, zxid), List.copyOf(events), result);
    }

    TxnResult perform(Txn txn) {
        TxnResult result = performPart(txn);
        writeQuotaUsage();
        return result;
    }

    /// Like [#perform], but the usage znode of a quota may be stale until that method is next
    /// called.
    TxnResult performPart(Txn txn) {
        return switch (txn) {
            case Txn.Create create -> create(create);
            case Txn.Delete(String path) -> {
                delete(path);
                yield new TxnResult.Deleted();
            }
            case Txn.SetData(String path, byte[] data, int version) -> {
                writeQuotaUsageBefore(path);
                int before = editor.quotaCount == 0 ? 0 : dataLength(path);
                var change = editor.setData(path, data, version, zxid, header.timeMillis());
                addEvent(WatchEvent.Type.NODE_DATA_CHANGED, path, change.acl());
                updateQuotaUsage(path, 0, change.stat().dataLength() - before);
                yield new TxnResult.Changed(change.stat());
            }
            case Txn.SetAcl(String path, List<Acl> acl, int aversion) -> {
                writeQuotaUsageBefore(path);
                yield new TxnResult.Changed(editor.setAcl(path, acl, aversion).stat());
            }
            case Txn.SetCounters(String path, int childrenCreated, int version) ->
                    new TxnResult.Changed(editor.setCounters(path, childrenCreated, version));
            case Txn.Check _ -> new TxnResult.Checked();
            case Txn.Multi(List<Txn> parts) -> {
                List<TxnResult> results = new ArrayList<>(parts.size());
                parts.forEach(part -> results.add(performPart(part)));
                yield new TxnResult.Multi(List.copyOf(results));
            }
            case Txn.Rejected(Code code) -> new TxnResult.Failed(code);
            case Txn.RejectedMulti(List<Code> codes) -> new TxnResult.FailedMulti(codes);
            case Txn.CreateSession(int timeoutMillis, byte[] password) -> {
                boolean wasLocal = Session.isLocal(header.session());
                long id = wasLocal ? header.session() : Session.id(header.origin(), zxid);
                // A local session that becomes global keeps its connection.
                long attachZxid = wasLocal ? Session.LOCAL_ATTACH_ZXID : zxid;
                yield storeSession(
                        new Session(id, timeoutMillis, password, header.origin(), attachZxid));
            }
            case Txn.AttachSession(int timeoutMillis) -> attachSession(timeoutMillis);
            case Txn.CloseSession(List<String> ephemerals) -> {
                ephemerals.forEach(this::delete);
                editor.removeSession(header.session());
                yield new TxnResult.SessionClosed(header.session());
            }
            case Txn.Configure(QuorumConfig ensemble) -> configure(ensemble.withVersion(zxid));
        };
    }

    private TxnResult create(Txn.Create txn) {
        String path = txn.path();
        writeQuotaUsageBefore(path);
        var change =
                editor.create(path, txn.data(), txn.acl(), txn.owner(), zxid, header.timeMillis());
        addEvent(WatchEvent.Type.NODE_CREATED, path, change.acl());
        childrenChanged(path, change);
        countQuotaUsage(path);
        updateQuotaUsage(path, 1, change.stat().dataLength());
        return new TxnResult.Created(path, change.stat());
    }

    private void delete(String path) {
        writeQuotaUsageBefore(path);
        var change = editor.delete(path, zxid);
        addEvent(WatchEvent.Type.NODE_DELETED, path, change.acl());
        childrenChanged(path, change);
        updateQuotaUsage(path, -1, -change.stat().dataLength());
    }

    // Quotas: limits are checked when a write is prepared; usage is counted here, on every member.

    private int dataLength(String path) {
        Object znode = editor.znode(path);
        return znode == null ? 0 : ZnodeRecord.dataLength(ParentZnode.record(znode));
    }

    /// Sets the usage of a quota to the current totals, if `path` is the znode that holds it.
    void countQuotaUsage(String path) {
        String counted = QuotaZnodes.pathOfUsage(path);
        if (counted == null) {
            return;
        }
        Object znode = editor.znode(counted);
        long count = 0;
        long bytes = 0;
        if (znode != null) {
            ParentZnode top = ParentZnode.of(znode);
            count = 1L + top.descendants;
            bytes = ZnodeRecord.dataLength(top.record) + top.descendantDataBytes;
        }
        editor.replaceData(path, new QuotaZnodes.Text().with(count, bytes).toBytes());
    }

    /// Updates the usage of the quota that applies to `path`, after a znode was created, changed or
    /// deleted.
    ///
    /// @param count change in the number of znodes
    /// @param bytes change in the length of the data
    private void updateQuotaUsage(String path, int count, long bytes) {
        if (editor.quotaCount == 0) {
            return;
        }
        String governing = QuotaZnodes.governingPath(path, editor.root, editor.hash);
        if (governing == null) {
            return;
        }
        if (!governing.equals(pendingQuota)) {
            writeQuotaUsage();
            pendingQuota = governing;
        }
        pendingCount += count;
        pendingBytes += bytes;
    }

    /// A part that changes the quota znodes themselves must find them up to date.
    private void writeQuotaUsageBefore(String path) {
        if (pendingQuota != null && path.startsWith(Paths.QUOTA)) {
            writeQuotaUsage();
        }
    }

    private void writeQuotaUsage() {
        if (pendingQuota == null) {
            return;
        }
        String usage = QuotaZnodes.usagePath(pendingQuota);
        Object znode = editor.znode(usage);
        if (znode != null) {
            var text = QuotaZnodes.Text.of(ZnodeRecord.data(ParentZnode.record(znode)));
            editor.replaceData(
                    usage,
                    text.with(text.count() + pendingCount, text.bytes() + pendingBytes).toBytes());
        }
        pendingQuota = null;
        pendingCount = 0;
        pendingBytes = 0;
    }

    private void childrenChanged(String path, TreeEditor.ZnodeChange change) {
        List<Acl> acl = Objects.requireNonNull(change.parentAcl());
        addEvent(WatchEvent.Type.NODE_CHILDREN_CHANGED, Paths.parent(path), acl);
    }

    private TxnResult attachSession(int timeoutMillis) {
        Session was = editor.sessions.get(header.session());
        return was == null
                ? new TxnResult.Failed(Code.SESSION_EXPIRED)
                : storeSession(
                        new Session(
                                was.id(), timeoutMillis, was.password(), header.origin(), zxid));
    }

    private TxnResult storeSession(Session session) {
        editor.putSession(session);
        return new TxnResult.Attached(session);
    }

    /// Sets the configuration. The data version of `/zookeeper/config` becomes -1, as with
    /// ZooKeeper's reconfig.
    private TxnResult configure(QuorumConfig ensemble) {
        editor.putEnsemble(ensemble);
        if (ensemble.isStandalone()) {
            // ZooKeeper does not change `/zookeeper/config` on a standalone server either.
            Stat unchanged = Tree.stat(Objects.requireNonNull(editor.znode(Paths.CONFIG)));
            return new TxnResult.Configured(ensemble, unchanged);
        }
        byte[] text =
                ensemble.members().isEmpty()
                        ? new byte[0]
                        : ensemble.text().getBytes(StandardCharsets.UTF_8);
        var change = editor.setData(Paths.CONFIG, text, -1, zxid, header.timeMillis());
        addEvent(WatchEvent.Type.NODE_DATA_CHANGED, Paths.CONFIG, change.acl());
        return new TxnResult.Configured(ensemble, change.stat());
    }

    private void addEvent(WatchEvent.Type type, String path, List<Acl> acl) {
        events.add(new WatchEvent(type, path, acl));
    }
}
