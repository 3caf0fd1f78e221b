package dev.ensemble.server.session;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// The paths of the recursive watches in one request.
///
/// A lookup reads its path once and copies no part of it, however deep the path is.
final class SubtreeRoots {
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

    private final Set<Prefix> roots = new HashSet<>();

    SubtreeRoots(List<String> paths) {
        paths.forEach(path -> roots.add(new Prefix(path)));
    }

    /// Returns whether a path is one of the roots, or below one.
    boolean covers(String path) {
        if (roots.isEmpty()) {
            return false;
        }
        int hash = 0;
        for (int i = 0; i < path.length(); i++) {
            char next = path.charAt(i);
            if (next == '/' && roots.contains(i == 0 ? ROOT : new Prefix(path, i, hash))) {
                return true;
            }
            hash = 31 * hash + next;
        }
        return roots.contains(new Prefix(path));
    }
}
