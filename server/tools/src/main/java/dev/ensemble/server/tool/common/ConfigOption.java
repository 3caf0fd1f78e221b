package dev.ensemble.server.tool.common;

import picocli.CommandLine.Option;

import java.nio.file.Path;

/// The option `--config` of commands that work on the member on this host. A picocli mixin.
public final class ConfigOption {
    @Option(
            names = "--config",
            paramLabel = "FILE",
            required = true,
            description = "The configuration file of the member on this host.")
    private Path file = Path.of("");

    public Path file() {
        return file;
    }
}
