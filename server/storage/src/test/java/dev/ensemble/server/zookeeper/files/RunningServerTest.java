package dev.ensemble.server.zookeeper.files;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.tree.StateChange;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;

/// Files and digests of a running ZooKeeper server, in any locale.
final class RunningServerTest {
    @Test
    void aLogThatGrowsWhileItIsReadIsNotCorrupt() throws IOException {
        DataFile whole =
                new DiskDirectory(Path.of("src/test/resources/zookeeper/3.8.4/data/version-2"))
                        .files("log.1")
                        .getFirst();
        var offsets = new ArrayList<Long>();
        TxnLogReader.End _ = TxnLogReader.read(whole, (_, _, offset) -> offsets.add(offset));
        var growing =
                new DataFile() {
                    @Override
                    public String name() {
                        return whole.name();
                    }

                    @Override
                    public long size() throws IOException {
                        return whole.size();
                    }

                    // The first pass ends within the second transaction.
                    @Override
                    public InputStream open(long from) throws IOException {
                        if (from > 0) {
                            return whole.open(from);
                        }
                        try (InputStream in = whole.open(0)) {
                            return new ByteArrayInputStream(
                                    in.readNBytes(offsets.get(1).intValue()));
                        }
                    }
                };

        assertTrue(TxnLogReader.read(growing, (_, _, _) -> {}).grows());
    }

    private static TreeDigest.Sums digest(String path) {
        var digest = new TreeDigest();
        digest.add(new StateChange.PutZnode(path, null, Acl.OPEN, 1, 1, 1, 1, 1, 0, 0, 0, 0));
        return digest.value();
    }

    /// A JVM without a locale replaces each non-ASCII character by a question mark.
    @Test
    void acceptsTheDigestOfAServerWithAnAsciiLocale() {
        assertTrue(digest("/gr\u00fc\u00dfe").matches(digest("/gr??e").utf8()));
        assertFalse(digest("/gr\u00fc\u00dfe").matches(digest("/gr?e").utf8()));
    }
}
