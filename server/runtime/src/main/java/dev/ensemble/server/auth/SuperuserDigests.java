package dev.ensemble.server.auth;

import java.util.Set;

/// Superusers of the `digest` scheme, each as `user:hash`. They may change while the server runs;
/// an authenticated client keeps its permissions until its connection is closed.
///
/// Thread-safe. There is no `toString`, to keep the hashes out of logs.
public final class SuperuserDigests {
    private volatile Set<String> digests;

    public SuperuserDigests(Set<String> digests) {
        this.digests = Set.copyOf(digests);
    }

    public void set(Set<String> now) {
        digests = Set.copyOf(now);
    }

    boolean contains(String digest) {
        return digests.contains(digest);
    }
}
