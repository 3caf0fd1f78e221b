/// Coordination recipes with Apache Curator. Each program is one participant: start it in several
/// terminals. `docs/recipes.md` walks through them.
@NullMarked
package dev.ensemble.examples;

import org.jspecify.annotations.NullMarked;
