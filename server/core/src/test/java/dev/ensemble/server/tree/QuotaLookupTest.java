package dev.ensemble.server.tree;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;

import org.junit.jupiter.api.Test;

import java.util.List;

/// The search for the quota that applies to a path.
final class QuotaLookupTest {
    private long hashedBytes;

    @Test
    void nearestQuotaIsFoundInOneWalk() {
        var sipHash = new SipHash(HashKey.KNOWN);
        var loader =
                new Tree.Loader(
                        Tree.initial((name, from, to, round) -> {
                            hashedBytes += to - from;
                            return sipHash.of(name, from, to, round);
                        }));
        var header = new TxnHeader(0, 1, 1, 1, 1000);
        for (int depth = 1; depth <= 300; depth++) {
            loader.apply(
                    depth,
                    header,
                    new Txn.Create(Paths.QUOTA + "/a".repeat(depth), null, Acl.OPEN, 0));
        }
        for (String limited : List.of("/a", "/a/a/a")) {
            loader.apply(
                    400,
                    header,
                    new Txn.Create(QuotaZnodes.limitsPath(limited), null, Acl.OPEN, 0));
        }
        Tree tree = loader.finish();
        assertEquals("/a", QuotaZnodes.governingPath("/a/a", tree));
        assertEquals("/a/a/a", QuotaZnodes.governingPath("/a/a/a", tree));
        assertNull(QuotaZnodes.governingPath("/b/a", tree));
        assertNull(QuotaZnodes.governingPath("/", tree));

        hashedBytes = 0;
        assertEquals("/a/a/a", QuotaZnodes.governingPath("/a".repeat(300), tree));
        assertTrue(hashedBytes < 300 * 20, hashedBytes + " bytes of names were hashed");
    }
}
