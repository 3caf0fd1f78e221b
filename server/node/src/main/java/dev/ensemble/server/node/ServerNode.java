package dev.ensemble.server.node;

import dev.ensemble.server.client.AuditLog;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.memory.MemoryBudget;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.store.QuorumLossRecovery;
import dev.ensemble.server.transport.BackgroundLog;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;

/// Starts one member with all its parts, and stops it again.
///
/// [NodeStartup] starts the parts, and [#close] closes them in the opposite order.
public final class ServerNode implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ServerNode.class);

    private final NodeContext context;
    private final StatusSource statusSource;
    private final CompletableFuture<ExitCode> ended = new CompletableFuture<>();

    /// The parts to close at shutdown, the newest first.
    private final Deque<AutoCloseable> closeables = new ArrayDeque<>();

    private final Shutdown shutdown;
    private final @Nullable AuditLog audit;
    private Ports ports = new Ports(0, 0, 0, 0, 0);

    /// The ports that were opened at startup; 0 for none.
    public record Ports(int client, int secureClient, int peer, int admin, int metrics) {}

    private ServerNode(
            Config config,
            @Nullable QuorumLossRecovery recovery,
            @Nullable InheritedClientPorts earlierClients,
            Machine machine) {

        this.statusSource = new StatusSource(config, System::nanoTime);
        this.shutdown = new Shutdown(statusSource);
        this.audit =
                config.clients().audit()
                        ? new AuditLog(ProcessHandle.current().info().user().orElse(""))
                        : null;
        this.context =
                new NodeContext(
                        config,
                        earlierClients == null
                                ? MemoryBudget.ofThisProcess()
                                : earlierClients.server().budget(),
                        recovery,
                        earlierClients,
                        machine,
                        audit,
                        closeables,
                        this::fatal);
    }

    /// Starts a member. It serves clients as soon as it is in sync with a leader.
    ///
    /// @throws StartFailure if the member cannot start; nothing is left running
    public static ServerNode start(Config config) throws StartFailure {
        return start(config, null);
    }

    /// Starts a member, optionally with a quorum-loss recovery.
    ///
    /// @param recovery is performed once, during this startup; null for none
    public static ServerNode start(Config config, @Nullable QuorumLossRecovery recovery)
            throws StartFailure {
        return start(config, recovery, Machine.REAL);
    }

    /// Starts a member in the process that was its mirror.
    ///
    /// @param clients connected clients, which notice only a pause
    public static ServerNode startAfterMirror(Config config, InheritedClientPorts clients)
            throws StartFailure {
        return start(new ServerNode(config, null, clients, Machine.REAL));
    }

    /// Starts a member with another clock or disk.
    public static ServerNode start(
            Config config, @Nullable QuorumLossRecovery recovery, Machine machine)
            throws StartFailure {
        return start(new ServerNode(config, recovery, null, machine));
    }

    private static ServerNode start(ServerNode node) throws StartFailure {
        try {
            node.startAll();
            node.auditProcess("serverStart", "success");
            return node;
        } catch (StartFailure | RuntimeException | Error e) {
            node.auditProcess("serverStart", "failure");
            node.closeParts();
            throw e;
        }
    }

    /// Returns a future that completes with the exit code when the member stops by itself.
    public CompletableFuture<ExitCode> ended() {
        return ended;
    }

    public StatusSource statusSource() {
        return statusSource;
    }

    public synchronized Ports ports() {
        return ports;
    }

    private synchronized void startAll() throws StartFailure {
        ports = new NodeStartup(context, statusSource, shutdown, ended::isDone).run();
    }

    private void fatal(Throwable cause) {
        try {
            BackgroundLog.writeAll();
            LOG.atError()
                    .setCause(cause)
                    .log("this process stops after an error; a restart is safe");
        } finally {
            ended.complete(ExitCode.UNEXPECTED_ERROR);
        }
    }

    /// Stops the member. It first writes a checkpoint while still serving. Then it replies to
    /// pending requests, closes client connections and stops all parts, which takes about a second
    /// at most.
    @Override
    public synchronized void close() {
        auditProcess("serverStop", "invoked");
        storeBeforeStop();
        shutdown.stopService();
        closeParts();
        BackgroundLog.writeAll();
        ended.complete(ExitCode.NORMAL);
    }

    private void storeBeforeStop() {
        MemberStatus status = statusSource.latest();
        if (status == null || closeables.isEmpty()) {
            return;
        }
        try {
            statusSource.storage().checkpointer().storeNow(status.usage().tree());
        } catch (IOException e) {
            LOG.atWarn()
                    .setCause(e)
                    .log(
                            "the checkpoint could not be written before shutdown; the"
                                    + " next start replays the log");
        }
    }

    private void auditProcess(String operation, String result) {
        if (audit != null) {
            audit.processEvent(operation, result);
        }
    }

    private void closeParts() {
        while (!closeables.isEmpty()) {
            AutoCloseable part = closeables.pop();
            try {
                part.close();
            } catch (Exception e) {
                LOG.atWarn().setCause(e).log("closing a part of this member failed");
            }
        }
    }
}
