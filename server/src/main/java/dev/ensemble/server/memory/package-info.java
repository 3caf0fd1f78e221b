/// The memory budget of a member: how heap and direct memory are divided between the tree,
/// replication and clients (safety rule 17). Start with [dev.ensemble.server.memory.MemoryBudget].
///
/// Pure packages do not import this one; they get a limit as a number.
@NullMarked
package dev.ensemble.server.memory;

import org.jspecify.annotations.NullMarked;
