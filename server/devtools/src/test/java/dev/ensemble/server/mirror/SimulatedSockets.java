package dev.ensemble.server.mirror;

import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.simulation.core.Schedule;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.util.List;

/// The servers of a [SimulatedZooKeeper], as a simulated mirror reaches them.
final class SimulatedSockets implements ZooKeeperServers {
    private static final long ANSWER_NANOS = 3 * Schedule.SECONDS;
    private static final long PROBE_NANOS = 500 * Schedule.MILLIS;

    private final SimulatedZooKeeper ensemble;
    private final SimulatedWorld world;

    /// Whether no server responds to `srvr` while the mirror looks for a leader.
    private final boolean isSilent;

    SimulatedSockets(SimulatedZooKeeper ensemble, SimulatedWorld world) {
        this.ensemble = ensemble;
        this.world = world;
        this.isSilent = world.random().happens(0.2);
    }

    private void travel() {
        SimulatedThread.sleep(1 + world.random().around(world.packetNanos()));
    }

    @Override
    public Connection connection(MirrorSource server) {
        return new SimulatedLink(ensemble.at(server.host()), world);
    }

    @Override
    public String explain(IOException failure, boolean answered) {
        return String.valueOf(failure.getMessage());
    }

    @Override
    public ServerReport ask(MirrorSource server) throws IOException {
        if (isSilent) {
            throw new IOException("the connection was reset");
        }
        return ask(server.host(), false);
    }

    /// @param isForCut whether a cutover is checking for clients
    private ServerReport ask(String host, boolean isForCut) throws IOException {
        SimulatedServer server = ensemble.at(host);
        travel();
        if (!ensemble.isReachable(server) || server.isPaused()) {
            SimulatedThread.sleep(ANSWER_NANOS);
            throw new SocketTimeoutException("Read timed out");
        }
        if (!server.isRunning()) {
            throw new ConnectException("Connection refused");
        }
        ServerReport report = server.report();
        if (isForCut) {
            server.clients().asked();
        }
        travel();
        return report;
    }

    @Override
    public @Nullable ServerReport askIfRunning(Endpoint clientPort) throws IOException {
        try {
            ServerReport report = ask(clientPort.host(), true);
            return world.mutation() == MirrorMutation.CUTS_WITH_CLIENTS_AT_ZOOKEEPER
                    ? new ServerReport(report.mode(), report.zxid(), 0)
                    : report;
        } catch (ConnectException _) {
            return null;
        }
    }

    @Override
    public boolean isSameHost(String one, String other) {
        return one.equals(other) || world.mutation() == MirrorMutation.CHECKS_ONLY_NAMED_SERVERS;
    }

    @Override
    public boolean mayRun(Endpoint electionPort) {
        SimulatedServer server = ensemble.at(electionPort.host());
        travel();
        if (!ensemble.isReachable(server)) {
            SimulatedThread.sleep(PROBE_NANOS);
            return world.mutation() != MirrorMutation.TAKES_UNREACHABLE_FOR_ENDED;
        }
        return server.isRunning();
    }

    @Override
    public ExitWatch watch(List<Endpoint> clientPorts) {
        SimulatedThread waiting = SimulatedThread.current();
        var watch =
                new ExitWatch() {
                    private int ended =
                            (int)
                                    clientPorts.stream()
                                            .filter(each -> !ensemble.at(each.host()).isRunning())
                                            .count();

                    private void ended() {
                        ended++;
                        waiting.wake();
                    }

                    @Override
                    public boolean await(long millis) {
                        long end = world.nowNanos() + millis * Schedule.MILLIS;
                        while (ended == 0 && world.nowNanos() < end) {
                            boolean _ = SimulatedThread.await(end - world.nowNanos());
                        }
                        if (ended == 0) {
                            return false;
                        }
                        ended--;
                        return true;
                    }

                    private final Runnable listener = this::ended;

                    @Override
                    public void close() {
                        ensemble.removeEndListener(listener);
                    }
                };
        ensemble.onEnd(watch.listener);
        return watch;
    }

    @Override
    public long nanoTime() {
        return world.nowNanos();
    }

    @Override
    public void sleep(long millis) {
        SimulatedThread.sleep(millis * Schedule.MILLIS);
    }
}
