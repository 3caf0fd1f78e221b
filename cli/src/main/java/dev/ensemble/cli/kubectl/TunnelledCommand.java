package dev.ensemble.cli.kubectl;

import dev.ensemble.server.tool.common.AdminCommand;
import dev.ensemble.server.tool.common.AdminOptions;

import picocli.CommandLine.IModelTransformer;
import picocli.CommandLine.Model.CommandSpec;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.net.URI;
import java.time.InstantSource;

/// Runs one of the server's diagnosis and history commands for `kubectl ensemble`. The command runs
/// on this machine, with its terminal and time zone, and reaches a member through a
/// [ConsoleTunnel].
final class TunnelledCommand {
    /// Removes the options that select an admin port from these commands.
    static final class WithoutConnectionOptions implements IModelTransformer {
        @Override
        public CommandSpec transform(CommandSpec command) {
            command.options().stream()
                    .filter(option ->
                            AdminOptions.CONNECTION_OPTIONS.contains(option.longestName()))
                    .toList()
                    .forEach(command::remove);
            return command;
        }
    }

    private TunnelledCommand() {}

    /// Returns the command's exit code.
    static int run(AdminCommand command, ConsoleTunnel.Cluster cluster)
            throws IOException, InterruptedException {
        try (var tunnel =
                new ConsoleTunnel(
                        cluster, 0, InstantSource.system(), new PrintWriter(Writer.nullWriter()))) {
            var _ = tunnel.open();
            command.admin()
                    .connectTo(
                            URI.create("http://127.0.0.1:" + tunnel.localPort()), tunnel::secret);
            Thread keeper = Thread.ofVirtual().name("tunnel").start(() -> keepOpen(tunnel));
            try {
                return command.call();
            } finally {
                keeper.interrupt();
                keeper.join();
            }
        }
    }

    /// `top` and a large undo can outlast a permit or a pod.
    private static void keepOpen(ConsoleTunnel tunnel) {
        try {
            tunnel.keepOpen();
        } catch (InterruptedException | IOException _) {
            // The command has finished, or reports the broken connection itself.
        }
    }
}
