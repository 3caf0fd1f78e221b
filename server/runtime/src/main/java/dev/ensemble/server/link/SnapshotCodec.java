package dev.ensemble.server.link;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;

import dev.ensemble.server.codec.QuorumConfigCodec;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.proto.PeerProto;
import dev.ensemble.server.proto.StoreProto;
import dev.ensemble.server.proto.StoreProto.Member.Role;
import dev.ensemble.server.tree.StateChange;

import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/// Converts the content of snapshots to and from Protobuf.
final class SnapshotCodec {
    private SnapshotCodec() {}

    static PeerProto.Change encode(StateChange change) {
        PeerProto.Change.Builder encoded = PeerProto.Change.newBuilder();
        switch (change) {
            case StateChange.PutZnode node -> encoded.setNode(node(node));
            case StateChange.PutSession(Session session) -> encoded.setSession(session(session));
            case StateChange.PutEnsemble(QuorumConfig ensemble) ->
                    encoded.setEnsemble(ensemble(ensemble));
            case StateChange.SetZxid(long zxid) -> encoded.setAt(zxid);
            case StateChange.RemoveZnode _, StateChange.RemoveSession _ ->
                    throw new IllegalArgumentException("a snapshot cannot contain " + change);
        }
        return encoded.build();
    }

    static StateChange decode(PeerProto.Change change) {
        return switch (change.getKindCase()) {
            case NODE -> node(change.getNode());
            case SESSION -> new StateChange.PutSession(session(change.getSession()));
            case ENSEMBLE -> new StateChange.PutEnsemble(ensemble(change.getEnsemble()));
            case AT -> new StateChange.SetZxid(LinkCodec.zxid(change.getAt()));
            case KIND_NOT_SET -> throw new IllegalArgumentException("an unknown kind of change");
        };
    }

    /// Returns the changes in a chunk.
    ///
    /// @throws IllegalArgumentException if the chunk is corrupt
    static List<StateChange> decode(PeerProto.Chunk chunk) {
        if (chunk.getCrc() != crc(chunk.getChanges().toByteArray())) {
            throw new IllegalArgumentException("wrong checksum of chunk " + chunk.getNumber());
        }
        try {
            List<StateChange> changes = new ArrayList<>();
            for (PeerProto.Change change :
                    PeerProto.Changes.parseFrom(chunk.getChanges()).getChangesList()) {
                changes.add(decode(change));
            }
            return changes;
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("chunk " + chunk.getNumber() + ": " + e, e);
        }
    }

    static int crc(byte[] bytes) {
        var crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }

    private static PeerProto.PutNode node(StateChange.PutZnode node) {
        PeerProto.PutNode.Builder encoded =
                PeerProto.PutNode.newBuilder()
                        .setPath(node.path())
                        .setCzxid(node.czxid())
                        .setMzxid(node.mzxid())
                        .setPzxid(node.pzxid())
                        .setCtime(node.ctime())
                        .setMtime(node.mtime())
                        .setVersion(node.version())
                        .setAversion(node.aversion())
                        .setCreated(node.childrenCreated())
                        .setOwner(node.owner());
        LinkCodec.ifPresent(node.data(), data -> encoded.setData(LinkCodec.wrap(data)));
        node.acl().forEach(acl -> encoded.addAcl(LinkCodec.acl(acl)));
        return encoded.build();
    }

    private static StateChange node(PeerProto.PutNode node) {
        List<Acl> acl = new ArrayList<>(node.getAclCount());
        node.getAclList().forEach(entry -> acl.add(LinkCodec.acl(entry)));
        return new StateChange.PutZnode(
                node.getPath(),
                node.hasData() ? node.getData().toByteArray() : null,
                List.copyOf(acl),
                node.getCzxid(),
                node.getMzxid(),
                node.getPzxid(),
                node.getCtime(),
                node.getMtime(),
                node.getVersion(),
                node.getAversion(),
                node.getCreated(),
                node.getOwner());
    }

    private static PeerProto.Session session(Session session) {
        return PeerProto.Session.newBuilder()
                .setId(session.id())
                .setTimeoutMillis(session.timeoutMillis())
                .setPassword(LinkCodec.wrap(session.password()))
                .setOwner(session.ownerMyid())
                .setAttach(session.attachZxid())
                .build();
    }

    private static Session session(PeerProto.Session session) {
        return new Session(
                session.getId(),
                session.getTimeoutMillis(),
                session.getPassword().toByteArray(),
                session.getOwner(),
                session.getAttach());
    }

    /// `peer.Ensemble` has the field numbers of `store.Ensemble`, so the stored form is sent. Only
    /// the role of a member differs: it is the bool `observer` here, and an enum there.
    private static PeerProto.Ensemble ensemble(QuorumConfig ensemble) {
        StoreProto.Ensemble.Builder stored = QuorumConfigCodec.toProto(ensemble).toBuilder();
        for (StoreProto.Member.Builder member : stored.getMembersBuilderList()) {
            member.setRoleValue(member.getRole() == Role.OBSERVER ? 1 : 0);
        }
        return reparse(stored.build(), PeerProto.Ensemble.parser());
    }

    private static QuorumConfig ensemble(PeerProto.Ensemble ensemble) {
        StoreProto.Ensemble.Builder stored =
                reparse(ensemble, StoreProto.Ensemble.parser()).toBuilder();
        for (StoreProto.Member.Builder member : stored.getMembersBuilderList()) {
            member.setMyid(LinkCodec.myid(member.getMyid()));
            member.setRole(member.getRoleValue() == 0 ? Role.PARTICIPANT : Role.OBSERVER);
        }
        return QuorumConfigCodec.fromProto(stored.build());
    }

    private static <T> T reparse(MessageLite message, Parser<T> parser) {
        try {
            return parser.parseFrom(message.toByteString());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("invalid configuration: " + e.getMessage(), e);
        }
    }
}
