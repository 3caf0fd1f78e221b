/// Netty parts that the client port and the links between members share. Start with [Transport].
@NullMarked
package dev.ensemble.server.transport;

import org.jspecify.annotations.NullMarked;
