/// The commands `top`, `why`, `locks`, `du`, `history`, `diff` and `undo`. Each shows the replies
/// of the admin port and adds no analysis of its own.
@NullMarked
package dev.ensemble.server.tool.diagnosis;

import org.jspecify.annotations.NullMarked;
