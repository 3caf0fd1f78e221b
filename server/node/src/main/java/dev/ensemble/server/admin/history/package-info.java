/// The routes for history, diff, undo and edits (`docs/history.md`). Start with [HistoryRoutes].
@NullMarked
package dev.ensemble.server.admin.history;

import org.jspecify.annotations.NullMarked;
