package dev.ensemble.server.history;

import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.store.log.LogEntry;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.function.Consumer;

/// What a transaction did to one znode.
///
/// @param txn a create, delete, setData, setACL or setCounters
/// @param byServer whether no client or admin API caller requested it: a session close, the cleanup
///   of a container or TTL znode, or the operator's change of a tenant
public record Operation(
        Position position, TxnHeader header, String path, Txn txn, boolean byServer) {

    /// Reports the operations of a transaction in order.
    static void forEach(LogEntry entry, Consumer<Operation> out) {
        TxnHeader header = entry.payload().header();
        Txn txn = entry.payload().txn();
        boolean byServer =
                txn instanceof Txn.CloseSession
                        || (header.origin() == 0 && header.client().isEmpty());
        List<? extends Txn> parts =
                switch (txn) {
                    case Txn.Multi multi -> multi.parts();
                    case Txn.CloseSession close ->
                            close.ephemerals().stream().map(Txn.Delete::new).toList();
                    default -> List.of(txn);
                };
        for (int i = 0; i < parts.size(); i++) {
            String path = pathOf(parts.get(i));
            if (path != null) {
                out.accept(
                        new Operation(
                                new Position(entry.zxid(), i),
                                header,
                                path,
                                parts.get(i),
                                byServer));
            }
        }
    }

    private static @Nullable String pathOf(Txn txn) {
        return switch (txn) {
            case Txn.Create create -> create.path();
            case Txn.Delete delete -> delete.path();
            case Txn.SetData set -> set.path();
            case Txn.SetAcl set -> set.path();
            case Txn.SetCounters set -> set.path();
            default -> null;
        };
    }

    public boolean isDelete() {
        return txn instanceof Txn.Delete;
    }
}
