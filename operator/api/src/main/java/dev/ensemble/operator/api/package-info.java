/// The custom resources `Ensemble`, `EnsembleBackup`, `EnsembleBackupSchedule`,
/// `EnsembleMigration`, `EnsembleRecovery` and `EnsembleZnode`, and the validation of their specs.
/// The CRDs in `crds/` are generated from these records, and their names are part of the API. May
/// import only Fabric8's model and annotations.
///
/// Start reading at [Ensemble] and [EnsembleSpec].
@NullMarked
package dev.ensemble.operator.api;

import org.jspecify.annotations.NullMarked;
