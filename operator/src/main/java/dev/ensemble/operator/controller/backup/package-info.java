/// The controllers of `EnsembleBackup` and `EnsembleBackupSchedule`. Start with [BackupReconciler].
@NullMarked
package dev.ensemble.operator.controller.backup;

import org.jspecify.annotations.NullMarked;
