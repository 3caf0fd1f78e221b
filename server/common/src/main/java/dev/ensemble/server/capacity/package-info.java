/// Checks whether external data fits into a heap, and computes the heap size that it needs (safety
/// rule 17). Import, migration, the mirror, restore and clone all use
/// [dev.ensemble.server.capacity.HeapCheck].
@NullMarked
package dev.ensemble.server.capacity;

import org.jspecify.annotations.NullMarked;
