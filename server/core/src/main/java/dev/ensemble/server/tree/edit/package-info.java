/// Changes of znodes through the admin port: edits in the console, and the steps of an undo. Pure.
/// Start with [EditBatch].
@NullMarked
package dev.ensemble.server.tree.edit;

import org.jspecify.annotations.NullMarked;
