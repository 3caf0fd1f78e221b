/// A small HTTP server on Netty, for the admin and metrics ports. Start with [HttpServer].
@NullMarked
package dev.ensemble.server.http;

import org.jspecify.annotations.NullMarked;
