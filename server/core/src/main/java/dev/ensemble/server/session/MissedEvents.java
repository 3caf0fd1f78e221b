package dev.ensemble.server.session;

import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.WatchEvent;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// The events that the persistent and recursive watches of a client may have missed while it was
/// disconnected: for each path the last event of each type, in their original order.
///
/// A client reports only the zxid of its last *reply*; events and pings do not advance it. Events
/// precede replies (safety rule 4), so it has all earlier events, but it may have later ones too
/// and then gets them twice.
///
/// @param isComplete false if older events may be missing
/// @param cost work of the search, in events examined
public record MissedEvents(List<Event> events, boolean isComplete, long cost) {
    public static final MissedEvents NONE = new MissedEvents(List.of(), true, 0);

    private static final int MAX_EVENTS = 10_000;

    public record Event(long zxid, WatchEvent.Type type, String path) {}

    /// Limits of a search. It runs backwards, so the newest events are always found.
    ///
    /// @param zxid later events will fire the restored watches
    /// @param maxAgeMillis the client cannot have been disconnected for longer
    /// @param maxBytes for the frames of all events
    public record Bounds(long zxid, long maxAgeMillis, long maxBytes, long maxCost) {}

    /// Returns whether a request restores any watch that can miss events unnoticed.
    public static boolean concerns(Request.SetWatches request) {
        return (request.persistent() != null && !request.persistent().isEmpty())
                || (request.recursive() != null && !request.recursive().isEmpty());
    }

    /// @param mayRead whether the client may get an event
    public static MissedEvents find(
            RecentEvents recent,
            Request.SetWatches request,
            Bounds bounds,
            Predicate<WatchEvent> mayRead) {
        var search = new Search(recent.snapshot(), request, bounds, mayRead);
        boolean isComplete = search.run();
        return new MissedEvents(search.found.reversed(), isComplete, search.cost);
    }

    private static final class Search {
        /// With more paths, nearly every chunk would pass its filter.
        private static final int MAX_FILTERED_PATHS = 256;

        /// Length of an event's frame without the path.
        private static final int FRAME_BYTES = 32;

        private static final int CHARS_PER_COST = 64;
        private static final int HASHES_PER_COST = 16;

        private record Kind(WatchEvent.Type type, String path) implements Comparable<Kind> {
            @Override
            public int compareTo(Kind other) {
                int order = path.compareTo(other.path);
                return order != 0 ? order : type.compareTo(other.type);
            }
        }

        private final RecentEvents.Snapshot recent;
        private final long sinceZxid;
        private final long sinceMillis;
        private final Bounds bounds;
        private final Predicate<WatchEvent> mayRead;
        private final Set<String> persistent;
        private final SubtreeRoots recursive;
        private final int[] pathHashes;

        private final Set<Kind> seen = new HashSet<>();

        /// The newest first.
        private final List<Event> found = new ArrayList<>();

        private long bytes;
        private long cost;

        Search(
                RecentEvents.Snapshot recent,
                Request.SetWatches request,
                Bounds bounds,
                Predicate<WatchEvent> mayRead) {
            this.recent = recent;
            this.sinceZxid = request.relativeZxid();
            this.sinceMillis = recent.millis() - bounds.maxAgeMillis();
            this.bounds = bounds;
            this.mayRead = mayRead;
            persistent = new HashSet<>(Objects.requireNonNullElse(request.persistent(), List.of()));
            List<String> roots = Objects.requireNonNullElse(request.recursive(), List.of());
            recursive = new SubtreeRoots(roots);
            pathHashes =
                    Stream.concat(persistent.stream(), roots.stream().distinct())
                            .mapToInt(String::hashCode)
                            .toArray();
        }

        /// Returns whether the search has reached the events that the client certainly has.
        boolean run() {
            boolean isLast = true;
            for (EventChunk chunk : recent.chunks().reversed()) {
                int size = isLast ? recent.lastSize() : chunk.size();
                if (isLast || mayConcern(chunk)) {
                    for (int i = size - 1; i >= 0 && !isOld(chunk.zxid(i), chunk.millis(i)); i--) {
                        if (!visit(chunk.zxid(i), chunk.event(i))) {
                            return false;
                        }
                    }
                }
                if (isOld(chunk.zxid(0), chunk.millis(0))) {
                    return true;
                }
                isLast = false;
            }
            return isOld(recent.droppedZxid(), recent.droppedMillis());
        }

        private boolean isOld(long zxid, long millis) {
            return zxid <= sinceZxid || millis < sinceMillis;
        }

        private boolean mayConcern(EventChunk chunk) {
            if (pathHashes.length > MAX_FILTERED_PATHS) {
                return true;
            }
            cost += 1 + pathHashes.length / HASHES_PER_COST;
            return chunk.mayConcern(pathHashes);
        }

        /// Returns false if the search has reached one of its limits.
        private boolean visit(long zxid, WatchEvent event) {
            cost += 1 + event.path().length() / CHARS_PER_COST;
            var kind = new Kind(event.type(), event.path());
            if (zxid <= bounds.zxid()
                    && isWatched(event)
                    && !seen.contains(kind)
                    && mayRead.test(event)) {
                bytes += FRAME_BYTES + 3L * event.path().length(); // Worst case in UTF-8.
                if (found.size() == MAX_EVENTS || bytes > bounds.maxBytes()) {
                    return false;
                }
                seen.add(kind);
                found.add(new Event(zxid, event.type(), event.path()));
            }
            return cost <= bounds.maxCost();
        }

        private boolean isWatched(WatchEvent event) {
            return persistent.contains(event.path())
                    || (event.type() != WatchEvent.Type.NODE_CHILDREN_CHANGED
                            && recursive.covers(event.path()));
        }
    }
}
