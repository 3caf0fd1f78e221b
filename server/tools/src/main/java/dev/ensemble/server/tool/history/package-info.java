/// The commands `history`, `diff` and `undo`, which show the replies of a member's admin port.
@NullMarked
package dev.ensemble.server.tool.history;

import org.jspecify.annotations.NullMarked;
