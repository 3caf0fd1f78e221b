package dev.ensemble.server.link;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.unix.FileDescriptor;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.ByteBuffer;

/// A duplicate file descriptor for the socket of a connection, through which a thread other than
/// the connection's own may write.
///
/// Netty may close its descriptor at any moment, and the system may immediately reuse the number
/// for another connection. This one is valid until [#close], which must be called after the channel
/// is closed: the connection stays open as long as either descriptor does.
///
/// The caller must prevent concurrent calls.
final class SharedSocket {
    private static final @Nullable MethodHandle DUPLICATE = duplicate();

    private final FileDescriptor descriptor;

    private SharedSocket(FileDescriptor descriptor) {
        this.descriptor = descriptor;
    }

    @SuppressWarnings("restricted") // See #of for a process without native access.
    private static @Nullable MethodHandle duplicate() {
        try {
            Linker linker = Linker.nativeLinker();
            var signature = FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT);
            return linker.defaultLookup()
                    .find("dup")
                    .map(at -> linker.downcallHandle(at, signature))
                    .orElse(null);
        } catch (IllegalCallerException | UnsupportedOperationException _) {
            return null;
        }
    }

    /// Returns a second descriptor for the socket; null if only Netty can write to this channel.
    static @Nullable SharedSocket of(Channel channel) {
        if (DUPLICATE == null || !(channel instanceof EpollSocketChannel epoll)) {
            return null;
        }
        int copy;
        try {
            copy = (int) DUPLICATE.invokeExact(epoll.fd().intValue());
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new IllegalStateException("calling dup failed", e);
        }
        return copy < 0 ? null : new SharedSocket(new FileDescriptor(copy));
    }

    /// Writes as much as the socket accepts without blocking, and advances the reader index past
    /// it.
    void write(ByteBuf bytes) throws IOException {
        ByteBuffer from = bytes.internalNioBuffer(bytes.readerIndex(), bytes.readableBytes());
        bytes.skipBytes(descriptor.write(from, from.position(), from.limit()));
    }

    void close() throws IOException {
        descriptor.close();
    }
}
