package dev.ensemble.server.store;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.memory.HeapCheck;
import dev.ensemble.server.memory.HeapLayout;
import dev.ensemble.server.memory.HeapTooSmallException;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;

/// Reads intact and corrupt backups.
final class BackupFileTest {
    private static final HashKey OTHER = new HashKey(1, 2);

    private static byte[] written(Tree tree) throws IOException {
        var out = new ByteArrayOutputStream();
        BackupFile.write(tree, 3, 1_800_000_000_000L, out);
        return out.toByteArray();
    }

    private static BackupFile.Content read(byte[] bytes) throws IOException {
        return BackupFile.read(new ByteArrayInputStream(bytes), OTHER, HeapCheck.ofThisProcess());
    }

    @Test
    void readsBackTheWrittenTree() throws IOException {
        Tree tree = BackupRestoreTest.tree(5000);
        byte[] bytes = written(tree);
        BackupFile.Content read = read(bytes);
        assertEquals(tree.digest(), read.tree().digest());
        assertEquals(tree.zxid(), read.tree().zxid());
        assertEquals(tree.znodeCount(), read.header().znodes());
        assertEquals(2, read.header().sessions());
        assertEquals("orders", read.header().ensembleId());
        assertEquals(3, read.header().member());
        assertEquals(1_800_000_000_000L, read.header().timeMillis());
        assertArrayEquals(tree.data("/a/17"), read.tree().data("/a/17"));
        assertEquals(read.header(), BackupFile.header(new ByteArrayInputStream(bytes)));
    }

    @Test
    void largeZnodeIsBackedUp() throws IOException {
        Tree tree = BackupRestoreTest.with(BackupRestoreTest.tree(3), "/large", new byte[3 << 20]);
        assertEquals(tree.digest(), read(written(tree)).tree().digest());
    }

    @Test
    void backupThatIsLargerThanTheHeapIsMeasuredToItsEnd() throws IOException {
        Tree tree = BackupRestoreTest.tree(3);
        for (int i = 0; i < 20; i++) {
            tree = BackupRestoreTest.with(tree, "/large" + i, new byte[1_000_000]);
        }
        var in = new ByteArrayInputStream(written(tree));
        var small = new HeapCheck(new HeapLayout(16 << 20), HeapLayout.Clients.NONE, 1);
        var e = assertThrows(HeapTooSmallException.class, () -> BackupFile.read(in, OTHER, small));
        assertTrue(String.valueOf(e.getMessage()).contains("the znodes need 21 MiB"), e::toString);
    }

    @Test
    void everyTruncatedBackupIsRejected() throws IOException {
        byte[] bytes = written(BackupRestoreTest.tree(3));
        for (int length = 0; length < bytes.length; length++) {
            byte[] cut = Arrays.copyOf(bytes, length);
            assertThrows(IOException.class, () -> read(cut), "cut to " + length);
        }
        assertThrows(IOException.class, () -> read(Arrays.copyOf(bytes, bytes.length + 1)));
    }

    @Test
    void everyFlippedBitIsDetected() throws IOException {
        byte[] bytes = written(BackupRestoreTest.tree(3));
        for (int at = 0; at < bytes.length; at++) {
            byte[] flipped = bytes.clone();
            flipped[at] ^= (byte) (1 << (at % 8));
            assertThrows(IOException.class, () -> read(flipped), "byte " + at);
        }
    }

    @Test
    void otherFileIsRejectedWithTheReason() {
        IOException rejection = assertThrows(IOException.class, () -> read(new byte[100]));
        assertTrue(
                String.valueOf(rejection.getMessage()).contains("not an Ensemble backup"),
                rejection::toString);
    }
}
