/// Text that users type or read: durations, tables, and escaping for terminals and logs.
///
/// Imports no other package of the server. Start with [Text].
@NullMarked
package dev.ensemble.server.text;

import org.jspecify.annotations.NullMarked;
