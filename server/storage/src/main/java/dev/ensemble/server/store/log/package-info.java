/// The transaction log: its segments, their format, and reading and truncating them. Start with
/// [TxnLog], then [LogFormat].
@NullMarked
package dev.ensemble.server.store.log;

import org.jspecify.annotations.NullMarked;
