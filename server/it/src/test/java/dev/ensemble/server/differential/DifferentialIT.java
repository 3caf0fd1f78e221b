package dev.ensemble.server.differential;

import static org.junit.jupiter.api.Assertions.assertNull;

import dev.ensemble.server.testkit.TestEffort;

import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.nio.file.Path;

/// Runs the same generated programs in each build. [Differential] runs any others.
@Timeout(1800)
final class DifferentialIT {
    private static final int PROGRAMS = TestEffort.times(25);

    @TempDir Path directory;

    @ParameterizedTest
    @EnumSource
    void clientsCannotTellTheServersApart(ServerOptions flavour) throws Exception {
        try (var comparison = new ServerComparison(directory, flavour)) {
            for (long seed = 1; seed <= PROGRAMS; seed++) {
                ServerComparison.Difference difference = comparison.compare(seed);
                assertNull(difference, () -> flavour + ": " + difference);
            }
        }
    }
}
