package dev.ensemble.server.bench.load;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;

/// The wire protocol of one [LoadConnection]. Owned by its channel's thread.
interface LoadProtocol {
    interface Listener {
        void opened(boolean isAccepted);

        /// @param token as given with the request
        void answered(long token, boolean isOk);

        /// Sends a frame that the protocol itself requires.
        void reply(ByteBuf frame);
    }

    /// Returns a handler that splits the server's bytes into the frames that [#read] takes.
    ChannelHandler frameDecoder();

    void open(ByteBuf out);

    void get(ByteBuf out, String path, long token);

    void set(ByteBuf out, String path, byte[] data, long token);

    void read(ByteBuf frame, Listener listener);
}
