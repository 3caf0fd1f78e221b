/// The memory budget of a member (safety rule 17). [HeapLayout] defines the reserves of a heap, and
/// [HeapPool] how the tree and clients share the rest. [HeapCheck] decides whether imported or
/// restored data fits. Pure packages do not import this one; they get a limit as a number.
@NullMarked
package dev.ensemble.server.memory;

import org.jspecify.annotations.NullMarked;
