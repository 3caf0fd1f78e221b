/// The command line: [Main] and the commands that run and manage a member. The other commands are
/// in subpackages. Start with [EnsembleCommand], which lists them all.
@NullMarked
package dev.ensemble.server.tool;

import org.jspecify.annotations.NullMarked;
