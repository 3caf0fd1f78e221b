package dev.ensemble.server.wire;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.StoredNames;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Lengths of the frames that [ClientCodec] writes, so that memory can be reserved before a frame
/// is encoded.
public final class ReplySizes {
    /// Length, xid, zxid and error code.
    public static final int HEADER_BYTES = 20;

    public static final int STAT_BYTES = 68;

    /// Type, end flag and error code of one result of a multi.
    private static final int PART_HEADER_BYTES = 9;

    private ReplySizes() {}

    /// Returns the length of the frame of a reply.
    ///
    /// @param max measuring stops once the length exceeds this, and the result is then only known
    ///   to be larger
    public static long ofReply(Reply reply, long max) {
        return HEADER_BYTES + (reply instanceof Reply.Failed ? 0 : ofBody(reply, max));
    }

    public static int ofEvent(String path) {
        return HEADER_BYTES + 2 * Integer.BYTES + of(path);
    }

    private static long ofBody(Reply reply, long max) {
        return switch (reply) {
            case Reply.DataSlice slice ->
                    Integer.BYTES + (long) Math.max(slice.length(), 0) + STAT_BYTES;
            case Reply.Stats _ -> STAT_BYTES;
            case Reply.Empty _ -> 0;
            case Reply.Path(var path) -> of(path);
            case Reply.Created(var path, var _) -> of(path) + STAT_BYTES;
            case Reply.Children(var names, var stat) ->
                    ofNames(names) + (stat == null ? 0 : STAT_BYTES);
            case Reply.Failed _, Reply.ChildCount _, Reply.WatchAdded _ -> Integer.BYTES;
            case Reply.Data(var data, var _) -> of(data) + STAT_BYTES;
            case Reply.AclList(var acl, var _) -> ofAcl(acl) + STAT_BYTES;
            case Reply.Ephemerals(var paths) -> ofNames(paths);
            case Reply.Identities(var users) ->
                    Integer.BYTES + users.stream().mapToLong(ReplySizes::of).sum();
            case Reply.Multi(var parts) -> ofParts(parts, max);
            case Reply.SaslToken(var token) -> of(token);
        };
    }

    private static long ofParts(List<Reply> parts, long max) {
        long bytes = PART_HEADER_BYTES;
        for (int i = 0; i < parts.size() && bytes <= max; i++) {
            bytes += PART_HEADER_BYTES + ofBody(parts.get(i), max);
        }
        return bytes;
    }

    static long ofNames(List<String> names) {
        return Integer.BYTES
                + (names instanceof StoredNames stored
                        ? (long) Integer.BYTES * stored.size() + stored.totalBytes()
                        : names.stream().mapToLong(ReplySizes::of).sum());
    }

    private static long ofAcl(List<Acl> acl) {
        return Integer.BYTES + acl.stream().mapToLong(each -> Integer.BYTES + of(each.id())).sum();
    }

    private static long of(Id id) {
        return (long) of(id.scheme()) + of(id.id());
    }

    private static long of(byte @Nullable [] data) {
        return Integer.BYTES + (data == null ? 0L : data.length);
    }

    private static int of(@Nullable String text) {
        return Integer.BYTES + (text == null ? 0 : Jute.encodedLength(text));
    }
}
