package dev.ensemble.server.process;

import org.jspecify.annotations.Nullable;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.time.Duration;

/// Returns memory left over from startup or a burst of load to the operating system, once the
/// process allocates almost nothing: unused heap, and memory that the JVM's compilers and RocksDB
/// have freed.
///
/// A full collection pauses the process, so it runs only on a small heap. A larger one shrinks
/// after the concurrent collection every five minutes (`member.options`). Owned by one thread.
public final class IdleMemory {
    /// Time between two calls of [#check].
    public static final Duration INTERVAL = Duration.ofSeconds(5);

    private static final long MIB = 1 << 20;

    /// A process is idle if its used heap changes by no more than this between two checks.
    private static final long IDLE_BYTES = MIB;

    private static final long MAX_COLLECTED_BYTES = 64 * MIB;

    /// A collection pays off only if the heap has grown by this much since the last one.
    private static final long MIN_GROWTH_BYTES = 8 * MIB;

    /// Checks between two collections, so that recurring bursts do not resize the heap each time.
    private static final int CHECKS_PER_COLLECTION = 60;

    /// What [IdleMemory] measures and does.
    interface Memory {
        long usedHeapBytes();

        long committedHeapBytes();

        void collectHeap();

        void trimNativeHeap();
    }

    private final Memory memory;
    private long usedBytes;
    private long committedAfterCollection;
    private int checksUntilCollection;
    private int idleChecks;

    public IdleMemory() {
        this(new ThisProcess());
    }

    IdleMemory(Memory memory) {
        this.memory = memory;
    }

    public void check() {
        long before = usedBytes;
        usedBytes = memory.usedHeapBytes();
        checksUntilCollection = Math.max(0, checksUntilCollection - 1);
        if (Math.abs(usedBytes - before) > IDLE_BYTES) {
            idleChecks = 0;
            return;
        }
        if (checksUntilCollection == 0
                && usedBytes <= MAX_COLLECTED_BYTES
                && memory.committedHeapBytes() >= committedAfterCollection + MIN_GROWTH_BYTES) {
            memory.collectHeap();
            checksUntilCollection = CHECKS_PER_COLLECTION;
            committedAfterCollection = memory.committedHeapBytes();
            usedBytes = memory.usedHeapBytes();
        }
        // The compilers free their memory a few seconds after they finish, so repeat with backoff.
        if (Integer.bitCount(++idleChecks) == 1) {
            memory.trimNativeHeap();
        }
    }

    private static final class ThisProcess implements Memory {
        private final Runtime runtime = Runtime.getRuntime();

        @Override
        public long usedHeapBytes() {
            return runtime.totalMemory() - runtime.freeMemory();
        }

        @Override
        public long committedHeapBytes() {
            return runtime.totalMemory();
        }

        @Override
        public void collectHeap() {
            runtime.gc();
        }

        @Override
        public void trimNativeHeap() {
            MethodHandle trim = Glibc.MALLOC_TRIM;
            if (trim == null) {
                return;
            }
            try {
                int _ = (int) trim.invokeExact(0L);
            } catch (RuntimeException | Error e) {
                throw e;
            } catch (Throwable e) {
                throw new IllegalStateException("calling malloc_trim failed", e);
            }
        }
    }

    /// Looked up on first use, to keep it out of startup.
    private static final class Glibc {
        /// Null with other C libraries.
        static final @Nullable MethodHandle MALLOC_TRIM = find();

        @SuppressWarnings("restricted") // Skipped in a process without native access.
        private static @Nullable MethodHandle find() {
            try {
                Linker linker = Linker.nativeLinker();
                var signature = FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_LONG);
                return linker.defaultLookup()
                        .find("malloc_trim")
                        .map(at -> linker.downcallHandle(at, signature))
                        .orElse(null);
            } catch (IllegalCallerException | UnsupportedOperationException _) {
                return null;
            }
        }
    }
}
