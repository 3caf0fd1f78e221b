package dev.ensemble.server.client.stats;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// The counts of a [WatchReport], which need far less memory than the report.
///
/// @param watches number of pairs of session and path
public record WatchSummary(int sessions, int paths, int watches) {
    /// @param loops watched paths by session, for each I/O thread
    public static WatchSummary of(List<Map<Long, List<String>>> loops) {
        Set<Long> sessions = new HashSet<>();
        Set<String> paths = new HashSet<>();
        int watches = 0;
        for (Map<Long, List<String>> loop : loops) {
            sessions.addAll(loop.keySet());
            for (List<String> ofSession : loop.values()) {
                paths.addAll(ofSession);
                watches += ofSession.size();
            }
        }
        return new WatchSummary(sessions.size(), paths.size(), watches);
    }
}
