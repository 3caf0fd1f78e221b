package dev.ensemble.server.model;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Estimates how many bytes requests and transactions take when they are sent between members,
/// without encoding them. The estimate is never too low, and close to the real size if paths, data
/// and ACLs are long.
public final class SizeEstimates {
    private static final int PART_BYTES = 32;

    private SizeEstimates() {}

    /// Returns the size of a client's write.
    public static long of(Request.Write request) {
        return PART_BYTES
                + switch (request) {
                    case Request.Create create ->
                            of(create.path()) + of(create.data()) + ofAcl(create.acl());
                    case Request.SetData set -> of(set.path()) + of(set.data());
                    case Request.SetAcl set -> of(set.path()) + ofAcl(set.acl());
                    case Request.Delete(String path, int _) -> of(path);
                    case Request.Check(String path, int _) -> of(path);
                    case Request.Multi(List<Request.Write> parts) ->
                            parts.stream().mapToLong(SizeEstimates::of).sum();
                    case Request.Reconfig reconfig ->
                            of(reconfig.joiningServers())
                                    + of(reconfig.leavingServers())
                                    + of(reconfig.newMembers());
                    case Request.CloseSession _, Request.MalformedWrite _ -> 0;
                };
    }

    /// Returns the size of a transaction.
    public static long of(Txn txn) {
        return PART_BYTES
                + switch (txn) {
                    case Txn.Create create ->
                            of(create.path()) + of(create.data()) + ofAcl(create.acl());
                    case Txn.SetData set -> of(set.path()) + of(set.data());
                    case Txn.SetAcl set -> of(set.path()) + ofAcl(set.acl());
                    case Txn.Delete(String path) -> of(path);
                    case Txn.Check(String path) -> of(path);
                    case Txn.SetCounters set -> of(set.path());
                    case Txn.Multi(List<Txn> parts) ->
                            parts.stream().mapToLong(SizeEstimates::of).sum();
                    case Txn.CloseSession(List<String> ephemerals) ->
                            ephemerals.stream().mapToLong(path -> PART_BYTES + of(path)).sum();
                    case Txn.Rejected _,
                            Txn.RejectedMulti _,
                            Txn.CreateSession _,
                            Txn.AttachSession _,
                            Txn.Configure _ ->
                            0;
                };
    }

    /// Returns the size of the identities that are sent to the leader with a write.
    public static long of(List<Id> identities) {
        long bytes = 0;
        for (Id each : identities) {
            bytes += of(each);
        }
        return bytes;
    }

    /// Returns the maximum size of a write's ACL entries of the scheme `auth`, once each is
    /// replaced by the identities of the client.
    public static long ofAuthEntries(Request.Write request, List<Id> identities) {
        long entries = authEntries(request);
        return entries == 0 ? 0 : entries * of(identities);
    }

    private static long authEntries(Request.Write request) {
        return switch (request) {
            case Request.Create create -> authEntries(create.acl());
            case Request.SetAcl set -> authEntries(set.acl());
            case Request.Multi(List<Request.Write> parts) ->
                    parts.stream().mapToLong(SizeEstimates::authEntries).sum();
            default -> 0;
        };
    }

    /// Duplicates are removed before the entries are expanded.
    private static long authEntries(@Nullable List<Acl> acl) {
        return acl == null || acl.equals(Acl.OPEN)
                ? 0
                : acl.stream()
                        .filter(entry -> entry.id().scheme().equals("auth"))
                        .distinct()
                        .count();
    }

    private static long ofAcl(@Nullable List<Acl> acl) {
        long bytes = 0;
        if (acl != null) {
            for (Acl entry : acl) {
                bytes += of(entry.id());
            }
        }
        return bytes;
    }

    private static long of(Id id) {
        return PART_BYTES / 2 + of(id.scheme()) + of(id.id());
    }

    private static long of(byte @Nullable [] data) {
        return data == null ? 0 : data.length;
    }

    /// Returns the UTF-8 length of a string.
    private static long of(@Nullable String text) {
        if (text == null) {
            return 0;
        }
        long bytes = text.length();
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            // The two chars of a surrogate pair take four bytes together.
            bytes += c < 0x80 ? 0 : c < 0x800 || Character.isSurrogate(c) ? 1 : 2;
        }
        return bytes;
    }
}
