package dev.ensemble.server.link;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Tracks which linked members offer to lead, because they are the preferred leader and able to
/// take over. Each `Alive` carries its sender's offer. Thread-safe.
public final class LeaderOffers {
    private final Set<Integer> others = ConcurrentHashMap.newKeySet();
    private volatile boolean own;

    /// Sets this member's offer, which the others learn within about a second.
    public void setOwn(boolean isOffering) {
        own = isOffering;
    }

    public Set<Integer> ofOthers() {
        return Set.copyOf(others);
    }

    boolean own() {
        return own;
    }

    void set(int myid, boolean isOffering) {
        if (isOffering) {
            others.add(myid);
        } else {
            others.remove(myid);
        }
    }
}
