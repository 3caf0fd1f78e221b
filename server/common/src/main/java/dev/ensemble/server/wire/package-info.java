/// ZooKeeper's client protocol: its data types, records and frames.
///
/// Imports `model` and Netty's buffers; opens no connection. Start with [ClientCodec]. [Jute] has
/// the data types, [OpCode] the opcodes, [Handshake] the connect request and response.
@NullMarked
package dev.ensemble.server.wire;

import org.jspecify.annotations.NullMarked;
