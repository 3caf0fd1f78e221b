package dev.ensemble.server.tool;

import java.util.List;

/// Lets another jar add subcommands to `ensemble`. Implementations are found by
/// [java.util.ServiceLoader].
public interface CommandProvider {
    /// Returns new instances of classes that are annotated with picocli's `@Command`.
    List<Object> commands();
}
