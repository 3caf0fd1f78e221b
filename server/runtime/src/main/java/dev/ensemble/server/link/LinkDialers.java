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
    private Map<Integer, Links.Address> known = Map.of();
    private boolean stopped;

    LinkDialers(IntFunction<PeerDialer> newDialer) {
        this.newDialer = newDialer;
    }

    /// Dials exactly these members from now on.
    ///
    /// @param all includes the addresses that are not dialed
    void setPeers(Map<Integer, Links.Address> peers, Map<Integer, Links.Address> all) {
        if (stopped) {
            return;
        }
        known = all;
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

    /// Returns the hosts of all addresses of a member; empty for an unknown member.
    List<String> hosts(int myid) {
        Links.Address address = known.get(myid);
        return address == null
                ? List.of()
                : address.all().stream().map(Links.Address::host).distinct().toList();
    }

    List<String> hosts() {
        return known.keySet().stream().flatMap(myid -> hosts(myid).stream()).toList();
    }

    /// Stops dialing permanently.
    void stop() {
        stopped = true;
        dialers.values().forEach(PeerDialer::stop);
    }
}
