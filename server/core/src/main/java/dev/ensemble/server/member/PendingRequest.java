package dev.ensemble.server.member;

import dev.ensemble.server.model.Session;
import dev.ensemble.server.zab.Message;

/// An unanswered request of a client of this member.
sealed interface PendingRequest {
    /// Returns the connection that sent the request; 0 for an upgrade, which belongs to a session.
    long connection();

    /// Returns the request as it came in.
    Object input();

    /// Returns the message that forwards the request to the leader.
    Message toLeader(long sequence);

    record PendingWrite(Input.Write input) implements PendingRequest {
        @Override
        public long connection() {
            return input.connection();
        }

        @Override
        public Message toLeader(long sequence) {
            return new Message.Forward(
                    sequence,
                    input.session(),
                    input.attachZxid(),
                    input.request(),
                    input.identities());
        }
    }

    record PendingConnect(Input.Connect input) implements PendingRequest {
        @Override
        public long connection() {
            return input.connection();
        }

        @Override
        public Message toLeader(long sequence) {
            return new Message.ForwardConnect(
                    sequence, input.session(), input.timeoutMillis(), input.password(), false);
        }
    }

    /// A local session that is to become global, since it creates an ephemeral.
    record PendingUpgrade(Session session) implements PendingRequest {
        @Override
        public Session input() {
            return session;
        }

        @Override
        public long connection() {
            return 0;
        }

        @Override
        public Message toLeader(long sequence) {
            return new Message.ForwardConnect(
                    sequence, session.id(), session.timeoutMillis(), session.password(), true);
        }
    }

    record PendingSync(Input.Sync input) implements PendingRequest {
        @Override
        public long connection() {
            return input.connection();
        }

        @Override
        public Message toLeader(long sequence) {
            return new Message.SyncRequest(sequence);
        }
    }
}
