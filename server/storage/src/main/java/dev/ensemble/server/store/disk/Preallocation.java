package dev.ensemble.server.store.disk;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;

/// Allocates space for a file without writing to it, through `posix_fallocate`, which Java has no
/// method for.
///
/// A sparse file would not reserve space. Writing hundreds of MiB of zeroes at the first start
/// would slow down all members that share the disk.
final class Preallocation {
    private static final int OWNER_READS_AND_WRITES = 0600;
    private static final int NO_SPACE = 28;

    private static final @Nullable MethodHandle CREATE =
            find("creat", ValueLayout.ADDRESS, ValueLayout.JAVA_INT);
    private static final @Nullable MethodHandle ALLOCATE =
            find(
                    "posix_fallocate",
                    ValueLayout.JAVA_INT,
                    ValueLayout.JAVA_LONG,
                    ValueLayout.JAVA_LONG);
    private static final @Nullable MethodHandle CLOSE = find("close", ValueLayout.JAVA_INT);

    private Preallocation() {}

    /// Returns a function of the C library that returns an `int`, or null if there is none.
    @SuppressWarnings("restricted") // See #allocate for a process without native access.
    static @Nullable MethodHandle find(String name, MemoryLayout... arguments) {
        if (ValueLayout.ADDRESS.byteSize() != Long.BYTES) {
            return null; // `off_t` may have 4 bytes there.
        }
        Linker linker = Linker.nativeLinker();
        return linker.defaultLookup()
                .find(name)
                .map(at ->
                        linker.downcallHandle(
                                at, FunctionDescriptor.of(ValueLayout.JAVA_INT, arguments)))
                .orElse(null);
    }

    /// Creates a zero-filled file with allocated space, replacing an existing one.
    ///
    /// @return false if the system does not support this; the file must not be used then
    /// @throws IOException if there is not enough space
    static boolean allocate(Path file, long bytes) throws IOException {
        if (CREATE == null || ALLOCATE == null || CLOSE == null) {
            return false;
        }
        int error;
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment path = arena.allocateFrom(file.toString());
            int descriptor = (int) CREATE.invokeExact(path, OWNER_READS_AND_WRITES);
            if (descriptor < 0) {
                return false;
            }
            try {
                error = (int) ALLOCATE.invokeExact(descriptor, 0L, bytes);
            } finally {
                int ignored = (int) CLOSE.invokeExact(descriptor);
                assert ignored <= 0;
            }
        } catch (IOException | RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new IllegalStateException("calling posix_fallocate failed", e);
        }
        if (error == NO_SPACE) {
            throw new IOException("the disk has no space for " + bytes + " bytes in " + file);
        }
        return error == 0;
    }
}
