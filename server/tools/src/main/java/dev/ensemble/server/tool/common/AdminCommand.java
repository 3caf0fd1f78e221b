package dev.ensemble.server.tool.common;

import picocli.CommandLine.Mixin;

import java.util.concurrent.Callable;

/// A command that queries an admin port. The kubectl plugin runs these through a port forward.
public abstract class AdminCommand implements Callable<Integer> {
    @Mixin protected AdminOptions admin = new AdminOptions();

    public final AdminOptions admin() {
        return admin;
    }

    /// Returns the exit code.
    @Override
    public abstract Integer call();
}
