/// Scrubbing: a running member verifies its stored files, and repairs them from memory. Start with
/// [Scrub], which is one pass over the [StoredPart]s that `Store` provides. `loop.Scrubber` has the
/// thread and the schedule.
@NullMarked
package dev.ensemble.server.store.scrub;

import org.jspecify.annotations.NullMarked;
