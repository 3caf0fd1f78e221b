package dev.ensemble.server.mirror;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.node.InheritedClientPorts;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.zookeeper.files.ZooKeeperDataDir;
import dev.ensemble.server.zookeeper.quorum.MirrorDigest;
import dev.ensemble.server.zookeeper.quorum.ObserverLink;
import dev.ensemble.server.zookeeper.quorum.ObserverRequest;
import dev.ensemble.server.zookeeper.quorum.OutOfStepException;

import org.jspecify.annotations.Nullable;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// A mirror that `ensemble migrate` runs and cuts over itself. It has no admin port, which still
/// belongs to the ZooKeeper server on this host.
public final class EmbeddedMirror implements Closeable {
    private final Config config;
    private final MirrorNode node;
    private boolean isClosed;

    public EmbeddedMirror(Config config, List<MirrorSource> sources) throws StartFailure {
        this(config, MirrorNode.start(config, sources, MirrorCredentials.of(config), false));
    }

    EmbeddedMirror(Config config, MirrorNode node) {
        this.config = config;
        this.node = node;
    }

    /// Returns whether an unexpected error has stopped the mirror. It keeps its ports until
    /// [#close].
    public boolean hasFailed() {
        return node.ended().getNow(ExitCode.NORMAL) != ExitCode.NORMAL;
    }

    /// Returns whether the mirror has given up for the reason in [#problem].
    public boolean hasStopped() {
        return node.follower().progress().phase() == MirrorFollower.Phase.STOPPED;
    }

    /// Returns why the mirror is not in sync or cannot store its data, or null if it works.
    public @Nullable String problem() {
        String reason = node.follower().progress().reason();
        return reason == null ? node.storeProblem() : reason;
    }

    /// Returns the leader that is or was last followed.
    public @Nullable MirrorSource leader() {
        return node.follower().progress().leader();
    }

    /// Returns the leader's `server.N` lines, which are empty for ZooKeeper 3.4.
    public String configuration() {
        return node.follower().configuration();
    }

    public ObserverLink.Mirrored mirrored() {
        return node.follower().mirrored();
    }

    public boolean hasClientPorts() {
        return node.clients().unopenedPorts().isEmpty();
    }

    /// Makes the leader commit a no-op transaction, which carries its digest.
    public boolean awaitCommit() throws InterruptedException {
        return node.clients().awaitCommit(TimeUnit.SECONDS.toNanos(10));
    }

    /// Creates a session without a client, or keeps it alive. Every mirror sees it, whatever the
    /// ACLs are, and no znode changes.
    public void keepSession(long id, int timeoutMillis) {
        node.follower()
                .send(
                        mirrored().tree().session(id) == null
                                ? ObserverRequest.createSession(id, timeoutMillis)
                                : ObserverRequest.touch(Map.of(id, timeoutMillis)));
    }

    public void closeSession(long id) {
        node.follower()
                .send(
                        ObserverRequest.write(
                                id,
                                0,
                                new Request.CloseSession(),
                                List.of(),
                                configuration().isEmpty()));
    }

    /// Stops following, and reads what a stopped server has logged beyond the mirrored tree.
    ///
    /// @return null if its log does not continue that tree, or the mirror has failed
    public ObserverLink.@Nullable Proposed readRest(ZooKeeperDataDir server) throws IOException {
        node.clients().hold();
        node.stopFollowing();
        if (hasFailed()) {
            return null;
        }
        try {
            ObserverLink.Proposed rest = ObserverLink.takeLogged(mirrored(), server, config.myid());
            return rest.last().digest() == MirrorDigest.DIFFERENT ? null : rest;
        } catch (OutOfStepException _) {
            return null;
        }
    }

    /// Turns the mirror's data into that of a member.
    ///
    /// @return the client ports with their connections, for that member
    public InheritedClientPorts cut(ObserverLink.Proposed rest) throws IOException {
        MirrorData.Ended _ = node.cut(rest);
        close();
        return node.clients();
    }

    /// Stops, and disconnects the clients unless the mirror has cut over. The data is not stored
    /// again.
    @Override
    public void close() throws IOException {
        if (!isClosed) {
            isClosed = true;
            node.ended().complete(ExitCode.NORMAL);
            node.close();
        }
    }
}
