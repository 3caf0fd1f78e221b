package dev.ensemble.server.admin.history;

import dev.ensemble.server.admin.ChangeHandler;
import dev.ensemble.server.admin.query.Caller;
import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.client.AuditLog;
import dev.ensemble.server.member.AdminAnswer;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.model.ClientStamp;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.tree.request.Edit;
import dev.ensemble.server.tree.request.EditBatch;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.concurrent.TimeUnit;

/// Commits the edits of one caller on the leader, and writes them to the audit log.
///
/// @param audit null if auditing is off
/// @param via `edit` or `undo`
record EditSubmitter(
        ChangeHandler.ChangeSubmitter member, @Nullable AuditLog audit, Caller caller, String via) {
    /// How long one request may write. The caller then sends another request for the rest.
    static final long TIME_LIMIT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /// Waits until the edits are committed or rejected.
    ///
    /// @param planZxid see [EditBatch]
    AdminAnswer.Edited submit(List<Edit> edits, long planZxid) {
        var batch =
                new EditBatch(
                        edits,
                        caller.identities(),
                        ClientStamp.encode(via, caller.address(), caller.name()),
                        planZxid);
        return switch (ChangeHandler.submit(member, id -> new Input.EditZnodes(id, batch)).join()) {
            case AdminAnswer.Edited edited -> {
                log(batch, edited.codes());
                yield edited;
            }
            case AdminAnswer.Rejected rejected -> throw new QueryFailure(409, rejected.reason());
            case AdminAnswer.NotLeader notNow -> throw new QueryFailure(503, notNow.reason());
            case AdminAnswer other ->
                    throw new IllegalStateException("unexpected answer: " + other);
        };
    }

    private void log(EditBatch batch, List<Code> codes) {
        boolean isRejected = batch.planZxid() == EditBatch.NO_PLAN && codes.getLast() != Code.OK;
        for (int i = isRejected ? codes.size() - 1 : 0; audit != null && i < codes.size(); i++) {
            Edit edit = batch.edits().get(i);
            String operation =
                    switch (edit) {
                        case Edit.Create _ -> "create";
                        case Edit.SetData _ -> "setData";
                        case Edit.Overwrite _ -> "overwrite";
                        case Edit.SetKind _ -> "setKind";
                        case Edit.Delete _ -> "delete";
                        case Edit.RaiseCounter _ -> "raiseCounter";
                    };
            audit.adminWrite(
                    caller.name(),
                    caller.address(),
                    via,
                    operation,
                    edit.path(),
                    codes.get(i) == Code.OK);
        }
    }
}
