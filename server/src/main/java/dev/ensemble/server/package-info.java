/// The server: one process for each member of an ensemble. `docs/dev/architecture.md` has the map
/// of its packages, and `LayoutTest` enforces which of them may import which.
@NullMarked
package dev.ensemble.server;

import org.jspecify.annotations.NullMarked;
