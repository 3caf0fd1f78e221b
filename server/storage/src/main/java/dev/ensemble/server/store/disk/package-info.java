/// File access for the store, behind an interface that tests replace with a disk that crashes.
/// Start with [Disk].
@NullMarked
package dev.ensemble.server.store.disk;

import org.jspecify.annotations.NullMarked;
