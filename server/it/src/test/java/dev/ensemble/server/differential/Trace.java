package dev.ensemble.server.differential;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Everything that the clients of a program saw, as text lines. Before two servers are compared,
/// values whose differences are irrelevant are replaced: zxids, times and session ids.
final class Trace {
    private static final Pattern ZXID = Pattern.compile("\\{([zh])(-?\\d+)}");

    private final List<String> lines = new ArrayList<>();
    private final TreeSet<Long> zxids = new TreeSet<>();
    private final Map<Long, Long> times = new HashMap<>();
    private final List<Long> sessions = new ArrayList<>();
    private final Set<String> closings = new HashSet<>();

    void line(String text) {
        lines.add(text);
    }

    /// Returns a placeholder for the zxid of a transaction that clients know of.
    String zxid(long zxid) {
        if (zxid > 0) {
            zxids.add(zxid);
        }
        return "{z" + zxid + "}";
    }

    /// Returns a placeholder for a zxid that only shows the server's progress, which may be ahead
    /// of what clients know.
    static String atLeast(long zxid) {
        return "{h" + zxid + "}";
    }

    /// Returns an error text if the transaction has two different times; otherwise an empty string.
    String time(long zxid, long millis) {
        Long before = zxid == 0 ? Long.valueOf(0) : times.putIfAbsent(zxid, millis);
        return before == null || before == millis ? "" : " TIME OF " + zxid(zxid) + " DIFFERS";
    }

    /// Records that this transaction closed a session. The order in which its ephemerals are
    /// deleted is undefined.
    void closing(long zxid) {
        closings.add("event at " + zxid(zxid));
    }

    void session(long id) {
        if (!sessions.contains(id)) {
            sessions.add(id);
        }
    }

    String owner(long session) {
        return session == 0
                ? "0"
                : sessions.contains(session) ? "session" + sessions.indexOf(session) : "nobody";
    }

    /// Returns all lines, with each zxid replaced by its rank, so that the order of the
    /// transactions is compared.
    List<String> lines() {
        Map<Long, Integer> ranks = new HashMap<>();
        for (long zxid : zxids) {
            ranks.put(zxid, ranks.size() + 1);
        }
        return ordered().stream().map(line -> ranked(line, ranks)).toList();
    }

    private List<String> ordered() {
        List<String> ordered = new ArrayList<>(lines);
        int from = 0;
        for (int i = 1; i <= ordered.size(); i++) {
            String event = event(ordered.get(from));
            if (i == ordered.size() || !event.equals(event(ordered.get(i)))) {
                if (closings.contains(event)) {
                    Collections.sort(ordered.subList(from, i));
                }
                from = i;
            }
        }
        return ordered;
    }

    /// Returns the start of an event line, which is equal for all events of one transaction.
    private static String event(String line) {
        return line.substring(0, Math.max(0, line.indexOf(':')));
    }

    private String ranked(String line, Map<Long, Integer> ranks) {
        Matcher matcher = ZXID.matcher(line);
        return matcher.replaceAll(found -> {
            long zxid = Long.parseLong(found.group(2));
            if (zxid <= 0) {
                return "" + zxid;
            }
            Long known = zxids.floor(zxid);
            return known == null ? "0" : "" + ranks.get(known);
        });
    }
}
