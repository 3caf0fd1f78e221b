package dev.ensemble.server.devtools;

import dev.ensemble.server.bench.Bench;
import dev.ensemble.server.tool.CommandProvider;

import java.util.List;

/// Provides `ensemble bench` and `ensemble simulate`.

public final class DeveloperCommands implements CommandProvider {
    @Override
    public List<Object> commands() {
        return List.of(new Bench(), new Simulate());
    }
}
