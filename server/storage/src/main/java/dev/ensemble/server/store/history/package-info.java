/// Earlier states of the tree. [OldVersions] keeps the versions in memory within their share of the
/// heap. On disk there is an undo file for each checkpoint, and the log between the checkpoints:
/// [UndoFiles] writes and deletes, [HistoryView] reads. Nothing that a member needs for its data
/// depends on the undo files.
@NullMarked
package dev.ensemble.server.store.history;

import org.jspecify.annotations.NullMarked;
