package dev.ensemble.server.session;

import dev.ensemble.server.model.ClientStamp;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.SizeEstimates;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Decides which writes a leader stamps with their client, by the rule in [ClientStamp].
///
/// Owned by the peer thread.
public final class StampedSessions {
    private final Map<Long, List<Id>> stamped = new HashMap<>();
    private int txns;
    private long bytes;

    /// Returns the stamp for the next transaction of a session; empty if an earlier one applies.
    public String stamp(long session, List<Id> identities) {
        return identities.equals(stamped.get(session)) ? "" : ClientStamp.encode(identities);
    }

    /// Counts a proposed transaction. The table keeps the identities of a stamped one, so they
    /// count towards its limit.
    public void proposed(Payload payload, List<Id> identities) {
        if (!payload.header().client().isEmpty()) {
            stamped.put(payload.header().session(), identities);
            bytes += 8 * SizeEstimates.of(identities);
        }
        bytes += payload.bytes().length;
        if (++txns >= ClientStamp.REPEAT_TXNS || bytes >= ClientStamp.REPEAT_BYTES) {
            clear();
        }
    }

    public void clear() {
        stamped.clear();
        txns = 0;
        bytes = 0;
    }
}
