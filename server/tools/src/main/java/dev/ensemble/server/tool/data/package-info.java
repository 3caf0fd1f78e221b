/// The commands that work on stored data: backup, restore, clone, inspect, salvage, import and
/// export. Each has a class named after it.
@NullMarked
package dev.ensemble.server.tool.data;

import org.jspecify.annotations.NullMarked;
