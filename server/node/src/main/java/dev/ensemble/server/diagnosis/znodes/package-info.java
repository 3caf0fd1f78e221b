/// Browses the tree: children with their sizes, single znodes, growth, and locks. Start with
/// [TreeRoute] and [LocksRoute].
@NullMarked
package dev.ensemble.server.diagnosis.znodes;

import org.jspecify.annotations.NullMarked;
