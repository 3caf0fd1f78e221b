package dev.ensemble.server.tree;

import java.util.function.Consumer;

/// One version of the whole state, as a sequence of changes: a [Tree], or a copy of one on disk.
public interface StateSource {
    long zxid();

    /// Reports the state in the order of [Tree#diff]. Every call reports the same sequence.
    ///
    /// A copy on disk throws `UncheckedIOException` if it is no longer available.
    void forEachChange(Consumer<StateChange> out);
}
