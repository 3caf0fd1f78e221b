package dev.ensemble.server.link;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntFunction;

/// The addresses of the other members, each with its [PeerDialer].
///
/// Owned by the link thread.
final class LinkDialers {
    private final IntFunction<PeerDialer> newDialer;
    private final Map<Integer, PeerDialer> dialers = new HashMap<>();

    LinkDialers(IntFunction<PeerDialer> newDialer) {
        this.newDialer = newDialer;
    }

    /// Dials exactly these members from now on.
    void setPeers(Map<Integer, Links.Address> peers) {
        for (int myid : List.copyOf(dialers.keySet())) {
            if (!peers.containsKey(myid)) {
                Objects.requireNonNull(dialers.remove(myid)).stop();
            }
        }
        peers.forEach((myid, address) ->
                dialers.computeIfAbsent(myid, newDialer::apply).setAddress(address));
    }

    /// Returns the dialer of a member; null if its address is unknown.
    @Nullable PeerDialer of(int myid) {
        return dialers.get(myid);
    }

    @Nullable String host(int myid) {
        PeerDialer dialer = dialers.get(myid);
        return dialer == null ? null : Objects.requireNonNull(dialer.address()).host();
    }

    List<String> hosts() {
        return dialers.keySet().stream().map(this::host).filter(Objects::nonNull).toList();
    }

    void stop() {
        dialers.values().forEach(PeerDialer::stop);
    }
}
