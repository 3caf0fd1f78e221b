package dev.ensemble.server.member;

import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/// Rejects writes that grow the data while no quorum has free disk space (safety rule 13).
///
/// Deletes and session closes are allowed, since they free space. So are new sessions: a client
/// needs one to delete anything.
final class FullDiskPolicy {
    /// Error code of these rejections, the one that ZooKeeper uses for an exceeded quota.
    static final Code REJECTION = Code.QUOTA_EXCEEDED;

    private FullDiskPolicy() {}

    /// Returns the transaction, or its rejection if it grows the data.
    static Txn rejectIfGrowing(Txn txn, Tree outlook) {
        return grows(txn, outlook) ? reject(txn, part -> grows(part, outlook)) : txn;
    }

    /// Returns the rejection of a write. In a `multi`, the first part that `grows` gets the code.
    static Txn reject(Txn txn, Predicate<Txn> grows) {
        if (!(txn instanceof Txn.Multi(List<Txn> parts))) {
            return new Txn.Rejected(REJECTION);
        }
        var codes = new ArrayList<Code>(parts.size());
        boolean failed = false;
        for (Txn part : parts) {
            if (failed) {
                codes.add(Code.RUNTIME_INCONSISTENCY);
            } else {
                failed = grows.test(part);
                codes.add(failed ? REJECTION : Code.OK);
            }
        }
        return new Txn.RejectedMulti(codes);
    }

    private static boolean grows(Txn txn, Tree outlook) {
        return switch (txn) {
            case Txn.Create _ -> true;
            case Txn.SetData(String path, byte[] data, int _) ->
                    length(data) > dataLength(outlook.stat(path));
            case Txn.Multi(List<Txn> parts) ->
                    parts.stream().anyMatch(part -> grows(part, outlook));
            case Txn.Delete _,
                    Txn.SetAcl _,
                    Txn.Check _,
                    Txn.SetCounters _,
                    Txn.Rejected _,
                    Txn.RejectedMulti _,
                    Txn.CreateSession _,
                    Txn.AttachSession _,
                    Txn.CloseSession _,
                    Txn.Configure _ ->
                    false;
        };
    }

    private static int dataLength(@Nullable Stat stat) {
        return stat == null ? 0 : stat.dataLength();
    }

    private static int length(byte @Nullable [] data) {
        return data == null ? 0 : data.length;
    }
}
