/// Reads user-edited text files in whatever encoding an editor saved them, and describes why a file
/// cannot be used.
///
/// Imports no other package of the server. Start with [TextFile].
@NullMarked
package dev.ensemble.server.files;

import org.jspecify.annotations.NullMarked;
