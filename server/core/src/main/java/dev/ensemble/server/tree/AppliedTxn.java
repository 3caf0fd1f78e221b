package dev.ensemble.server.tree;

import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.model.WatchEvent;

import java.util.List;

/// An applied transaction with its effects.
///
/// Immutable; may be used by any thread.
///
/// @param tree version of the tree after this transaction
/// @param events watch events, in the order in which they are fired
public record AppliedTxn(
        long zxid,
        TxnHeader header,
        Txn txn,
        Tree tree,
        List<WatchEvent> events,
        TxnResult result) {}
