/// The controller of `EnsembleMigration`. Start with [MigrationReconciler].
@NullMarked
package dev.ensemble.operator.controller.migration;

import org.jspecify.annotations.NullMarked;
