package dev.ensemble.server.node;

import static java.util.stream.Collectors.collectingAndThen;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.link.Links;
import dev.ensemble.server.link.SnapshotFetch;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.tls.PeerTls;
import dev.ensemble.server.zab.Hello;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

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
    ///
    /// Where the two disagree, both addresses are tried: members that were all moved while they
    /// were stopped need a quorum to commit their new addresses. This is safe because a member is
    /// recognized by its hello, not by its address.
    void update(QuorumConfig configuration) {
        if (links == null) {
            return;
        }
        Map<Integer, Links.Address> wanted =
                Stream.of(configuration, config.membership().declared())
                        .flatMap(each -> each.members().values().stream())
                        .filter(member -> member.myid() != config.myid())
                        .collect(
                                groupingBy(
                                        QuorumConfig.Server::myid,
                                        collectingAndThen(toList(), PeerAddresses::address)));
        addresses = Map.copyOf(wanted);
        links.setPeers(wanted);
    }

    private static Links.Address address(List<QuorumConfig.Server> lines) {
        List<Links.Address> all =
                lines.stream()
                        .flatMap(line -> line.addresses().stream())
                        .map(each -> new Links.Address(each.host(), each.port()))
                        .distinct()
                        .toList();
        return new Links.Address(
                all.getFirst().host(), all.getFirst().port(), all.subList(1, all.size()));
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
