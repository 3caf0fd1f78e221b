/// The wiring of a member: startup, configuration reload, and shutdown. Start with [ServerNode].
@NullMarked
package dev.ensemble.server.node;

import org.jspecify.annotations.NullMarked;
