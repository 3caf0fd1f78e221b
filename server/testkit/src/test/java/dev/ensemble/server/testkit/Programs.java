package dev.ensemble.server.testkit;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Pattern;

/// Optional programs on the `PATH` that some tests need.
public final class Programs {
    private Programs() {}

    public static Optional<Path> find(String program) {
        return Pattern.compile(File.pathSeparator)
                .splitAsStream(System.getenv().getOrDefault("PATH", ""))
                .map(directory -> Path.of(directory, program))
                .filter(Files::isExecutable)
                .findFirst();
    }

    /// Skips the test unless all these programs are installed.
    ///
    /// @param requiredVariable the environment variable by which CI makes the test fail instead
    /// @param packages the Debian packages that provide the programs
    public static void assumeInstalled(
            String requiredVariable, String packages, String... programs) {
        boolean isInstalled =
                Arrays.stream(programs).allMatch(program -> find(program).isPresent());
        String reason =
                "%s must be on the PATH (Debian: apt-get install %s)"
                        .formatted(String.join(" and ", programs), packages);
        assertTrue(isInstalled || System.getenv(requiredVariable) == null, reason);
        assumeTrue(isInstalled, reason);
    }
}
