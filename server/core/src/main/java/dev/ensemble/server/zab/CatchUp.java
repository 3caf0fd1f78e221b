package dev.ensemble.server.zab;

/// How a leader brings the log of one learner in sync with its own.
sealed interface CatchUp {
    /// The learner's log is a prefix of the leader's, up to `common`: send what follows.
    record Diff(long common) implements CatchUp {}

    /// The logs agree up to `common` and then diverge: truncate the learner's log there, then send
    /// what follows.
    record Trunc(long common) implements CatchUp {}

    /// Like [Diff], or like [Trunc] if `truncate` is true, but the leader has to read the next
    /// entries from its log on disk.
    record FromDisk(long common, boolean truncate) implements CatchUp {}

    /// The logs have nothing in common that the leader still holds: send a snapshot.
    record Snap() implements CatchUp {}
}
