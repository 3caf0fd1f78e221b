package dev.ensemble.server.history;

import dev.ensemble.server.model.ClientStamp;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.history.HistoryView;
import dev.ensemble.server.store.log.LogEntry;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/// Determines the client behind each write from the stamps in the log: see [ClientStamp].
final class Writers {
    private final Set<Long> sessions;
    private final Map<Long, String> stamps = new HashMap<>();
    private long epoch;
    private long bytesSeen;

    /// @param sessions the sessions that will be looked up
    Writers(Set<Long> sessions) {
        this.sessions = sessions;
    }

    /// Processes the next transaction of the log.
    void accept(LogEntry entry) {
        if (Zxid.epoch(entry.zxid()) != epoch) {
            epoch = Zxid.epoch(entry.zxid());
            stamps.clear();
        }
        TxnHeader header = entry.payload().header();
        if (!header.client().isEmpty() && sessions.contains(header.session())) {
            stamps.put(header.session(), header.client());
        }
        bytesSeen += entry.payload().bytes().length;
    }

    @Nullable ClientStamp of(long session) {
        String stamp = stamps.get(session);
        return stamp == null ? null : ClientStamp.decode(stamp);
    }

    /// Returns the writers as of a zxid. Searches backward in growing steps, as far as a stamp can
    /// apply.
    static Writers before(HistoryView view, long zxid, Set<Long> sessions) throws IOException {
        var found = new Writers(sessions);
        long limit =
                Math.max(
                        Math.max(view.logStart(), Zxid.of(Zxid.epoch(zxid), 0)),
                        zxid - ClientStamp.REPEAT_TXNS);
        long step = 16;
        for (long end = zxid;
                end > limit
                        && found.bytesSeen < ClientStamp.REPEAT_BYTES
                        && found.stamps.size() < sessions.size();
                end -= step, step *= 2) {
            var earlier = new Writers(sessions);
            boolean readable =
                    view.read(
                            Math.max(limit, end - step),
                            end,
                            entry -> {
                                earlier.accept(entry);
                                return true;
                            });
            if (!readable) {
                break;
            }
            earlier.stamps.forEach(found.stamps::putIfAbsent);
            found.bytesSeen += earlier.bytesSeen;
        }
        return found;
    }
}
