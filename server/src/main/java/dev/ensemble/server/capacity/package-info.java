/// Whether data that comes from outside fits into a heap, and which heap it needs (safety rule 17).
/// Import, migration, the mirror, restore and clone all ask
/// [dev.ensemble.server.capacity.HeapCheck].
@NullMarked
package dev.ensemble.server.capacity;

import org.jspecify.annotations.NullMarked;
