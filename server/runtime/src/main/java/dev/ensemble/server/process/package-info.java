/// Process-wide concerns: exit codes, the version, log fields, pauses and watched files. Start with
/// [ExitCode].
@NullMarked
package dev.ensemble.server.process;

import org.jspecify.annotations.NullMarked;
