package dev.ensemble.server.node;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.AclRules;

import org.junit.jupiter.api.Test;

final class FailoverWarmupTest {
    /// The benefit of the warm-up shows only in benchmarks (`docs/dev/testing.md`). This test fails
    /// when a change of the protocol code breaks it.
    @Test
    void theWarmupCompletes() {
        assertTrue(new FailoverWarmup(() -> true, AclRules.PERMIT_ALL, new TxnCodec()).warmUp());
    }
}
