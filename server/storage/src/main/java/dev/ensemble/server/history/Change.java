package dev.ensemble.server.history;

import dev.ensemble.server.model.ClientStamp;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.store.history.ZnodeState;

import org.jspecify.annotations.Nullable;

/// One change of a znode.
///
/// @param before null if it was created
/// @param after null if it was deleted
/// @param client null if unknown: no client requested the change, or a leader of an older release
///   proposed it
public record Change(
        Position position,
        TxnHeader header,
        String path,
        Kind kind,
        boolean byServer,
        @Nullable ZnodeState before,
        @Nullable ZnodeState after,
        @Nullable ClientStamp client) {
    public enum Kind {
        CREATE,
        SET,
        SET_ACL,
        DELETE
    }

    static Change of(
            Operation operation,
            @Nullable ZnodeState before,
            @Nullable ZnodeState after,
            @Nullable ClientStamp client) {
        Kind kind =
                switch (operation.txn()) {
                    case Txn.Create _ -> Kind.CREATE;
                    case Txn.Delete _ -> Kind.DELETE;
                    case Txn.SetAcl _ -> Kind.SET_ACL;
                    default -> Kind.SET;
                };
        return new Change(
                operation.position(),
                operation.header(),
                operation.path(),
                kind,
                operation.byServer(),
                before,
                after,
                client);
    }

    Change withClient(@Nullable ClientStamp found) {
        return new Change(position, header, path, kind, byServer, before, after, found);
    }
}
