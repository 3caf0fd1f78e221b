/// Builds the status and the conditions of a resource from the observed facts. Pure code. Start
/// with [StatusReport].
@NullMarked
package dev.ensemble.operator.status;

import org.jspecify.annotations.NullMarked;
