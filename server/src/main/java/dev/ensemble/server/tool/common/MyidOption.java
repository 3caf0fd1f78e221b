package dev.ensemble.server.tool.common;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.util.OptionalInt;

/// The option `--myid` of commands that fill the data folder of a member.
public final class MyidOption {
    @Option(
            names = "--myid",
            paramLabel = "N",
            description = "Id of the member, if the data directory has no myid file.")
    private @Nullable Integer myid;

    public OptionalInt value() {
        return myid == null ? OptionalInt.empty() : OptionalInt.of(myid);
    }
}
