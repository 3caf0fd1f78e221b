package dev.ensemble.server.client.stats;

import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/// Watches of all sessions at one moment. Child watches are omitted, as in ZooKeeper's reports.
///
/// @param bySession sorted paths by session
/// @param byPath sessions by path
/// @param count number of pairs of session and path
public record WatchReport(
        SortedMap<Long, List<String>> bySession, SortedMap<String, List<Long>> byPath, int count) {

    /// @param loops watched paths by session, for each I/O thread
    public static WatchReport of(List<Map<Long, List<String>>> loops) {
        var bySession = new TreeMap<Long, List<String>>();
        var byPath = new TreeMap<String, TreeSet<Long>>();
        int count = 0;
        for (Map<Long, List<String>> loop : loops) {
            for (Map.Entry<Long, List<String>> entry : loop.entrySet()) {
                bySession.put(entry.getKey(), entry.getValue().stream().sorted().toList());
                count += entry.getValue().size();
                for (String path : entry.getValue()) {
                    byPath.computeIfAbsent(path, _ -> new TreeSet<>()).add(entry.getKey());
                }
            }
        }
        var sessions = new TreeMap<String, List<Long>>();
        byPath.forEach((path, ids) -> sessions.put(path, List.copyOf(ids)));
        return new WatchReport(bySession, sessions, count);
    }
}
