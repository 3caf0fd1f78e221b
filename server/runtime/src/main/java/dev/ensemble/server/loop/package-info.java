/// The member loop, which feeds inputs to the pure `Member` and carries out its outputs, and the
/// background tasks that it starts. Start with [PeerLoop].
@NullMarked
package dev.ensemble.server.loop;

import org.jspecify.annotations.NullMarked;
