/// The history of a member on disk: an undo file for each checkpoint, and the log between the
/// checkpoints. [UndoFiles] writes and deletes, [HistoryView] reads. Nothing that a member needs
/// for its data depends on these files.
@NullMarked
package dev.ensemble.server.store.history;

import org.jspecify.annotations.NullMarked;
