package dev.ensemble.server.codec;

import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.QuorumGroups;
import dev.ensemble.server.proto.StoreProto;

import org.jspecify.annotations.Nullable;

import java.util.TreeMap;

/// Converts a quorum configuration to and from Protobuf, for the log, checkpoints and snapshots.
public final class QuorumConfigCodec {
    private QuorumConfigCodec() {}

    public static StoreProto.Ensemble toProto(QuorumConfig ensemble) {
        var to =
                StoreProto.Ensemble.newBuilder()
                        .setId(ensemble.id())
                        .setZxid(ensemble.version())
                        .putAllGroups(ensemble.groups().groupByMyid())
                        .putAllWeights(ensemble.groups().weightByMyid())
                        .setLevel(
                                ensemble.featureLevel() > QuorumConfig.FIRST_FEATURE_LEVEL
                                        ? ensemble.featureLevel()
                                        : 0);
        for (QuorumConfig.Server member : ensemble.members().values()) {
            var each =
                    StoreProto.Member.newBuilder()
                            .setMyid(member.myid())
                            .setHost(member.host())
                            .setPort(member.port())
                            .setElectionPort(member.electionPort())
                            .setRole(
                                    switch (member.role()) {
                                        case PARTICIPANT -> StoreProto.Member.Role.PARTICIPANT;
                                        case OBSERVER -> StoreProto.Member.Role.OBSERVER;
                                    })
                            .setIncarnation(member.incarnation());
            String client = member.client();
            if (client != null) {
                each.setClient(client);
            }
            for (QuorumConfig.Server.Address address : member.moreAddresses()) {
                each.addMore(
                        StoreProto.Address.newBuilder()
                                .setHost(address.host())
                                .setPort(address.port())
                                .setElectionPort(address.electionPort()));
            }
            to.addMembers(each);
        }
        return to.build();
    }

    public static QuorumConfig fromProto(StoreProto.Ensemble ensemble) {
        var members = new TreeMap<Integer, QuorumConfig.Server>();
        for (StoreProto.Member member : ensemble.getMembersList()) {
            if (members.put(member.getMyid(), fromProto(member)) != null) {
                throw new IllegalArgumentException(
                        "member " + member.getMyid() + " is listed twice");
            }
        }
        var groups = new QuorumGroups(ensemble.getGroupsMap(), ensemble.getWeightsMap());
        return new QuorumConfig(
                ensemble.getId(),
                ensemble.getZxid(),
                members,
                groups,
                QuorumConfig.checkedFeatureLevel(ensemble.getLevel()));
    }

    private static QuorumConfig.Server fromProto(StoreProto.Member member) {
        @Nullable String client = member.hasClient() ? member.getClient() : null;
        QuorumConfig.Role role =
                switch (member.getRole()) {
                    case PARTICIPANT -> QuorumConfig.Role.PARTICIPANT;
                    case OBSERVER -> QuorumConfig.Role.OBSERVER;
                    case UNKNOWN, UNRECOGNIZED ->
                            throw new IllegalArgumentException(
                                    "member "
                                            + member.getMyid()
                                            + " has the role "
                                            + member.getRoleValue()
                                            + ", which this release does not support");
                };
        return new QuorumConfig.Server(
                member.getMyid(),
                member.getHost(),
                member.getPort(),
                member.getElectionPort(),
                role,
                client,
                member.getIncarnation(),
                member.getMoreList().stream()
                        .map(each ->
                                new QuorumConfig.Server.Address(
                                        each.getHost(), each.getPort(), each.getElectionPort()))
                        .toList());
    }
}
