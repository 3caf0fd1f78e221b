/// The bytes of a client connection: frames in, frames out, and the buffers for both, all charged
/// to the connection's memory account. Start with [dev.ensemble.server.client.io.FrameDecoder] and
/// [dev.ensemble.server.client.io.OutputBuffer].
@NullMarked
package dev.ensemble.server.client.io;

import org.jspecify.annotations.NullMarked;
