package dev.ensemble.server.tool.common;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.config.PartialConfig;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.nio.file.Path;
import java.util.OptionalInt;

/// The option `--myid` of commands that read a member's configuration file. A picocli mixin.
public final class MyidOption {
    @Option(
            names = "--myid",
            paramLabel = "N",
            description = "Id of the member, if the data directory has no myid file.")
    private @Nullable Integer myid;

    public OptionalInt value() {
        return myid == null ? OptionalInt.empty() : OptionalInt.of(myid);
    }

    /// Opens the file for a command that needs only some of its keys.
    public PartialConfig read(Path file) throws InvalidConfig {
        return PartialConfig.read(file, value(), JvmOptions.ofZooKeeper());
    }

    /// Reads and validates the whole file, as the member does at startup.
    public Config load(Path file) throws InvalidConfig {
        return Config.load(file, value(), JvmOptions.ofZooKeeper());
    }
}
