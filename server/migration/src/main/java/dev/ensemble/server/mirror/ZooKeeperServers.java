package dev.ensemble.server.mirror;

import dev.ensemble.server.config.Endpoint;

import org.jspecify.annotations.Nullable;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;

/// A mirror's access to the servers of a ZooKeeper ensemble, and its clock.
///
/// An interface, so that a simulation can inject any fault between two packets; [ZooKeeperSockets]
/// is the real implementation.
interface ZooKeeperServers {
    /// A connection to a server's quorum port, on which only a leader listens.
    interface Connection extends Closeable {
        /// Connects. Called once, before the streams are used.
        void open() throws IOException;

        InputStream in() throws IOException;

        OutputStream out() throws IOException;

        /// Closes the connection, or cancels the attempt to open it. Any thread.
        @Override
        void close() throws IOException;
    }

    /// Detects when a server exits.
    interface ExitWatch extends AutoCloseable {
        /// Waits until one of the servers exits.
        ///
        /// @return false on timeout
        boolean await(long millis) throws InterruptedException;

        @Override
        void close();
    }

    /// Returns a connection that is not open yet.
    Connection connection(MirrorSource server);

    /// Explains to the user why a connection has failed.
    ///
    /// @param answered whether the leader has sent anything
    String explain(IOException failure, boolean answered);

    /// Asks a server for its state. Called by the mirror's thread only, before it connects.
    ///
    /// @throws IOException if there is no response, or it is not that of a ZooKeeper server
    ServerReport ask(MirrorSource server) throws IOException;

    /// Asks for the state of a server that may exit at any moment.
    ///
    /// @return null if nothing listens on this port
    @Nullable ServerReport askIfRunning(Endpoint clientPort)
            throws IOException, InterruptedException;

    /// Returns whether a server may be running. Every running server listens on its election port.
    /// Only a refused connection shows that it has stopped: an unreachable server may be running.
    boolean mayRun(Endpoint electionPort);

    /// Returns whether two names resolve to a common address.
    boolean isSameHost(String one, String other);

    /// Watches servers through their client ports.
    ExitWatch watch(List<Endpoint> clientPorts);

    /// Returns monotonic time.
    long nanoTime();

    void sleep(long millis) throws InterruptedException;
}
