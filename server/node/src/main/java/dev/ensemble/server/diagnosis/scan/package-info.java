/// What the diagnosis routes need to scan millions of items in bounded memory and time, and to hide
/// the paths that a caller may not see.
@NullMarked
package dev.ensemble.server.diagnosis.scan;

import org.jspecify.annotations.NullMarked;
