/// Fair shares on the client port: decides when the next request of a connection is handled, so
/// that a client that sends without limit delays itself and not the others.
///
/// Requests are only handled later, never reordered or rejected. No clock or socket. Start with
/// [ConnectionShare] (turns and the limits of tenants), then [WriteWindow] (pending writes).
@NullMarked
package dev.ensemble.server.client.fair;

import org.jspecify.annotations.NullMarked;
