package dev.ensemble.server.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.KeyValueFile;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Random;

/// Checks that neither a crash nor a lost disk block rolls back an accepted epoch.
final class EpochsFileTest {
    private static final int BLOCK_BYTES = 4096;
    private static final int BLOCKS = 4;

    private final Random random = new Random(3);
    private CrashingDisk disk = new CrashingDisk();

    private void write(long accepted, long current) throws IOException {
        EpochsFile.write(disk, new Epochs(accepted, current));
    }

    private Epochs read() throws IOException {
        return EpochsFile.read(disk);
    }

    private void overwrite(int block, byte[] content) throws IOException {
        try (Disk.File file = disk.open(EpochsFile.NAME)) {
            file.write((long) block * BLOCK_BYTES, ByteBuffer.wrap(content));
            file.force();
        }
    }

    /// Writes `count` times. Even writes go into slot 0.
    private void write(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            write(i + 1, i);
        }
    }

    @Test
    void lastWriteIsRead() throws IOException {
        for (int i = 0; i < 9; i++) {
            write(i + 1, i);
            assertEquals(new Epochs(i + 1, i), read());
        }
    }

    @Test
    void oneWriterStoresAgainAndAgain() throws IOException {
        for (int start = 0; start < 2; start++) {
            try (var writer = EpochsFile.Writer.open(disk)) {
                for (int i = 0; i < 5; i++) {
                    writer.write(new Epochs(10 * start + i + 1, i));
                    CrashingDisk later = disk.after(CrashingDisk.Loss.DROPPED, random);
                    assertEquals(new Epochs(10 * start + i + 1, i), EpochsFile.read(later));
                }
            }
        }
    }

    /// Elections wait for this write.
    @Test
    void writeTakesOneWriteAndOneSync() throws IOException {
        write(1);
        long before = disk.operations();
        write(7, 6);
        assertEquals(2, disk.operations() - before);
    }

    @ParameterizedTest
    @EnumSource
    void crashLeavesTheOldOrTheNewEpochs(CrashingDisk.Loss loss) throws IOException {
        for (int written = 0; written < 3; written++) {
            int operations = written == 0 ? 5 : 2;
            for (int at = 0; at <= operations; at++) {
                for (int again = 0; again < 20; again++) {
                    disk = new CrashingDisk();
                    write(written);
                    disk.crashAfter(at);
                    boolean done = false;
                    try {
                        write(9, 8);
                        done = true;
                    } catch (CrashingDisk.Crash _) {
                        assertTrue(at < operations);
                    }
                    disk = disk.after(loss, random);
                    if (written > 0 || done) {
                        var old = new Epochs(written, written - 1);
                        Epochs found = read();
                        assertTrue(
                                found.equals(new Epochs(9, 8)) || (!done && found.equals(old)),
                                () -> written() + " then " + found);
                        write(10, 9);
                        assertEquals(new Epochs(10, 9), read());
                    }
                }
            }
        }
    }

    private String written() {
        var text = new StringWriter();
        try (var out = new PrintWriter(text)) {
            EpochsFile.print(disk, out);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
        return text.toString();
    }

    @Test
    void epochsSurviveTheLossOfOneBlock() throws IOException {
        for (int block = 0; block < BLOCKS; block++) {
            for (byte[] lost :
                    new byte[][] {
                        new byte[BLOCK_BYTES], "garbage".getBytes(StandardCharsets.UTF_8)
                    }) {
                disk = new CrashingDisk();
                write(6);
                overwrite(block, lost);
                assertEquals(new Epochs(6, 5), read());
            }
        }
    }

    @Test
    void everyBitCounts() throws IOException {
        write(2);
        CrashingDisk good = disk;
        for (int i = 0; i < 100; i++) {
            disk = good.after(CrashingDisk.Loss.KEPT, random);
            // Corrupts both copies in the slot that was written last, so the other slot is used.
            disk.flip(EpochsFile.NAME, 2 * BLOCK_BYTES + i % 58, random.nextInt(8));
            disk.flip(EpochsFile.NAME, 3 * BLOCK_BYTES + i % 58, random.nextInt(8));
            assertEquals(new Epochs(1, 0), read());
        }
    }

    @Test
    void fileWithoutValidSlotIsDamaged() throws IOException {
        write(2);
        for (int block = 0; block < BLOCKS; block++) {
            overwrite(block, new byte[BLOCK_BYTES]);
        }
        assertThrows(CorruptDataException.class, this::read);
    }

    /// A block of another slot may be older than its position suggests.
    @Test
    void misplacedBlockIsIgnored() throws IOException {
        write(2);
        byte[] content = disk.read(EpochsFile.NAME);
        byte[] first = Arrays.copyOf(content, BLOCK_BYTES);
        for (int block = 0; block < BLOCKS; block++) {
            overwrite(block, block < 2 ? new byte[BLOCK_BYTES] : first);
        }
        assertThrows(CorruptDataException.class, this::read);
    }

    @Test
    void readsAndReplacesFilesOfVersion1() throws IOException {
        var values = new LinkedHashMap<String, String>();
        values.put("accepted", "12");
        values.put("current", "11");
        byte[] old = KeyValueFile.bytes(1, values);
        assertEquals(
                "version 1\naccepted 12\ncurrent 11\ncrc32c 55e558c5\n",
                new String(old, StandardCharsets.UTF_8));
        try (Disk.File file = disk.create(EpochsFile.NAME)) {
            file.write(0, ByteBuffer.wrap(old));
            file.force();
        }
        assertEquals(new Epochs(12, 11), read());
        write(13, 11);
        assertEquals(new Epochs(13, 11), read());
        write(13, 13);
        assertEquals(new Epochs(13, 13), read());
    }
}
