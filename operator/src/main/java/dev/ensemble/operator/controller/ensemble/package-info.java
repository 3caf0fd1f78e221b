/// The controller of `Ensemble`. Start with [EnsembleReconciler], then [Reconciliation].
@NullMarked
package dev.ensemble.operator.controller.ensemble;

import org.jspecify.annotations.NullMarked;
