/// The Kubernetes operator: observe everything, decide one step with a pure function, execute it,
/// report it. `LayoutTest` enforces which package may import which. Start reading at `plan`.
@NullMarked
package dev.ensemble.operator;

import org.jspecify.annotations.NullMarked;
