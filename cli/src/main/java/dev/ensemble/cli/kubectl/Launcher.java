package dev.ensemble.cli.kubectl;

import dev.ensemble.server.tool.common.CommandFailure;

import java.nio.file.Files;
import java.nio.file.Path;

/// The script `ensemble` that started this process. It passes its own path, since it knows which
/// JDK and which build to use.
public record Launcher(Path path) {
    public static Launcher fromEnvironment() {
        String path = System.getenv("ENSEMBLE_LAUNCHER");
        if (path == null || path.isEmpty()) {
            throw new CommandFailure(
                    "ENSEMBLE_LAUNCHER is not set: start this program with the script `ensemble`");
        }
        return new Launcher(Path.of(path));
    }

    /// Returns the directory with the Helm charts: next to the script in a checkout, next to `bin`
    /// in an unpacked release.
    public Path charts() {
        Path beside = path.resolveSibling("charts");
        return Files.isDirectory(beside)
                ? beside
                : path.resolveSibling("..").resolve("charts").normalize();
    }

    /// Returns the command to type in the current directory.
    public String commandName() {
        Path here = Path.of("").toAbsolutePath();
        return path.toAbsolutePath().equals(here.resolve(path.getFileName()))
                ? "./" + path.getFileName()
                : path.toString();
    }
}
