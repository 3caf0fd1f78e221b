/// The client port. Start with [ClientConnection]. [RequestQueue] keeps requests in order and
/// decides when a read waits, [ReadGate] decides whether a connection is read, [ClientLoop] is an
/// I/O thread, and [ClientServer] accepts connections. Buffers are in `client.io`, the limits of
/// memory in `client.budget`, and fair shares in `client.fair`.
@NullMarked
package dev.ensemble.server.client;

import org.jspecify.annotations.NullMarked;
