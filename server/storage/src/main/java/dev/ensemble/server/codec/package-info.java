/// The stored encodings of transactions and of the tree's state, as `store.proto` defines them.
/// Start with [TxnCodec], then [StateCodec].
@NullMarked
package dev.ensemble.server.codec;

import org.jspecify.annotations.NullMarked;
