package dev.ensemble.server.session;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Index of the recursive watches of [Watches], for finding those above a changed znode.
///
/// A lookup reads the changed path once and copies no part of it, however deep the path is. It
/// never sees the other watchers of an ancestor, however many there are.
final class RecursiveWatches<W> {
    /// The first `length` characters of `text`, with the hash that such a string would have.
    /// Comparable, so that a map stays fast if a client chooses paths with equal hashes.
    private static final class Prefix implements Comparable<Prefix> {
        final String text;
        final int length;
        final int hash;

        Prefix(String text, int length, int hash) {
            this.text = text;
            this.length = length;
            this.hash = hash;
        }

        Prefix(String path) {
            this(path, path.length(), path.hashCode());
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Prefix prefix
                    && prefix.length == length
                    && text.regionMatches(0, prefix.text, 0, length);
        }

        @Override
        public int hashCode() {
            return hash;
        }

        @Override
        public int compareTo(Prefix other) {
            int order = Integer.compare(length, other.length);
            for (int i = 0; order == 0 && i < length; i++) {
                order = Character.compare(text.charAt(i), other.text.charAt(i));
            }
            return order;
        }
    }

    private static final Prefix ROOT = new Prefix("/");

    private final Map<Prefix, Set<W>> byPath = new HashMap<>();

    boolean isEmpty() {
        return byPath.isEmpty();
    }

    void add(String path, W watcher) {
        byPath.computeIfAbsent(new Prefix(path), _ -> new LinkedHashSet<>(2)).add(watcher);
    }

    void remove(String path, W watcher) {
        byPath.computeIfPresent(
                new Prefix(path),
                (_, watchers) -> watchers.remove(watcher) && watchers.isEmpty() ? null : watchers);
    }

    /// Adds the watchers of all ancestors of a path, those of the nearest first.
    void collectAbove(String path, Set<W> matched) {
        List<Set<W>> found = new ArrayList<>();
        int hash = 0;
        for (int i = 0; i < path.length() - 1; i++) {
            char next = path.charAt(i);
            if (next == '/') {
                Set<W> watchers = byPath.get(i == 0 ? ROOT : new Prefix(path, i, hash));
                if (watchers != null) {
                    found.add(watchers);
                }
            }
            hash = 31 * hash + next;
        }
        found.reversed().forEach(matched::addAll);
    }
}
