package dev.ensemble.server.store.disk;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.store.CrashingDisk;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;

/// Behavior that [FileSystemDisk] and the simulated [CrashingDisk] share.
final class DiskTest {
    enum Kind {
        DIRECTORY,
        SIMULATED
    }

    @TempDir Path directory;

    private Disk open(Kind kind) throws IOException {
        return switch (kind) {
            case DIRECTORY -> FileSystemDisk.lock(directory.resolve("data"));
            case SIMULATED -> new CrashingDisk();
        };
    }

    private static void put(Disk disk, String name, int... values) throws IOException {
        byte[] bytes = new byte[values.length];
        for (int i = 0; i < values.length; i++) {
            bytes[i] = (byte) values[i];
        }
        try (Disk.File file = disk.create(name)) {
            file.write(0, ByteBuffer.wrap(bytes));
            file.force();
        }
    }

    /// A directory can be opened, but reading it fails like a bad sector does.
    @Test
    void readErrorNamesTheFile() throws IOException {
        Files.createDirectory(directory.resolve("epochs"));
        try (Disk.File file = FileSystemDisk.openReadOnly(directory).open("epochs")) {
            var e =
                    assertThrows(
                            UnreadableException.class, () -> file.read(8, ByteBuffer.allocate(1)));
            assertTrue(String.valueOf(e.getMessage()).contains("epochs at byte 8"), e::getMessage);
        }
    }

    @ParameterizedTest
    @EnumSource
    void filesAreCreatedRenamedAndDeleted(Kind kind) throws IOException {
        try (Disk disk = open(kind)) {
            assertEquals(List.of(), disk.list(Disk.ROOT));
            assertEquals(List.of(), disk.list("none"));
            disk.makeDirectory("log.1");
            disk.makeDirectory("log.1");
            put(disk, "log.1/b", 1);
            put(disk, "log.1/a", 2);
            put(disk, "x", 3);
            disk.syncDirectory("log.1");
            disk.syncDirectory(Disk.ROOT);
            assertEquals(List.of("a", "b"), disk.list("log.1"));
            assertEquals(List.of("log.1", "x"), disk.list(Disk.ROOT));
            disk.rename("log.1/a", "log.1/b");
            assertEquals(List.of("b"), disk.list("log.1"));
            assertArrayEquals(new byte[] {2}, disk.read("log.1/b"));
            disk.rename("log.1", "log.2");
            assertFalse(disk.exists("log.1"));
            assertTrue(disk.exists("log.2/b"));
            disk.delete("log.2");
            disk.delete("log.2");
            assertEquals(List.of("x"), disk.list(Disk.ROOT));
            assertThrows(IOException.class, () -> disk.open("log.2/b").close());
            assertTrue(disk.freeBytes("log.2") > 0);
        }
    }

    @ParameterizedTest
    @EnumSource
    void writtenBytesAreReadBack(Kind kind) throws IOException {
        try (Disk disk = open(kind)) {
            put(disk, "f", 1, 2, 3);
            try (Disk.File file = disk.open("f")) {
                file.write(5, ByteBuffer.wrap(new byte[] {9}));
                file.write(1, ByteBuffer.wrap(new byte[] {8}));
                file.force();
                assertEquals(6, file.size());
                var all = ByteBuffer.allocate(10);
                file.read(0, all);
                assertEquals(6, all.position());
                var behind = ByteBuffer.allocate(4);
                file.read(6, behind);
                assertEquals(0, behind.position());
            }
            assertArrayEquals(new byte[] {1, 8, 3, 0, 0, 9}, disk.read("f"));
            put(disk, "f", 7);
            assertArrayEquals(new byte[] {7}, disk.read("f"));
        }
    }

    @ParameterizedTest
    @EnumSource
    void truncatedFileKeepsItsBeginning(Kind kind) throws IOException {
        try (Disk disk = open(kind)) {
            put(disk, "f", 1, 2, 3);
            try (Disk.File file = disk.open("f")) {
                file.truncate(2);
                file.force();
                assertEquals(2, file.size());
            }
            assertArrayEquals(new byte[] {1, 2}, disk.read("f"));
        }
    }

    /// A symbolic link to itself cannot be looked up, not even by root.
    @Test
    void failedLookUpIsAnError() throws IOException {
        try (Disk disk = open(Kind.DIRECTORY)) {
            Path loop = directory.resolve("data/loop");
            Files.createSymbolicLink(loop, loop);
            assertThrows(IOException.class, () -> disk.exists("loop"));
            assertThrows(IOException.class, () -> disk.list("loop"));
            disk.delete("loop");
            assertFalse(disk.exists("loop"));
        }
    }

    /// A sparse file would have the same content without reserving space.
    @ParameterizedTest
    @EnumSource
    void allocatedFileContainsZeroes(Kind kind) throws IOException {
        try (Disk disk = open(kind)) {
            put(disk, "f", 1, 2, 3);
            disk.allocate("f", 100_000);
            assertArrayEquals(new byte[100_000], disk.read("f"));
        }
    }

    @Test
    void spaceIsAllocatedWithoutWriting() throws IOException {
        Path file = directory.resolve("f");
        assertTrue(Preallocation.allocate(file, 1 << 20), "not possible on this system");
        assertEquals(1 << 20, Files.size(file));
    }

    @Test
    void directoryIsLockedForOneProcess() throws IOException {
        try (Disk disk = open(Kind.DIRECTORY)) {
            assertEquals(List.of(), disk.list(Disk.ROOT));
            var e =
                    assertThrows(
                            StoreException.class,
                            () -> FileSystemDisk.lock(directory.resolve("data")));
            assertTrue(
                    String.valueOf(e.getMessage())
                            .contains(
                                    "(pid "
                                            + ProcessHandle.current().pid()
                                            + ") has the data directory "
                                            + directory.resolve("data")),
                    e.getMessage());
        }
        open(Kind.DIRECTORY).close();
    }

    /// The crash tests rely on this.
    @Test
    void simulatedCrashLosesUnsyncedData() throws IOException {
        var disk = new CrashingDisk();
        put(disk, "unnamed", 1);
        assertFalse(disk.after(CrashingDisk.Loss.DROPPED, new Random(1)).exists("unnamed"));
        assertTrue(disk.after(CrashingDisk.Loss.KEPT, new Random(1)).exists("unnamed"));
        disk.syncDirectory(Disk.ROOT);
        try (Disk.File file = disk.open("unnamed")) {
            file.write(0, ByteBuffer.wrap(new byte[] {2, 3}));
        }
        disk.rename("unnamed", "named");
        CrashingDisk dropped = disk.after(CrashingDisk.Loss.DROPPED, new Random(1));
        assertArrayEquals(new byte[] {1}, dropped.read("unnamed"));
        CrashingDisk kept = disk.after(CrashingDisk.Loss.KEPT, new Random(1));
        assertEquals(List.of("named"), kept.list(Disk.ROOT));
        assertArrayEquals(new byte[] {2, 3}, kept.read("named"));
        disk.crashAfter(1);
        disk.delete("named");
        assertThrows(CrashingDisk.Crash.class, () -> disk.syncDirectory(Disk.ROOT));
    }
}
