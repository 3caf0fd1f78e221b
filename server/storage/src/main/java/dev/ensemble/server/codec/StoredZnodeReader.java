package dev.ensemble.server.codec;

import com.google.protobuf.CodedInputStream;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.proto.StoreProto;
import dev.ensemble.server.tree.StateChange;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Decodes the entries of a checkpoint. Nearly all are znodes, which are decoded without allocating
/// Protobuf objects. Neighbors usually have equal ACLs, which are decoded once and shared.
///
/// A value in an unusual form, for example with a field of a later release, is left to
/// [StateCodec], which also reports corruption.
///
/// Used by one thread.
public final class StoredZnodeReader {
    // A tag is the field number followed by three bits for the wire type.
    private static final int VARINT = 0;
    private static final int FIXED64 = 1;
    private static final int BYTES = 2;
    private static final int VERSION = 1 << 3 | VARINT;
    private static final int NODE = 2 << 3 | BYTES;
    private static final int DATA = 1 << 3 | BYTES;
    private static final int ACL = 2 << 3 | BYTES;
    private static final int CZXID = 3 << 3 | FIXED64;
    private static final int MZXID = 4 << 3 | FIXED64;
    private static final int PZXID = 5 << 3 | FIXED64;
    private static final int CTIME = 6 << 3 | VARINT;
    private static final int MTIME = 7 << 3 | VARINT;
    private static final int DATA_VERSION = 8 << 3 | VARINT;
    private static final int ACL_VERSION = 9 << 3 | VARINT;
    private static final int CREATED = 10 << 3 | VARINT;
    private static final int OWNER = 11 << 3 | FIXED64;

    /// The last ACL, as it was stored.
    private byte[] lastAclBytes = new byte[0];

    private List<Acl> lastAcl = List.of();

    /// Returns the change that a key and its value encode.
    ///
    /// @throws IllegalArgumentException if they are invalid
    public StateChange read(byte[] key, byte[] value) {
        StateChange znode = null;
        if (StateCodec.isZnode(key)) {
            try {
                znode = readZnode(key, value);
            } catch (IOException _) {
                // StateCodec reports the error.
            }
        }
        return znode == null ? StateCodec.change(key, value) : znode;
    }

    /// Returns null if [StateCodec] must decode this value.
    private @Nullable StateChange readZnode(byte[] key, byte[] value) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(value);
        if (in.readTag() != VERSION) {
            return null;
        }
        TxnCodec.checkVersion(in.readUInt32(), "stored value");
        if (in.readTag() != NODE || in.readRawVarint32() != value.length - in.getTotalBytesRead()) {
            return null;
        }
        byte[] data = null;
        int aclFrom = 0;
        int aclTo = 0;
        long czxid = 0;
        long mzxid = 0;
        long pzxid = 0;
        long ctime = 0;
        long mtime = 0;
        int version = 0;
        int aversion = 0;
        int created = 0;
        long owner = 0;
        while (!in.isAtEnd()) {
            int start = in.getTotalBytesRead();
            switch (in.readTag()) {
                case DATA -> data = in.readByteArray();
                case ACL -> {
                    if (aclTo != 0 && aclTo != start) {
                        return null;
                    }
                    aclFrom = aclTo == 0 ? start : aclFrom;
                    in.skipRawBytes(in.readRawVarint32());
                    aclTo = in.getTotalBytesRead();
                }
                case CZXID -> czxid = in.readFixed64();
                case MZXID -> mzxid = in.readFixed64();
                case PZXID -> pzxid = in.readFixed64();
                case CTIME -> ctime = in.readInt64();
                case MTIME -> mtime = in.readInt64();
                case DATA_VERSION -> version = in.readInt32();
                case ACL_VERSION -> aversion = in.readInt32();
                case CREATED -> created = in.readInt32();
                case OWNER -> owner = in.readSFixed64();
                default -> {
                    return null;
                }
            }
        }
        return new StateChange.PutZnode(
                StateCodec.path(key),
                data,
                acl(value, aclFrom, aclTo),
                czxid,
                mzxid,
                pzxid,
                ctime,
                mtime,
                version,
                aversion,
                created,
                owner);
    }

    /// @param from start of the first entry's tag
    /// @param to end of the last entry
    private List<Acl> acl(byte[] value, int from, int to) throws IOException {
        if (!Arrays.equals(value, from, to, lastAclBytes, 0, lastAclBytes.length)) {
            List<Acl> acl =
                    TxnCodec.fromProto(
                            entries(CodedInputStream.newInstance(value, from, to - from)));
            // The tree compares each ACL with Acl.OPEN, which is fast for the same instance.
            lastAcl = acl.equals(Acl.OPEN) ? Acl.OPEN : acl;
            lastAclBytes = Arrays.copyOfRange(value, from, to);
        }
        return lastAcl;
    }

    private static List<StoreProto.Acl> entries(CodedInputStream in) throws IOException {
        List<StoreProto.Acl> entries = new ArrayList<>();
        while (!in.isAtEnd()) {
            var _ = in.readTag(); // ACL
            entries.add(StoreProto.Acl.parseFrom(in.readByteArray()));
        }
        return entries;
    }
}
