/// Fair shares on the client port: decides when the next request of a connection is handled, so
/// that a client that floods the server delays only itself.
///
/// Requests are only delayed, never reordered or rejected. Uses no clock or socket. Start with
/// [ConnectionShare] (turns and tenant limits), then [WriteWindow] (pending writes).
@NullMarked
package dev.ensemble.server.client.fair;

import org.jspecify.annotations.NullMarked;
