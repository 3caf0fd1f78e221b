/// The controllers. They are the only code that reads and writes Kubernetes objects: each
/// reconciliation reads the state, lets `plan` choose one step, executes it and writes the status.
///
/// May import `api`, `certificates`, `desired`, `plan` and `ensemble`. Start at
/// [EnsembleReconciler], then `Reconciliation`.
@NullMarked
package dev.ensemble.operator.controller.ensemble;

import org.jspecify.annotations.NullMarked;
