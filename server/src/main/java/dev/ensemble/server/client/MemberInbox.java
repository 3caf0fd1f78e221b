package dev.ensemble.server.client;

import dev.ensemble.server.member.Input;

import java.util.List;

/// Takes the requests of clients to the member. Implemented by the peer thread's inbox.
public interface MemberInbox {
    /// Queues what one I/O thread has collected in one turn, in order. Never blocks: the client
    /// side limits the number of pending requests.
    void submit(List<Input> batch);

    /// {@return whether so much waits for the member that clients with a pending request should not
    /// be read}
    ///
    /// @param pending requests of clients of the calling I/O thread that are not answered
    boolean isFull(int pending);
}
