package dev.ensemble.server.process;

import org.jspecify.annotations.Nullable;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;

/// Lowers the priority of threads whose work can wait. Java's own priorities have no effect on
/// Linux.
public final class ThreadPriority {
    /// The "nice" value of such a thread: it gets a tenth of the CPU time of any competing thread
    /// on the same core, and all idle time.
    private static final int NICE = 10;

    /// The `which` argument of `setpriority`. On Linux, id 0 of this kind is the calling thread.
    private static final int PRIO_PROCESS = 0;

    private static final @Nullable MethodHandle SET_PRIORITY = setPriority();

    private ThreadPriority() {}

    @SuppressWarnings("restricted") // Skipped in a process without native access.
    private static @Nullable MethodHandle setPriority() {
        if (!System.getProperty("os.name").equals("Linux")) {
            return null; // Elsewhere the whole process would get the priority.
        }
        try {
            Linker linker = Linker.nativeLinker();
            var number = ValueLayout.JAVA_INT;
            var signature = FunctionDescriptor.of(number, number, number, number);
            return linker.defaultLookup()
                    .find("setpriority")
                    .map(at -> linker.downcallHandle(at, signature))
                    .orElse(null);
        } catch (IllegalCallerException | UnsupportedOperationException _) {
            return null;
        }
    }

    /// Lowers the priority of the calling thread, and of the threads that it starts. This cannot be
    /// undone.
    public static void lower() {
        if (SET_PRIORITY == null) {
            return;
        }
        try {
            int _ = (int) SET_PRIORITY.invokeExact(PRIO_PROCESS, 0, NICE);
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new IllegalStateException("calling setpriority failed", e);
        }
    }
}
