package dev.ensemble.server.client.budget;

/// Allocations that a connection can wait for.
///
/// Input is paused before output. Otherwise pending requests could fill the memory that their
/// replies need, and none of them would ever complete.
public enum Use {
    /// A frame that arrives in several reads.
    RECEIVE(Pool.DIRECT, 70),
    /// A decoded request.
    REQUEST(Pool.HEAP, 70),
    /// The reply to a read.
    REPLY(Pool.HEAP, 80),
    /// Output on its way to the socket.
    SEND(Pool.DIRECT, 80);

    final Pool pool;

    /// Usage of the share at which connections above their fair portion are paused.
    final int pausePercent;

    Use(Pool pool, int pausePercent) {
        this.pool = pool;
        this.pausePercent = pausePercent;
    }
}
