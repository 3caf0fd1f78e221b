package dev.ensemble.server.codec;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.proto.StoreProto;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;

/// Encodes transactions with Protocol Buffers, for the log and for proposals.
///
/// Stateless; may be used by any thread.
public final class TxnCodec implements Payload.Codec {
    /// Version that every release can read.
    static final int FIRST_VERSION = 1;

    /// Version for configurations above the first feature level. A release that ignored their
    /// groups would use wrong quorums, so it must reject them.
    private static final int VERSION_WITH_LEVELS = 2;

    /// Far above what clients can produce, since a nested multi is rejected, and below the limit of
    /// Protocol Buffers.
    static final int MAX_DEPTH = 16;

    @Override
    public Payload encode(TxnHeader header, Txn txn) {
        byte[] bytes =
                StoreProto.StoredTxn.newBuilder()
                        .setVersion(
                                txn instanceof Txn.Configure(QuorumConfig ensemble)
                                        ? version(ensemble)
                                        : FIRST_VERSION)
                        .setHeader(
                                StoreProto.Header.newBuilder()
                                        .setSession(header.session())
                                        .setOrigin(header.origin())
                                        .setIncarnation(header.incarnation())
                                        .setSequence(header.sequence())
                                        .setTimeMillis(header.timeMillis())
                                        .setClient(header.client()))
                        .setTxn(toProto(txn, 1))
                        .build()
                        .toByteArray();
        return new Payload(header, txn, bytes, this);
    }

    @Override
    public Payload decode(byte[] bytes) {
        Payload usual = TxnReader.read(bytes, this);
        return usual == null ? decodeWithProtobuf(bytes) : usual;
    }

    Payload decodeWithProtobuf(byte[] bytes) {
        StoreProto.StoredTxn stored;
        try {
            stored = StoreProto.StoredTxn.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException(
                    bytes.length + " bytes are not a valid transaction: " + e.getMessage(), e);
        }
        checkVersion(stored.getVersion(), "transaction");
        if (!stored.hasHeader()) {
            throw new IllegalArgumentException("the transaction has no header");
        }
        StoreProto.Header header = stored.getHeader();
        return new Payload(
                new TxnHeader(
                        header.getSession(),
                        header.getOrigin(),
                        header.getIncarnation(),
                        header.getSequence(),
                        header.getTimeMillis(),
                        header.getClient()),
                fromProto(stored.getTxn(), 1),
                bytes,
                this);
    }

    static void checkVersion(int version, String what) {
        if (version < FIRST_VERSION || version > VERSION_WITH_LEVELS) {
            throw new IllegalArgumentException(
                    "a "
                            + what
                            + " has version "
                            + version
                            + ", but this release supports only "
                            + FIRST_VERSION
                            + " to "
                            + VERSION_WITH_LEVELS);
        }
    }

    /// Returns the version for a stored value.
    ///
    /// @param ensemble the configuration in the value, or null
    static int version(@Nullable QuorumConfig ensemble) {
        return ensemble != null
                        && (ensemble.groups().areDefined()
                                || ensemble.featureLevel() > QuorumConfig.FIRST_FEATURE_LEVEL)
                ? VERSION_WITH_LEVELS
                : FIRST_VERSION;
    }

    private static StoreProto.Txn toProto(Txn txn, int depth) {
        checkDepth(depth);
        var to = StoreProto.Txn.newBuilder();
        switch (txn) {
            case Txn.Create create -> to.setCreate(toProto(create, toProto(create.acl())));
            case Txn.Delete delete ->
                    to.setDelete(StoreProto.Delete.newBuilder().setPath(delete.path()));
            case Txn.SetData setData -> to.setSetData(toProto(setData));
            case Txn.SetAcl setAcl ->
                    to.setSetAcl(
                            StoreProto.SetAcl.newBuilder()
                                    .setPath(setAcl.path())
                                    .addAllAcl(toProto(setAcl.acl()))
                                    .setAclVersion(setAcl.aversion()));
            case Txn.SetCounters set ->
                    to.setSetCounters(
                            StoreProto.SetCounters.newBuilder()
                                    .setPath(set.path())
                                    .setChildrenCreated(set.childrenCreated())
                                    .setDataVersion(set.version()));
            case Txn.Check check ->
                    to.setCheck(StoreProto.Check.newBuilder().setPath(check.path()));
            case Txn.Multi multi -> to.setMulti(toProto(multi.parts(), depth + 1));
            case Txn.Rejected rejected -> to.setRefused(number(rejected.code()));
            case Txn.RejectedMulti rejected -> {
                var codes = StoreProto.RefusedMulti.newBuilder();
                rejected.codes().forEach(code -> codes.addCodes(code.number()));
                to.setRefusedMulti(codes);
            }
            case Txn.CreateSession create ->
                    to.setCreateSession(
                            StoreProto.CreateSession.newBuilder()
                                    .setTimeoutMillis(create.timeoutMillis())
                                    .setPassword(bytes(create.password())));
            case Txn.AttachSession attach ->
                    to.setAttachSession(
                            StoreProto.AttachSession.newBuilder()
                                    .setTimeoutMillis(attach.timeoutMillis()));
            case Txn.CloseSession close ->
                    to.setCloseSession(
                            StoreProto.CloseSession.newBuilder()
                                    .addAllEphemerals(close.ephemerals()));
            case Txn.Configure configure ->
                    to.setConfigure(QuorumConfigCodec.toProto(configure.ensemble()));
        }
        return to.build();
    }

