package dev.ensemble.server.zookeeper.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.files.ZooKeeperTxn;

import org.junit.jupiter.api.Test;

import java.util.List;

final class TxnTranslationTest {
    private static Txn rejected(Code... codes) {
        return TxnTranslation.translate(
                new ZooKeeperTxn.RejectedMulti(List.of(codes)), 1, Tree.initial());
    }

    @Test
    void aMultiFromAConnectionWithoutItsSessionIsRejectedAsAWhole() {
        assertEquals(
                new Txn.Rejected(Code.SESSION_MOVED),
                rejected(Code.SESSION_MOVED, Code.RUNTIME_INCONSISTENCY));
        assertEquals(
                new Txn.RejectedMulti(List.of(Code.OK, Code.NO_NODE)),
                rejected(Code.OK, Code.NO_NODE));
    }
}
