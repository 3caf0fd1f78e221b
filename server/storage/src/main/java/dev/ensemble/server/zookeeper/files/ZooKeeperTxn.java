package dev.ensemble.server.zookeeper.files;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.tree.Owner;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/// A transaction in the form in which ZooKeeper servers log it.
///
/// @param session session of the client that requested it
/// @param cxid number of the request in its session; 0 if the ensemble generated the transaction
///   itself
/// @param digest digest of the whole tree after it, see [TreeDigest]; null before ZooKeeper 3.6
public record ZooKeeperTxn(
        long session, int cxid, long zxid, long timeMillis, Change change, @Nullable Long digest) {
    /// The change of the tree or of the sessions.
    public sealed interface Change {}

    /// @param owner as stored: the session of an ephemeral, 0, or the encoding of a container or
    ///   TTL node
    /// @param parentCreated number of children that the parent has ever had, including this one
    public record Create(
            String path, byte @Nullable [] data, List<Acl> acl, long owner, int parentCreated)
            implements Change {}

    public record Delete(String path) implements Change {}

    public record SetData(String path, byte @Nullable [] data, int version) implements Change {}

    public record SetAcl(String path, List<Acl> acl, int version) implements Change {}

    public record CreateSession(int timeoutMillis) implements Change {}

    /// @param paths the session's ephemerals; empty before ZooKeeper 3.6, which does not log them
    public record CloseSession(List<String> paths) implements Change {}

    public record Multi(List<Change> parts) implements Change {}

    /// A check inside a multi that succeeded.
    public record Check(String path) implements Change {}

    /// A rejected request. It only uses up a zxid.
    public record Rejected(Code code) implements Change {}

    /// A rejected multi.
    ///
    /// @param codes as in [dev.ensemble.server.model.Txn.RejectedMulti]
    public record RejectedMulti(List<Code> codes) implements Change {}

    private static final int CREATE = 1;
    private static final int DELETE = 2;
    private static final int SET_DATA = 5;
    private static final int SET_ACL = 7;
    private static final int CHECK = 13;
    private static final int MULTI = 14;
    private static final int CREATE_2 = 15;
    private static final int RECONFIG = 16;
    private static final int CREATE_CONTAINER = 19;
    private static final int DELETE_CONTAINER = 20;
    private static final int CREATE_TTL = 21;
    private static final int CREATE_SESSION = -10;
    private static final int CLOSE_SESSION = -11;
    private static final int ERROR = -1;

    /// Offset of the zxid in the bytes of a transaction.
    static final int ZXID_AT = 12;

    private static final int HEADER_BYTES = 32;
    private static final int DIGEST_VERSION = 2;
    private static final int DIGEST_BYTES = 12;

    /// Decodes a transaction.
    ///
    /// @param file path of the log, for error messages
    /// @param offset position of the bytes in the file
    public static ZooKeeperTxn read(String file, byte[] bytes, long offset) throws IOException {
        var in = new JuteReader(file, bytes, offset);
        if (bytes.length < HEADER_BYTES) {
            throw in.damaged("a transaction of " + bytes.length + " bytes");
        }
        long session = in.readLong();
        int cxid = in.readInt();
        long zxid = in.readLong();
        long time = in.readLong();
        int type = in.readInt();
        Change change =
                type == CLOSE_SESSION && hasNoPaths(bytes)
                        ? new CloseSession(List.of())
                        : change(in, type, session);
        Long digest = null;
        if (bytes.length - (in.offset() - offset) >= DIGEST_BYTES
                && in.readInt() == DIGEST_VERSION) {
            digest = in.readLong();
        }
        return new ZooKeeperTxn(session, cxid, zxid, time, change, digest);
    }

    /// Before ZooKeeper 3.6 a closeSession names no paths. It may still be followed by a digest,
    /// whose 12 bytes begin with the number 2. Read as a list, that would be two paths, which do
    /// not fit into 12 bytes.
    private static boolean hasNoPaths(byte[] closeSession) {
        int rest = closeSession.length - HEADER_BYTES;
        return rest == 0
                || (rest == DIGEST_BYTES
                        && ByteBuffer.wrap(closeSession).getInt(HEADER_BYTES) == DIGEST_VERSION);
    }

    private static Change change(JuteReader in, int type, long session) throws IOException {
        return switch (type) {
            case CREATE, CREATE_2 -> {
                String path = in.readText();
                byte[] data = in.readBuffer();
                List<Acl> acl = in.readAcl();
                long owner = in.readBoolean() ? session : Owner.NONE;
                yield new Create(path, data, acl, owner, in.readInt());
            }
            case CREATE_CONTAINER ->
                    new Create(
                            in.readText(),
                            in.readBuffer(),
                            in.readAcl(),
                            Owner.CONTAINER,
                            in.readInt());
            case CREATE_TTL -> {
                String path = in.readText();
                byte[] data = in.readBuffer();
                List<Acl> acl = in.readAcl();
                int created = in.readInt();
                long millis = in.readLong();
                if (millis < 1 || millis > Owner.MAX_TTL_MILLIS) {
                    throw in.damaged("a TTL of " + millis + " ms");
                }
                yield new Create(path, data, acl, Owner.ofTtl(millis), created);
            }
            case DELETE, DELETE_CONTAINER -> new Delete(in.readText());
            case SET_DATA, RECONFIG -> new SetData(in.readText(), in.readBuffer(), in.readInt());
            case SET_ACL -> new SetAcl(in.readText(), in.readAcl(), in.readInt());
            case CREATE_SESSION -> new CreateSession(in.readInt());
            case CLOSE_SESSION -> closeSession(in);
            case MULTI -> multi(in, session);
            case CHECK -> {
                String path = in.readText();
                int _ = in.readInt();
                yield new Check(path);
            }
            case ERROR -> new Rejected(code(in.readInt()));
            default -> throw in.damaged("a transaction of the unknown type " + type);
        };
    }

    private static Change closeSession(JuteReader in) throws IOException {
        int count = in.readInt();
        var paths = new ArrayList<String>();
        for (int i = 0; i < count; i++) {
            paths.add(in.readText());
        }
        return new CloseSession(List.copyOf(paths));
    }

    private static Code code(int number) {
        try {
            return Code.of(number);
        } catch (IllegalArgumentException _) {
            return Code.SYSTEM_ERROR; // A code that no client of this server knows.
        }
    }

    /// If one part is an error, the whole multi was rejected.
    private static Change multi(JuteReader in, long session) throws IOException {
        int count = in.readInt();
        var parts = new ArrayList<Change>();
        var codes = new ArrayList<Code>();
        boolean failed = false;
        for (int i = 0; i < count; i++) {
            int type = in.readInt();
            long offset = in.offset() + Integer.BYTES;
            byte[] part = in.readBuffer();
            failed |= type == ERROR;
            if (type == ERROR) {
                codes.add(code(in.part(part, offset).readInt()));
            } else {
                codes.add(failed ? Code.RUNTIME_INCONSISTENCY : Code.OK);
            }
            if (!failed) {
                parts.add(change(in.part(part, offset), type, session));
            }
        }
        return failed ? new RejectedMulti(List.copyOf(codes)) : new Multi(List.copyOf(parts));
    }
}
