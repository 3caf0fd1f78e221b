/// Where backups are stored. Start with [BackupLocation].
@NullMarked
package dev.ensemble.server.backup;

import org.jspecify.annotations.NullMarked;
