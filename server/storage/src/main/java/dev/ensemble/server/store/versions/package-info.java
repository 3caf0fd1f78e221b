/// Keeps old versions of the tree within their share of the heap. Start with [OldVersions].
@NullMarked
package dev.ensemble.server.store.versions;

import org.jspecify.annotations.NullMarked;
