package dev.ensemble.server.store;

import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.KeyValueFile;
import dev.ensemble.server.store.disk.StoreException;

import org.jspecify.annotations.Nullable;

import java.io.Closeable;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/// Reads and writes the file `epochs`. An election waits for two writes of it, so a write takes
/// only one sync of a preallocated file. Replacing the file would take three.
///
/// The file has two slots, which are written alternately; the valid slot with the highest sequence
/// number wins. A write that a crash interrupts therefore leaves the previous slot intact. Each
/// slot contains its block twice, so that the loss of one disk block does not lose an accepted
/// epoch.
///
/// Version 1 of the file is plain text as in [KeyValueFile]. It can still be read, and the next
/// write replaces it.
final class EpochsFile {
    static final String NAME = "epochs";

    private static final KeyValueFile FILE = new KeyValueFile(NAME);
    private static final String REWRITTEN = NAME + ".tmp";
    private static final int VERSION = 2;
    private static final String VERSION_1_LINE = "version 1\n";

    /// Earlier releases neither write nor read this key.
    private static final String SYNCED = "synced";

    private static final int SLOTS = 2;
    private static final int COPIES = 2;

    /// Largest unit that a disk or file system is expected to lose at once.
    private static final int BLOCK_BYTES = 4096;

    private static final int SLOT_BYTES = COPIES * BLOCK_BYTES;

    /// Content of one block.
    private record SlotContent(long sequence, Epochs epochs, boolean isFromEarlierRelease) {
        SlotContent(long sequence, Epochs epochs) {
            this(sequence, epochs, false);
        }

        byte[] bytes() {
            Map<String, String> values = new LinkedHashMap<>();
            values.put("sequence", Long.toString(sequence));
            values.put("accepted", Long.toString(epochs.accepted()));
            values.put("current", Long.toString(epochs.current()));
            values.put(SYNCED, Long.toHexString(epochs.syncedZxid()));
            return KeyValueFile.bytes(VERSION, values);
        }

        long position() {
            return slot(sequence) * SLOT_BYTES;
        }

        ByteBuffer content() {
            byte[] block = bytes();
            var slot = ByteBuffer.allocate(SLOT_BYTES);
            for (int copy = 0; copy < COPIES; copy++) {
                slot.put(copy * BLOCK_BYTES, block);
            }
            return slot;
        }
    }

    private EpochsFile() {}

    private static long slot(long sequence) {
        return sequence % SLOTS;
    }

    /// Stores epochs. They are durable when this returns.
    static void write(Disk disk, Epochs epochs) throws IOException {
        try (Writer writer = Writer.open(disk)) {
            writer.write(epochs);
        }
    }

    /// Stores epochs repeatedly. Reads the file only once, because elections wait for these writes
    /// and the code that reads runs too rarely to be JIT-compiled.
    ///
    /// Nothing else may write the file meanwhile.
    static final class Writer implements Closeable {
        private final Disk disk;

        /// The last write; null if there is no file in the current format.
        private @Nullable SlotContent last;

        private Disk.@Nullable File file;

        private Writer(Disk disk, @Nullable SlotContent last) {
            this.disk = disk;
            this.last = last;
        }

        static Writer open(Disk disk) throws IOException {
            return new Writer(disk, disk.exists(NAME) ? newest(disk.read(NAME)) : null);
        }

        /// Stores epochs. They are durable when this returns.
        void write(Epochs epochs) throws IOException {
            if (last == null) {
                var first = new SlotContent(0, epochs);
                FILE.replace(
                        disk,
                        ByteBuffer.allocate(SLOTS * SLOT_BYTES)
                                .put((int) first.position(), first.content().array())
                                .clear());
                last = first;
                return;
            }
            if (file == null) {
                file = disk.open(NAME);
            }
            var next = new SlotContent(last.sequence + 1, epochs);
            file.write(next.position(), next.content());
            file.force();
            last = next;
        }

        /// Returns the sequence number of the last write, or -1 if this file was never written.
        long sequence() {
            return last == null ? -1 : last.sequence;
        }

        /// Writes the last epochs into a new file, which [#useRewritten] puts in place.
        void rewrite() throws IOException {
            SlotContent now = Objects.requireNonNull(last);
            var content = ByteBuffer.allocate(SLOTS * SLOT_BYTES);
            for (long sequence = now.sequence + 1; sequence <= now.sequence + SLOTS; sequence++) {
                var slot = new SlotContent(sequence, now.epochs);
                content.put((int) slot.position(), slot.content().array());
            }
            try (Disk.File fresh = disk.create(REWRITTEN)) {
                fresh.write(0, content);
                fresh.force();
            }
            verify(disk, REWRITTEN, now.sequence + SLOTS);
        }

        /// Replaces the file with the result of [#rewrite]. After a failure it must not be written.
        void useRewritten() throws IOException {
            SlotContent was = Objects.requireNonNull(last);
            close();
            file = null;
            disk.rename(REWRITTEN, NAME);
            disk.syncDirectory(Disk.ROOT);
            last = new SlotContent(was.sequence + SLOTS, was.epochs);
        }

        /// Lowers the recorded synced zxid to at most `zxid`, before the log is truncated there.
        void limitSynced(long zxid) throws IOException {
            if (last != null && last.epochs.syncedZxid() > zxid) {
                write(last.epochs.withSyncedAtMost(zxid));
            }
        }

