package dev.ensemble.server.testkit;

import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;

/// Adds a line to `target/cpu-times.txt` for each test class: CPU seconds, including child
/// processes, and wall-clock seconds. On a busy machine only CPU time is comparable.
///
/// JUnit discovers this class automatically (`junit-platform.properties`).
public final class CpuTimes implements BeforeAllCallback, AfterAllCallback {
    private static final Path DIRECTORY = Path.of("target");
    private static final Path SELF = Path.of("/proc/self/stat");

    /// Fields 14 to 17 of `/proc/self/stat`, indexed from the field after the program's name: user
    /// and system time of this process, and of its exited children.
    private static final int FIRST_TIME = 11;

    private static final int TIMES = 4;
    private static final double TICKS_PER_SECOND = 100;

    private double cpuBefore;
    private long nanosBefore;

    @Override
    public void beforeAll(ExtensionContext context) throws IOException {
        if (isOuter(context)) {
            cpuBefore = cpuSeconds();
            nanosBefore = System.nanoTime();
        }
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        if (isOuter(context) && Files.isDirectory(DIRECTORY)) {
            String line =
                    String.format(
                            Locale.ROOT,
                            "%.1f %.1f %s%n",
                            cpuSeconds() - cpuBefore,
                            (System.nanoTime() - nanosBefore) / 1e9,
                            context.getRequiredTestClass().getName());
            Files.writeString(
                    DIRECTORY.resolve("cpu-times.txt"),
                    line,
                    StandardOpenOption.CREATE,
                    StandardOpenOption.APPEND);
        }
    }

    private static boolean isOuter(ExtensionContext context) {
        return context.getRequiredTestClass().getEnclosingClass() == null;
    }

    /// Returns 0 if the operating system does not report it.
    private static double cpuSeconds() throws IOException {
        if (!Files.exists(SELF)) {
            return 0;
        }
        String stat = Files.readString(SELF);
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        double ticks = 0;
        for (int i = FIRST_TIME; i < FIRST_TIME + TIMES; i++) {
            ticks += Long.parseLong(fields[i]);
        }
        return ticks / TICKS_PER_SECOND;
    }
}
