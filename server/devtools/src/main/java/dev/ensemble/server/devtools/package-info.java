/// The commands that this module adds to `ensemble`. Start with [DeveloperCommands].
@NullMarked
package dev.ensemble.server.devtools;

import org.jspecify.annotations.NullMarked;
