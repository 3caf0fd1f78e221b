/// A member's data directory: identity, epochs, and the log and checkpoint together. Start with
/// [Store], which opens everything. [LogWriter] is the log's thread, and [StartupRecovery] decides
/// what can be trusted after a crash. `docs/dev/storage.md` describes the file formats.
@NullMarked
package dev.ensemble.server.store;

import org.jspecify.annotations.NullMarked;
