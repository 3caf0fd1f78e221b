/// The controller of `EnsembleRecovery`. Start with [RecoveryReconciler].
@NullMarked
package dev.ensemble.operator.controller.recovery;

import org.jspecify.annotations.NullMarked;