    /// Returns the stored error code of a rejected request.
    ///
    /// Release 1 cannot read -1 ([Code#SYSTEM_ERROR]) and would stop. So -2
    /// ([Code#RUNTIME_INCONSISTENCY]) is stored instead, which otherwise occurs only inside a
    /// multi.
    private static int number(Code code) {
        return code == Code.SYSTEM_ERROR ? Code.RUNTIME_INCONSISTENCY.number() : code.number();
    }

    private static Code rejection(int number) {
        return number == Code.RUNTIME_INCONSISTENCY.number() ? Code.SYSTEM_ERROR : Code.of(number);
    }

    /// Creates that share an instance of their ACL also share its encoding.
    private static StoreProto.Multi toProto(List<Txn> parts, int depth) {
        var multi = StoreProto.Multi.newBuilder();
        var acls = new IdentityHashMap<List<Acl>, List<StoreProto.Acl>>();
        for (Txn part : parts) {
            if (part instanceof Txn.Create create) {
                checkDepth(depth);
                List<StoreProto.Acl> acl = acls.computeIfAbsent(create.acl(), it -> toProto(it));
                multi.addParts(StoreProto.Txn.newBuilder().setCreate(toProto(create, acl)));
            } else {
                multi.addParts(toProto(part, depth));
            }
        }
        return multi.build();
    }

    private static StoreProto.Create toProto(Txn.Create create, List<StoreProto.Acl> acl) {
        var to =
                StoreProto.Create.newBuilder()
                        .setPath(create.path())
                        .addAllAcl(acl)
                        .setOwner(create.owner());
        byte[] data = create.data();
        if (data != null) {
            to.setData(bytes(data));
        }
        return to.build();
    }

    private static StoreProto.SetData toProto(Txn.SetData setData) {
        var to =
                StoreProto.SetData.newBuilder()
                        .setPath(setData.path())
                        .setDataVersion(setData.version());
        byte[] data = setData.data();
        if (data != null) {
            to.setData(bytes(data));
        }
        return to.build();
    }

    static List<StoreProto.Acl> toProto(List<Acl> acl) {
        var entries = new ArrayList<StoreProto.Acl>(acl.size());
        for (Acl entry : acl) {
            entries.add(
                    StoreProto.Acl.newBuilder()
                            .setPerms(entry.perms())
                            .setId(
                                    StoreProto.Id.newBuilder()
                                            .setScheme(entry.id().scheme())
                                            .setId(entry.id().id()))
                            .build());
        }
        return entries;
    }

    private static Txn fromProto(StoreProto.Txn txn, int depth) {
        checkDepth(depth);
        return switch (txn.getKindCase()) {
            case CREATE -> {
                StoreProto.Create create = txn.getCreate();
                yield new Txn.Create(
                        create.getPath(),
                        create.hasData() ? create.getData().toByteArray() : null,
                        fromProto(create.getAclList()),
                        create.getOwner());
            }
            case DELETE -> new Txn.Delete(txn.getDelete().getPath());
            case SET_DATA -> {
                StoreProto.SetData setData = txn.getSetData();
                yield new Txn.SetData(
                        setData.getPath(),
                        setData.hasData() ? setData.getData().toByteArray() : null,
                        setData.getDataVersion());
            }
            case SET_ACL ->
                    new Txn.SetAcl(
                            txn.getSetAcl().getPath(),
                            fromProto(txn.getSetAcl().getAclList()),
                            txn.getSetAcl().getAclVersion());
            case SET_COUNTERS ->
                    new Txn.SetCounters(
                            txn.getSetCounters().getPath(),
                            txn.getSetCounters().getChildrenCreated(),
                            txn.getSetCounters().getDataVersion());
            case CHECK -> new Txn.Check(txn.getCheck().getPath());
            case MULTI -> {
                var parts = new ArrayList<Txn>(txn.getMulti().getPartsCount());
                for (StoreProto.Txn part : txn.getMulti().getPartsList()) {
                    parts.add(fromProto(part, depth + 1));
                }
                yield new Txn.Multi(List.copyOf(parts));
            }
            case REFUSED -> new Txn.Rejected(rejection(txn.getRefused()));
            case REFUSED_MULTI ->
                    new Txn.RejectedMulti(
                            txn.getRefusedMulti().getCodesList().stream().map(Code::of).toList());
            case CREATE_SESSION ->
                    new Txn.CreateSession(
                            txn.getCreateSession().getTimeoutMillis(),
                            txn.getCreateSession().getPassword().toByteArray());
            case ATTACH_SESSION -> new Txn.AttachSession(txn.getAttachSession().getTimeoutMillis());
            case CLOSE_SESSION ->
                    new Txn.CloseSession(List.copyOf(txn.getCloseSession().getEphemeralsList()));
            case CONFIGURE -> new Txn.Configure(QuorumConfigCodec.fromProto(txn.getConfigure()));
            case KIND_NOT_SET ->
                    throw new IllegalArgumentException(
                            "the transaction has a kind that this release does not support");
        };
    }

    static List<Acl> fromProto(List<StoreProto.Acl> acl) {
        var entries = new ArrayList<Acl>(acl.size());
        for (StoreProto.Acl entry : acl) {
            entries.add(
                    new Acl(
                            entry.getPerms(),
                            new Id(entry.getId().getScheme(), entry.getId().getId())));
        }
        return List.copyOf(entries);
    }

    private static void checkDepth(int depth) {
        if (depth > MAX_DEPTH) {
            throw new IllegalArgumentException(
                    "transactions nested more than " + MAX_DEPTH + " deep");
        }
    }

    /// Does not copy the array, since the bytes of a transaction never change.
    static ByteString bytes(byte[] value) {
        return UnsafeByteOperations.unsafeWrap(value);
    }
}
