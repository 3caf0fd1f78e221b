package dev.ensemble.server.tree;

import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;

/// A private copy of a tree, in which the parts of a transaction are tried one after the other.
///
/// Unlike [Tree#apply] it changes its own nodes in place, so a part does not copy its ancestors
/// again. Used by one thread.
public final class TreeDraft {
    private final TreeEditor editor;
    private final TxnApplier applier;
    private final long zxid;

    public TreeDraft(Tree base, long session, long wallMillis) {
        zxid = base.zxid() + 1;
        editor = new TreeEditor(base);
        applier = new TxnApplier(editor, zxid, new TxnHeader(session, 0, 0, 0, wallMillis));
    }

    /// Applies a part and returns a view of the result, which is valid until the next call.
    ///
    /// @param needsQuotaUsage whether the usage znodes of quotas must be up to date in the view
    public Tree apply(Txn part, boolean needsQuotaUsage) {
        var _ = needsQuotaUsage ? applier.perform(part) : applier.performPart(part);
        return new Tree(editor, zxid);
    }
}
