/// The wiring of a member: startup, reloading of the configuration, and shutdown. Start with
/// [ServerNode].
@NullMarked
package dev.ensemble.server.node;

import org.jspecify.annotations.NullMarked;
