package dev.ensemble.server.client;

import dev.ensemble.server.member.Input;

import java.util.List;
import java.util.concurrent.TimeUnit;

/// Passes client requests to the member. Implemented by the peer thread's inbox.
public interface MemberInbox {
    /// Longest time that the member should need for the waiting requests of one I/O thread.
    long MAX_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /// Queues what one I/O thread has collected in one turn, in order. Never blocks: the client
    /// side limits the number of pending requests.
    void submit(List<Input> batch);

    /// Returns whether the member's backlog is so large that clients with a pending request should
    /// not be read.
    ///
    /// @param pending requests from the calling I/O thread that are neither answered nor in transit
    ///   between members
    boolean isFull(int pending);
}
