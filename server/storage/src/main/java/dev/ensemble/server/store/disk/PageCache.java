package dev.ensemble.server.store.disk;

import org.jspecify.annotations.Nullable;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;

/// Removes a file from the page cache through `posix_fadvise`, which Java has no method for. Unlike
/// `O_DIRECT`, this also works for files that RocksDB reads.
final class PageCache {
    private static final int O_RDONLY = 0;

    /// The value on Linux for amd64 and arm64.
    private static final int POSIX_FADV_DONTNEED = 4;

    private static final @Nullable MethodHandle OPEN =
            Preallocation.find("open", ValueLayout.ADDRESS, ValueLayout.JAVA_INT);
    private static final @Nullable MethodHandle ADVISE =
            Preallocation.find(
                    "posix_fadvise",
                    ValueLayout.JAVA_INT,
                    ValueLayout.JAVA_LONG,
                    ValueLayout.JAVA_LONG,
                    ValueLayout.JAVA_INT);
    private static final @Nullable MethodHandle CLOSE =
            Preallocation.find("close", ValueLayout.JAVA_INT);

    private PageCache() {}

    /// Evicts the pages that are already on the device. Does nothing if the file cannot be opened,
    /// or on a system without that call, such as macOS.
    static void evict(Path file) {
        if (OPEN == null || ADVISE == null || CLOSE == null) {
            return;
        }
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment path = arena.allocateFrom(file.toString());
            int descriptor = (int) OPEN.invokeExact(path, O_RDONLY);
            if (descriptor >= 0) {
                int _ = (int) ADVISE.invokeExact(descriptor, 0L, 0L, POSIX_FADV_DONTNEED);
                int _ = (int) CLOSE.invokeExact(descriptor);
            }
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new IllegalStateException("calling posix_fadvise failed", e);
        }
    }
}
