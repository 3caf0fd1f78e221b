package dev.ensemble.server.tool.common;

import java.util.concurrent.Callable;

/// A command that queries an admin port. The kubectl plugin runs these through a port forward.
public interface AdminCommand extends Callable<Integer> {
    AdminOptions admin();

    /// Returns the exit code.
    @Override
    Integer call();
}
