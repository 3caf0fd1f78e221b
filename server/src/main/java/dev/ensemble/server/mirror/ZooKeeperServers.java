package dev.ensemble.server.mirror;

import dev.ensemble.server.config.Endpoint;

import org.jspecify.annotations.Nullable;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;

/// The servers of a ZooKeeper ensemble, as a mirror reaches them, and the time that passes.
///
/// An interface, so that a simulation can let anything happen between two packets;
/// [ZooKeeperSockets] is the real one.
interface ZooKeeperServers {
    /// A connection to the port of a server at which only a leader listens.
    interface Connection extends Closeable {
        /// Connects. Called once, before the streams are used.
        void open() throws IOException;

        InputStream in() throws IOException;

        OutputStream out() throws IOException;

        /// Ends the connection, or the attempt to open it. Any thread.
        @Override
        void close() throws IOException;
    }

    /// Shows when a server ends.
    interface EndWatch extends AutoCloseable {
        /// Waits until one of the servers ends.
        ///
        /// @return false if none did within this time
        boolean await(long millis) throws InterruptedException;

        @Override
        void close();
    }

    /// Returns a connection that is not open yet.
    Connection connection(MirrorSource server);

    /// Returns why a connection has failed, for people.
    ///
    /// @param answered whether the leader has sent anything
    String explain(IOException failure, boolean answered);

    /// Asks a server for its state. Called by the mirror's thread only, before it connects.
    ///
    /// @throws IOException if there is no answer, or it is not the one of a ZooKeeper server
    ServerReport ask(MirrorSource server) throws IOException;

    /// Asks a server that may end at any moment for its state.
    ///
    /// @return null if nobody listens at this port
    @Nullable ServerReport askIfRunning(Endpoint clientPort)
            throws IOException, InterruptedException;

    /// Returns whether a server may be running. Every running server listens at its port for
    /// elections. Only a refused connection counts as its end: a server that cannot be reached may
    /// be running.
    boolean mayRun(Endpoint electionPort);

    /// Returns whether two names resolve to a common address.
    boolean isSameHost(String one, String other);

    /// Watches servers by their ports for clients.
    EndWatch watch(List<Endpoint> clientPorts);

    /// Returns monotonic time.
    long nanoTime();

    void sleep(long millis) throws InterruptedException;
}
