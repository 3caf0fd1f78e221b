/// Builds the Jobs that back up, restore and import data. Pure code. Start with [BackupJob].
@NullMarked
package dev.ensemble.operator.resources.jobs;

import org.jspecify.annotations.NullMarked;
