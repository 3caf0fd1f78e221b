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

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// The addresses of the other members. Thread-safe.
final class PeerAddresses {
    private final Config config;
    private final Relocation relocation;
    private final @Nullable Links links;
    private final PeerTls tls;
    private @Nullable QuorumConfig committed;
    private QuorumConfig inFile;

    /// The lines of the file at startup. Each stays until the file and the committed configuration
    /// agree on its member, so that an incomplete file cannot take away an address that is needed.
    private final List<QuorumConfig.Server> startupLines;

    private volatile Map<Integer, Links.Address> addresses = Map.of();

    /// @param links null for a standalone server
    PeerAddresses(Config config, Relocation relocation, @Nullable Links links, PeerTls tls) {
        this.config = config;
        this.relocation = relocation;
        this.links = links;
        this.tls = tls;
        this.inFile = config.membership().declared();
        this.startupLines = new ArrayList<>(inFile.members().values());
    }

    /// Connects to all members of the configuration and to the members that the file declares.
    ///
    /// Where the two disagree, both addresses are tried, except after a [Relocation]: a member may
    /// have moved while it was stopped, and it takes a quorum to commit its new address.
    synchronized void update(QuorumConfig configuration) {
        committed = configuration;
        if (links == null) {
            return;
        }
        relocation.update(configuration);
        var lines = new ArrayList<>(configuration.members().values());
        lines.removeIf(relocation::isFormer);
        startupLines.removeIf(line ->
                configuration.version() != 0
                        && addresses(inFile, line.myid())
                                .equals(addresses(configuration, line.myid())));
        lines.addAll(startupLines);
        for (QuorumConfig.Server line : inFile.members().values()) {
            // A member that was just added to the file may not be running yet. It dials when it
            // starts.
            if (configuration.version() == 0
                    || configuration.members().containsKey(line.myid())
                    || config.membership().declared().members().containsKey(line.myid())) {
                lines.add(line);
            }
        }
        Map<Integer, Links.Address> dialed = byMember(lines);
        // The certificate of a joining member is issued for its host in the file.
        lines.addAll(inFile.members().values());
        // Former addresses come last. A member that is still there may lead, and send a snapshot.
        lines.addAll(configuration.members().values());
        addresses = byMember(lines);
        links.setPeers(dialed, addresses);
    }

    private static List<QuorumConfig.Server.Address> addresses(QuorumConfig in, int myid) {
        QuorumConfig.Server member = in.members().get(myid);
        return member == null ? List.of() : member.addresses();
    }

    /// Receives the members of a changed file. A member that is moved before the others may know
    /// only their future addresses, so they must dial it.
    synchronized void fileEdited(QuorumConfig declared) {
        inFile = declared;
        if (committed != null) {
            update(committed);
        }
    }

    private Map<Integer, Links.Address> byMember(List<QuorumConfig.Server> lines) {
        return lines.stream()
                .filter(member -> member.myid() != config.myid())
                .collect(
                        groupingBy(
                                QuorumConfig.Server::myid,
                                collectingAndThen(toList(), PeerAddresses::address)));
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

    /// Returns the connection to fetch a snapshot from the leader; null if the leader's address is
    /// unknown.
    @Nullable SnapshotFetch snapshotFetch(Hello own, int leader, long epoch, long zxid) {
        Links.Address address = addresses.get(leader);
        return address == null || links == null
                ? null
                : new SnapshotFetch(address, own, leader, epoch, zxid, links.maxFrameBytes(), tls);
    }
}
