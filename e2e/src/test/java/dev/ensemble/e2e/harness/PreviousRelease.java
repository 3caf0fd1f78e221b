package dev.ensemble.e2e.harness;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.fabric8.kubernetes.client.utils.Serialization;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Chart and images of the previous release, which `e2e/previous-release` builds.
///
/// @param version tag of its images
public record PreviousRelease(Path chart, List<Path> images, String version) {
    /// Returns the previous release.
    ///
    /// @throws org.opentest4j.TestAbortedException if it was not built
    public static PreviousRelease require(Settings settings) {
        Path directory = settings.home().resolve("e2e/target/previous");
        assumeTrue(
                Files.exists(directory.resolve("commit")),
                "there is no previous release; e2e/previous-release builds it");
        Path chart = directory.resolve("chart");
        try {
            Map<?, ?> description =
                    Serialization.unmarshal(
                            Files.readString(chart.resolve("Chart.yaml")), Map.class);
            return new PreviousRelease(
                    chart,
                    List.of(
                            directory.resolve("ensemble-server.tar"),
                            directory.resolve("ensemble-operator.tar")),
                    String.valueOf(description.get("appVersion")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
