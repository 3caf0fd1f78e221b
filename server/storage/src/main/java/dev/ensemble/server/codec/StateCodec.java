package dev.ensemble.server.codec;

import com.google.protobuf.InvalidProtocolBufferException;

import dev.ensemble.server.model.Session;
import dev.ensemble.server.proto.StoreProto;
import dev.ensemble.server.tree.StateChange;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/// Encodes state changes as keys and values, for RocksDB and for snapshots that are sent to other
/// members.
///
/// A key is a letter for the kind, followed by the path of a znode or the id of a session.
/// Stateless; may be used by any thread.
public final class StateCodec {
    private static final byte NODE = 'n';
    private static final byte SESSION = 's';
    private static final byte ENSEMBLE = 'e';

    /// Sorts after all other keys, so the zxid is read last.
    private static final byte ZXID = 'z';

    private StateCodec() {}

    public static byte[] zxidKey() {
        return new byte[] {ZXID};
    }

    public static byte[] key(StateChange change) {
        return switch (change) {
            case StateChange.PutZnode node -> znodeKey(node.path());
            case StateChange.RemoveZnode(String path) -> znodeKey(path);
            case StateChange.PutSession(Session session) -> session(session.id());
            case StateChange.RemoveSession(long id) -> session(id);
            case StateChange.PutEnsemble _ -> new byte[] {ENSEMBLE};
            case StateChange.SetZxid _ -> zxidKey();
        };
    }

    public static byte[] znodeKey(String path) {
        byte[] text = path.getBytes(StandardCharsets.UTF_8);
        byte[] key = new byte[1 + text.length];
        key[0] = NODE;
        System.arraycopy(text, 0, key, 1, text.length);
        return key;
    }

    private static byte[] session(long id) {
        return ByteBuffer.allocate(1 + Long.BYTES).put(SESSION).putLong(id).array();
    }

    /// Returns the value of a change, or null if the key is removed.
    public static byte @Nullable [] value(StateChange change) {
        var value =
                StoreProto.StoredValue.newBuilder()
                        .setVersion(
                                TxnCodec.version(
                                        change instanceof StateChange.PutEnsemble(var configured)
                                                ? configured
                                                : null));
        switch (change) {
            case StateChange.PutZnode node -> value.setNode(toProto(node));
            case StateChange.PutSession(Session session) ->
                    value.setSession(
                            StoreProto.Session.newBuilder()
                                    .setTimeoutMillis(session.timeoutMillis())
                                    .setPassword(TxnCodec.bytes(session.password()))
                                    .setOwner(session.ownerMyid())
                                    .setAttach(session.attachZxid()));
            case StateChange.PutEnsemble(var ensemble) ->
                    value.setEnsemble(QuorumConfigCodec.toProto(ensemble));
            case StateChange.SetZxid(long zxid) -> value.setZxid(zxid);
            case StateChange.RemoveZnode _, StateChange.RemoveSession _ -> {
                return null;
            }
        }
        return value.build().toByteArray();
    }

    private static StoreProto.Node toProto(StateChange.PutZnode node) {
        var to =
                StoreProto.Node.newBuilder()
                        .addAllAcl(TxnCodec.toProto(node.acl()))
                        .setCzxid(node.czxid())
                        .setMzxid(node.mzxid())
                        .setPzxid(node.pzxid())
                        .setCtime(node.ctime())
                        .setMtime(node.mtime())
                        .setDataVersion(node.version())
                        .setAclVersion(node.aversion())
                        .setCreated(node.childrenCreated())
                        .setOwner(node.owner());
        byte[] data = node.data();
        if (data != null) {
            to.setData(TxnCodec.bytes(data));
        }
        return to.build();
    }

    /// Returns the change that a key and its value encode.
    ///
    /// @param value null to remove the key
    /// @throws IllegalArgumentException if they are invalid
    public static StateChange change(byte[] key, byte @Nullable [] value) {
        if (key.length == 0) {
            throw new IllegalArgumentException("the key is empty");
        }
        if (value == null) {
            return switch (key[0]) {
                case NODE -> new StateChange.RemoveZnode(path(key));
                case SESSION -> new StateChange.RemoveSession(sessionId(key));
                default ->
                        throw new IllegalArgumentException("a key of this kind cannot be removed");
            };
        }
        StoreProto.StoredValue stored;
        try {
            stored = StoreProto.StoredValue.parseFrom(value);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException(
                    value.length + " bytes are not a valid value: " + e.getMessage(), e);
        }
        TxnCodec.checkVersion(stored.getVersion(), "stored value");
        return switch (stored.getKindCase()) {
            case NODE -> node(expect(key, NODE), stored.getNode());
            case SESSION -> session(expect(key, SESSION), stored.getSession());
            case ENSEMBLE -> {
                expect(key, ENSEMBLE);
                yield new StateChange.PutEnsemble(
                        QuorumConfigCodec.fromProto(stored.getEnsemble()));
            }
            case ZXID -> {
                expect(key, ZXID);
                yield new StateChange.SetZxid(stored.getZxid());
            }
            case KIND_NOT_SET ->
                    throw new IllegalArgumentException(
                            "the value has a kind that this release does not support");
        };
    }

    private static byte[] expect(byte[] key, byte kind) {
        if (key[0] != kind) {
            throw new IllegalArgumentException(
                    "the value has the kind "
                            + (char) kind
                            + ", but its key the kind "
                            + (char) key[0]);
        }
        return key;
    }

    private static StateChange node(byte[] key, StoreProto.Node node) {
        return new StateChange.PutZnode(
                path(key),
                node.hasData() ? node.getData().toByteArray() : null,
                TxnCodec.fromProto(node.getAclList()),
                node.getCzxid(),
                node.getMzxid(),
                node.getPzxid(),
                node.getCtime(),
                node.getMtime(),
                node.getDataVersion(),
                node.getAclVersion(),
                node.getCreated(),
                node.getOwner());
    }

    private static StateChange session(byte[] key, StoreProto.Session session) {
        return new StateChange.PutSession(
                new Session(
                        sessionId(key),
                        session.getTimeoutMillis(),
                        session.getPassword().toByteArray(),
                        session.getOwner(),
                        session.getAttach()));
    }

    static boolean isZnode(byte[] key) {
        return key.length > 0 && key[0] == NODE;
    }

    /// Returns the path in the key of a znode.
    public static String path(byte[] key) {
        return new String(key, 1, key.length - 1, StandardCharsets.UTF_8);
    }

    private static long sessionId(byte[] key) {
        if (key.length != 1 + Long.BYTES) {
            throw new IllegalArgumentException(
                    "the key of a session has "
                            + key.length
                            + " bytes, must be "
                            + (1 + Long.BYTES));
        }
        return ByteBuffer.wrap(key, 1, Long.BYTES).getLong();
    }
}
