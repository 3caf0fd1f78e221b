/// The program of the operator's image, and the CRD generator.
///
/// May import all other packages. Start at [Main].
@NullMarked
package dev.ensemble.operator.tool;

import org.jspecify.annotations.NullMarked;
