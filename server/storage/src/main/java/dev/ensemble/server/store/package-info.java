/// A member's data directory: identity, epochs, and the log and checkpoint together.
///
/// Start with [Store], which opens everything. [LogWriter] is the log's thread, [StartupRecovery]
/// decides what can be trusted after a crash, and [Scrub] verifies and repairs the files of a
/// running member. `docs/dev/storage.md` describes the file formats.
@NullMarked
package dev.ensemble.server.store;

import org.jspecify.annotations.NullMarked;
