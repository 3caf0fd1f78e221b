package dev.ensemble.server.client.io;

import dev.ensemble.server.client.budget.ClientMemory;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.util.UncheckedBooleanSupplier;

/// Netty's adaptive sizes of receive buffers, capped at the window of [ClientMemory]. A paused
/// connection keeps the rest of its last read, so reads get shorter as direct memory fills.
public final class ReceiveBufferSizes extends AdaptiveRecvByteBufAllocator {
    private final ClientMemory memory;

    public ReceiveBufferSizes(ClientMemory memory) {
        this.memory = memory;
    }

    @Override
    public RecvByteBufAllocator.ExtendedHandle newHandle() {
        return new Capped((RecvByteBufAllocator.ExtendedHandle) super.newHandle());
    }

    private final class Capped extends RecvByteBufAllocator.DelegatingHandle
            implements RecvByteBufAllocator.ExtendedHandle {
        private final RecvByteBufAllocator.ExtendedHandle adaptive;

        Capped(RecvByteBufAllocator.ExtendedHandle adaptive) {
            super(adaptive);
            this.adaptive = adaptive;
        }

        @Override
        public ByteBuf allocate(ByteBufAllocator allocator) {
            return allocator.ioBuffer(guess());
        }

        @Override
        public int guess() {
            return Math.min(adaptive.guess(), memory.windowBytes());
        }

        @Override
        public boolean continueReading(UncheckedBooleanSupplier maybeMoreData) {
            return adaptive.continueReading(maybeMoreData);
        }
    }
}
