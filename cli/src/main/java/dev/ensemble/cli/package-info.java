/// The user-facing tools: `ensemble up`, `down` and `status`, and the kubectl plugin.
///
/// `LayoutTest` lists the operator and server packages that it must not import. Start at [Main].
@NullMarked
package dev.ensemble.cli;

import org.jspecify.annotations.NullMarked;
