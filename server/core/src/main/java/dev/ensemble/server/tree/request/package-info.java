/// Client requests against the tree. Pure code. [TxnPreparer] turns a write into a transaction on
/// the leader, and [Reads] answers a read.
@NullMarked
package dev.ensemble.server.tree.request;

import org.jspecify.annotations.NullMarked;
