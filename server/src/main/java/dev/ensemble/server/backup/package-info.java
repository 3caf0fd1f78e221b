/// Where backups are stored, and their verification. Start with [BackupLocation].
@NullMarked
package dev.ensemble.server.backup;

import org.jspecify.annotations.NullMarked;
