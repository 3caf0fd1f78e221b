/// The memory budget of a member (safety rule 17). [dev.ensemble.server.memory.HeapLayout] defines
/// the reserves of a heap, and [dev.ensemble.server.memory.HeapPool] how the tree and clients share
/// the rest.
///
/// Pure packages do not import this one; they get a limit as a number.
@NullMarked
package dev.ensemble.server.memory;

import org.jspecify.annotations.NullMarked;
