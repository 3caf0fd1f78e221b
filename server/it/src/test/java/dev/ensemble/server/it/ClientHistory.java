package dev.ensemble.server.it;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/// The requests of several sessions with their replies and times, for [Porcupine]. Every znode in
/// it starts with the value "0" at version 0. Thread-safe.
final class ClientHistory {
    /// The expected version of an unconditional write.
    static final int ANY_VERSION = -1;

    enum Outcome {
        /// A read that must be linearizable: it follows a sync, or only its session writes the
        /// znode.
        READ,
        WRITTEN,
        BAD_VERSION,
        /// The connection was lost, so the write may or may not have been applied.
        UNKNOWN
    }

    /// @param value the value that was written or read
    /// @param expected the version that a write requires
    /// @param version the version in the reply
    /// @param start monotonic time before the request was sent
    /// @param end monotonic time after which the request can no longer take effect
    public record Request(
            String path,
            Outcome outcome,
            String value,
            int expected,
            int version,
            long start,
            long end) {
        Request endingAt(long time) {
            return new Request(path, outcome, value, expected, version, start, time);
        }
    }

    private final List<Request> requests = Collections.synchronizedList(new ArrayList<>());
    private final List<Session> sessions = Collections.synchronizedList(new ArrayList<>());

    /// The requests of one session, which sends one at a time. Owned by that session's thread.
    final class Session {
        private final List<Request> unknown = new ArrayList<>();

        /// Records a request that started at `start` and has just returned.
        ///
        /// A write with an unknown outcome cannot take effect after a later write of its session
        /// (safety rule 5), so that write's reply bounds it.
        void record(
                String path, Outcome outcome, String value, int expected, int version, long start) {
            long now = System.nanoTime();
            var request = new Request(path, outcome, value, expected, version, start, now);
            if (outcome == Outcome.UNKNOWN) {
                unknown.add(request);
                return;
            }
            requests.add(request);
            if (outcome != Outcome.READ) {
                unknown.forEach(each -> requests.add(each.endingAt(now)));
                unknown.clear();
            }
        }
    }

    Session newSession() {
        var session = new Session();
        sessions.add(session);
        return session;
    }

    /// Returns all requests. The threads of the sessions must have stopped.
    List<Request> requests() {
        var all = new ArrayList<>(requests);
        for (Session session : sessions) {
            session.unknown.forEach(each -> all.add(each.endingAt(Long.MAX_VALUE)));
        }
        return all;
    }
}
