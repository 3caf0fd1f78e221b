package dev.ensemble.server.member;

import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.SizeEstimates;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.Message;

/// Estimates the work that an input causes, so that threads with other duties run only short turns
/// (safety rule 12).
///
/// Work grows with the size of a request or transaction: a `multi` of 1 MB can create 18,000
/// znodes.
public final class InputCost {
    /// The highest total cost of the inputs of a short turn. A small input costs 1.
    public static final int SHORT_TURN = 16;

    /// Size of the requests or transactions that a short turn may handle.
    static final int SHORT_WORK_BYTES = 64 << 10;

    private static final int LONG_TURN = SHORT_TURN + 1;

    private InputCost() {}

    /// Returns the cost of an input, from 1 to just above [#SHORT_TURN].
    public static int of(Input input) {
        return switch (input) {
            case Input.PeerEvent(Event.Received received) -> of(received.message());
            case Input.Write write -> of(write.request());
            case Input.Touched touched -> ofSessions(touched.sessions());
            case Input.PeerEvent(Event.LogRead _),
                    Input.PeerEvent(Event.EntriesFound _),
                    Input.SnapshotLoaded _,
                    Input.ChangeTenant _,
                    Input.EditZnodes _ ->
                    LONG_TURN;
            default -> 1;
        };
    }

    private static int of(Message message) {
        return switch (message) {
            case Message.Proposal proposal -> ofBytes(proposal.payload().bytes().length);
            case Message.RepairEntries _, Message.CopyRequest _, Message.CopiedEntries _ ->
                    LONG_TURN;
            case Message.Forward forward -> of(forward.request());
            case Message.Touched touched -> ofSessions(touched.sessions());
            default -> 1;
        };
    }

    private static int of(Request.Write request) {
        // A session may own any number of ephemerals.
        return request instanceof Request.CloseSession
                ? LONG_TURN
                : ofBytes(SizeEstimates.of(request));
    }

    private static int ofSessions(long[] sessions) {
        return ofBytes((long) sessions.length * Long.BYTES);
    }

    private static int ofBytes(long bytes) {
        return (int) Math.min(LONG_TURN, 1 + bytes * SHORT_TURN / SHORT_WORK_BYTES);
    }
}
