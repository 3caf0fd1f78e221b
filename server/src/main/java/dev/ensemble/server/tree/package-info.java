/// The tree of znodes as an immutable value, and the processing of requests: writes become
/// transactions, reads are answered.
///
/// Pure code without clocks, threads, sockets or files; imports only `model`. Start with [Tree].
/// [TxnPreparer] turns a write request into a transaction on the leader, [Reads] answers a read
/// request.
@NullMarked
package dev.ensemble.server.tree;

import org.jspecify.annotations.NullMarked;
