/// The tree of znodes as an immutable value, and how transactions change it. Pure code. Start with
/// [Tree]; [TxnApplier] applies a transaction.
@NullMarked
package dev.ensemble.server.tree;

import org.jspecify.annotations.NullMarked;