        @Override
        public void close() throws IOException {
            if (file != null) {
                file.close();
            }
        }
    }

    /// Returns the stored epochs.
    ///
    /// @throws CorruptDataException if neither slot is valid
    static Epochs read(Disk disk) throws IOException {
        byte[] content = disk.read(NAME);
        if (isVersion1(content)) {
            Map<String, String> values = FILE.parse(1, new String(content, StandardCharsets.UTF_8));
            return new Epochs(
                    FILE.number(values, "accepted", 10), FILE.number(values, "current", 10));
        }
        SlotContent newest = newest(content);
        if (newest == null) {
            throw new CorruptDataException("the file epochs is corrupt: checksum mismatch");
        }
        return newest.epochs;
    }

    /// Returns whether an earlier release ran last on this disk. Every start writes the file.
    static boolean isFromEarlierRelease(Disk disk) throws IOException {
        byte[] content = disk.exists(NAME) ? disk.read(NAME) : new byte[0];
        SlotContent newest = newest(content);
        return newest == null ? isVersion1(content) : newest.isFromEarlierRelease;
    }

    /// Checks every block on the device, including those that startup does not need.
    ///
    /// @param sequence number of the last write
    /// @throws CorruptDataException if a block does not match one of the last two writes
    static void verify(Disk disk, String name, long sequence) throws IOException {
        disk.evictFromCache(name);
        byte[] content = disk.read(name);
        if (content.length != SLOTS * SLOT_BYTES) {
            throw new CorruptDataException("the file has " + content.length + " bytes");
        }
        for (int at = 0; at < content.length; at += BLOCK_BYTES) {
            long expected = at / SLOT_BYTES == slot(sequence) ? sequence : sequence - 1;
            SlotContent block = block(content, at);
            if (expected >= 0 && (block == null || block.sequence != expected)) {
                throw new CorruptDataException(
                        "the block at byte " + at + " is corrupt or outdated");
            }
        }
    }

    /// Prints the file, even if it is corrupt. Returns whether it is valid.
    static boolean print(Disk disk, PrintWriter out) throws IOException {
        byte[] content = disk.read(NAME);
        if (content.length != SLOTS * SLOT_BYTES) {
            new String(content, StandardCharsets.UTF_8)
                    .lines()
                    .forEach(line -> out.println("  " + line));
        } else {
            for (int slot = 0; slot < SLOTS; slot++) {
                for (int copy = 0; copy < COPIES; copy++) {
                    int at = slot * SLOT_BYTES + copy * BLOCK_BYTES;
                    SlotContent block = block(content, at);
                    String what = "empty";
                    if (block != null) {
                        what =
                                "sequence "
                                        + block.sequence
                                        + ", accepted "
                                        + block.epochs.accepted()
                                        + ", current "
                                        + block.epochs.current();
                    } else if (!isEmpty(content, at)) {
                        what = "incomplete or corrupt; the other blocks are used";
                    }
                    out.println("  slot " + slot + " copy " + copy + ": " + what);
                }
            }
        }
        try {
            Epochs epochs = read(disk);
            out.println("  accepted " + epochs.accepted());
            out.println("  current " + epochs.current());
            return true;
        } catch (CorruptDataException | StoreException e) {
            out.println("  BAD: " + e.getMessage());
            return false;
        }
    }

    private static boolean isVersion1(byte[] content) {
        byte[] old = VERSION_1_LINE.getBytes(StandardCharsets.UTF_8);
        return content.length >= old.length
                && content.length < BLOCK_BYTES
                && Arrays.equals(content, 0, old.length, old, 0, old.length);
    }

    private static boolean isEmpty(byte[] content, int at) {
        for (int i = at; i < at + BLOCK_BYTES; i++) {
            if (content[i] != 0) {
                return false;
            }
        }
        return true;
    }

    /// Returns the valid block with the highest sequence number, or null if there is none, as in a
    /// file of version 1.
    private static @Nullable SlotContent newest(byte[] content) throws IOException {
        SlotContent newest = null;
        for (int at = 0; at + BLOCK_BYTES <= content.length; at += BLOCK_BYTES) {
            SlotContent block = block(content, at);
            if (block != null && (newest == null || block.sequence > newest.sequence)) {
                newest = block;
            }
        }
        return newest;
    }

    private static @Nullable SlotContent block(byte[] content, int at) throws IOException {
        int length = 0;
        while (length < BLOCK_BYTES && content[at + length] != 0) {
            length++;
        }
        String text = new String(content, at, length, StandardCharsets.UTF_8);
        try {
            Map<String, String> values = FILE.parse(VERSION, text);
            var block =
                    new SlotContent(
                            FILE.number(values, "sequence", 10),
                            new Epochs(
                                    FILE.number(values, "accepted", 10),
                                    FILE.number(values, "current", 10),
                                    values.containsKey(SYNCED)
                                            ? FILE.number(values, SYNCED, 16)
                                            : 0),
                            !values.containsKey(SYNCED));
            // A block found in the wrong slot is a misdirected write by the disk.
            return at / SLOT_BYTES == slot(block.sequence) ? block : null;
        } catch (CorruptDataException _) {
            return null;
        }
    }
}
