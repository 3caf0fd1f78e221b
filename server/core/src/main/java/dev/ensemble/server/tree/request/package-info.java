/// Requests against the tree. Pure code. [TxnPreparer] turns a write into a transaction on the
/// leader, and [Reads] answers a read. [EditBatch] does the same for edits in the console and the
/// steps of an undo.
@NullMarked
package dev.ensemble.server.tree.request;

import org.jspecify.annotations.NullMarked;
