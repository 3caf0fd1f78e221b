package dev.ensemble.server.simulation;

import dev.ensemble.server.model.Session;
import dev.ensemble.server.tree.AppliedTxn;

/// The client's side of a connection: callbacks for the responses of a [SimulatedProcess].
interface ClientCallbacks {
    /// Returns whether this client has sent closeSession and awaits the reply.
    boolean isClosingSession();

    void onClosed(SimulatedProcess from);

    default void onPingAnswered(SimulatedProcess from) {}

    void onRejected(SimulatedProcess from);

    void onAttached(SimulatedProcess from, Session given, long zxid);

    /// The member created or resumed a local session.
    void onLocallyAttached(SimulatedProcess from, Session given);

    /// The member closed the local session at the client's request.
    void onLocallyClosed(SimulatedProcess from, long answered);

    void onSynced(SimulatedProcess from, long answered);

    void onReply(SimulatedProcess from, long answered, AppliedTxn applied);

    /// The request failed on the member before it reached a leader.
    void onFailed(SimulatedProcess from, long answered);
}
