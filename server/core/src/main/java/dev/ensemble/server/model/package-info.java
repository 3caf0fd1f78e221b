/// Values that all other packages use: transaction ids, requests, transactions, sessions and the
/// configuration of the ensemble.
///
/// Pure code without clocks, threads, sockets or files; imports no other package of the server.
/// Start with [Request] (from a client), [Txn] (made from it by the leader) and [TxnResult] (the
/// result of applying it).
@NullMarked
package dev.ensemble.server.model;

import org.jspecify.annotations.NullMarked;
