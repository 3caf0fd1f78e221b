package dev.ensemble.server.node;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.link.Links;
import dev.ensemble.server.link.SnapshotFetch;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.tls.PeerTls;
import dev.ensemble.server.zab.Hello;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The addresses of the other members.
///
/// The peer thread updates them; any thread may read them.
final class PeerAddresses {
    private final Config config;
    private final @Nullable Links links;
    private final PeerTls tls;
    private volatile Map<Integer, Links.Address> addresses = Map.of();

    /// @param links null for a standalone server
    PeerAddresses(Config config, @Nullable Links links, PeerTls tls) {
        this.config = config;
        this.links = links;
        this.tls = tls;
    }

    /// Connects to all members of the configuration and to the members that the file declares.
    void update(QuorumConfig configuration) {
        if (links == null) {
            return;
        }
        Map<Integer, Links.Address> wanted = new HashMap<>();
        for (QuorumConfig each : List.of(config.membership().declared(), configuration)) {
            each.members().forEach((id, member) -> wanted.put(id, address(member)));
        }
        wanted.remove(config.myid());
        addresses = Map.copyOf(wanted);
        links.setPeers(wanted);
    }

    private static Links.Address address(QuorumConfig.Server member) {
        List<Links.Address> others =
                member.moreAddresses().stream()
                        .map(each -> new Links.Address(each.host(), each.port()))
                        .toList();
        return new Links.Address(member.host(), member.port(), others);
    }

    /// {@return the connection to fetch a snapshot from the leader; null if the leader's address is
    /// unknown}
    @Nullable SnapshotFetch snapshotFetch(Hello own, int leader, long epoch, long zxid) {
        Links.Address address = addresses.get(leader);
        return address == null || links == null
                ? null
                : new SnapshotFetch(address, own, leader, epoch, zxid, links.maxFrameBytes(), tls);
    }
}
