package dev.ensemble.server.model;

import java.util.List;

/// Result of applying a transaction. The member that received the request turns it into a [Reply].
public sealed interface TxnResult {
    record Created(String path, Stat stat) implements TxnResult {}

    record Deleted() implements TxnResult {}

    /// Result of setData, setACL and reconfig.
    record Changed(Stat stat) implements TxnResult {}

    record Checked() implements TxnResult {}

    record Multi(List<TxnResult> parts) implements TxnResult {}

    record Failed(Code code) implements TxnResult {}

    /// Result of a rejected multi, see [Txn.RejectedMulti].
    record FailedMulti(List<Code> codes) implements TxnResult {}

    /// Result of creating a session, or of moving it to another connection.
    record Attached(Session session) implements TxnResult {}

    record SessionClosed(long session) implements TxnResult {}

    record Configured(QuorumConfig ensemble, Stat stat) implements TxnResult {}
}
