package dev.ensemble.server.codec;

import com.google.protobuf.CodedInputStream;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.proto.StoreProto;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Decodes the most frequent transactions without allocating Protobuf objects: create, delete,
/// setData, and multis of these. Followers decode every proposal, and startup decodes the whole
/// log.
///
/// Any other transaction, or one in an unusual form, is left to [TxnCodec], which also reports
/// corruption.
final class TxnReader {
    // A tag is the field number in `store.proto` followed by three bits for the wire type.
    private static final int END = 0;
    private static final int VARINT = 0;
    private static final int FIXED64 = 1;
    private static final int BYTES = 2;
    private static final int VERSION = 1 << 3 | VARINT;
    private static final int HEADER = 2 << 3 | BYTES;
    private static final int TXN = 3 << 3 | BYTES;
    private static final int SESSION = 1 << 3 | FIXED64;
    private static final int ORIGIN = 2 << 3 | VARINT;
    private static final int INCARNATION = 3 << 3 | FIXED64;
    private static final int SEQUENCE = 4 << 3 | VARINT;
    private static final int TIME = 5 << 3 | VARINT;
    private static final int CLIENT = 6 << 3 | BYTES;
    private static final int CREATE = 1 << 3 | BYTES;
    private static final int DELETE = 2 << 3 | BYTES;
    private static final int SET_DATA = 3 << 3 | BYTES;
    private static final int CHECK = 5 << 3 | BYTES;
    private static final int MULTI = 6 << 3 | BYTES;
    private static final int PART = 1 << 3 | BYTES;
    private static final int PATH = 1 << 3 | BYTES;
    private static final int DATA = 2 << 3 | BYTES;
    private static final int ACL = 3 << 3 | BYTES;
    private static final int DATA_VERSION = 3 << 3 | VARINT;
    private static final int OWNER = 4 << 3 | FIXED64;

    /// The only entry of [Acl#OPEN], as it is stored.
    private static final byte[] OPEN_ENTRY = TxnCodec.toProto(Acl.OPEN).getFirst().toByteArray();

    private final byte[] bytes;
    private final CodedInputStream in;

    /// The tag of the next field; [#END] at the end of the message that is being read.
    private int tag;

    /// The last parsed ACL, and the position of its bytes. The parts of a multi usually have the
    /// same ACL.
    private List<Acl> lastAcl = List.of();

    private int lastAclFrom;
    private int lastAclTo;

    private TxnReader(byte[] bytes) {
        this.bytes = bytes;
        this.in = CodedInputStream.newInstance(bytes);
    }

    /// Returns null if `codec` must decode these bytes itself.
    static @Nullable Payload read(byte[] bytes, TxnCodec codec) {
        try {
            return new TxnReader(bytes).payload(codec);
        } catch (IOException _) {
            return null;
        }
    }

    private @Nullable Payload payload(TxnCodec codec) throws IOException {
        next();
        if (varint(VERSION) != TxnCodec.FIRST_VERSION || tag != HEADER) {
            return null;
        }
        int outer = enter();
        var header =
                new TxnHeader(
                        fixed64(SESSION),
                        (int) varint(ORIGIN),
                        fixed64(INCARNATION),
                        varint(SEQUENCE),
                        varint(TIME),
                        client());
        Txn txn = leave(outer) && tag == TXN ? txn() : null;
        return txn != null && tag == END ? new Payload(header, txn, bytes, codec) : null;
    }

    private String client() throws IOException {
        if (tag != CLIENT) {
            return "";
        }
        String client = in.readStringRequireUtf8();
        next();
        return client;
    }

    private @Nullable Txn txn() throws IOException {
        int outer = enter();
        Txn txn = tag == MULTI ? multi() : operation();
        return leave(outer) ? txn : null;
    }

    private @Nullable Txn multi() throws IOException {
        int outer = enter();
        List<Txn> parts = new ArrayList<>();
        while (tag == PART) {
            int multi = enter();
            Txn part = operation();
            if (part == null || !leave(multi)) {
                return null;
            }
            parts.add(part);
        }
        return leave(outer) ? new Txn.Multi(List.copyOf(parts)) : null;
    }

    private @Nullable Txn operation() throws IOException {
        int kind = tag;
        if (kind != CREATE && kind != DELETE && kind != SET_DATA && kind != CHECK) {
            return null;
        }
        int outer = enter();
        if (tag != PATH) {
            return null;
        }
        String path = in.readStringRequireUtf8();
        next();
        Txn txn =
                switch (kind) {
                    case CREATE -> new Txn.Create(path, data(), acl(), fixed64(OWNER));
                    case SET_DATA -> new Txn.SetData(path, data(), (int) varint(DATA_VERSION));
                    case DELETE -> new Txn.Delete(path);
                    default -> new Txn.Check(path);
                };
        return leave(outer) ? txn : null;
    }

    private byte @Nullable [] data() throws IOException {
        if (tag != DATA) {
            return null;
        }
        byte[] data = in.readByteArray();
        next();
        return data;
    }

    private List<Acl> acl() throws IOException {
        int from = in.getTotalBytesRead();
        List<byte[]> entries = new ArrayList<>(1);
        int to = from;
        for (; tag == ACL; next()) {
            entries.add(in.readByteArray());
            to = in.getTotalBytesRead();
        }
        if (entries.size() == 1 && Arrays.equals(entries.getFirst(), OPEN_ENTRY)) {
            return Acl.OPEN; // The tree's comparison is fast for this instance.
        }
        if (!Arrays.equals(bytes, from, to, bytes, lastAclFrom, lastAclTo)) {
            lastAcl = parse(entries);
            lastAclFrom = from;
            lastAclTo = to;
        }
        return lastAcl;
    }

    private static List<Acl> parse(List<byte[]> entries) throws IOException {
        List<StoreProto.Acl> parsed = new ArrayList<>(entries.size());
        for (byte[] entry : entries) {
            parsed.add(StoreProto.Acl.parseFrom(entry));
        }
        return TxnCodec.fromProto(parsed);
    }

    // Protobuf writes fields in the order of their numbers, and leaves out those that are 0.

    private long varint(int expected) throws IOException {
        if (tag != expected) {
            return 0;
        }
        long value = in.readRawVarint64();
        next();
        return value;
    }

    private long fixed64(int expected) throws IOException {
        if (tag != expected) {
            return 0;
        }
        long value = in.readFixed64();
        next();
        return value;
    }

    private void next() throws IOException {
        tag = in.readTag();
    }

    /// Enters the nested message in the next field. Returns the outer limit, for [#leave].
    private int enter() throws IOException {
        int outer = in.pushLimit(in.readRawVarint32());
        next();
        return outer;
    }

    /// Leaves a nested message. Returns false if one of its fields was not read.
    private boolean leave(int outer) throws IOException {
        if (tag != END) {
            return false;
        }
        in.popLimit(outer);
        next();
        return true;
    }
}
