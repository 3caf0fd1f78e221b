package dev.ensemble.server.node;

import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.loop.Checkpointer;
import dev.ensemble.server.loop.Inbox;
import dev.ensemble.server.loop.LearnerLogReads;
import dev.ensemble.server.loop.PeerLoop;
import dev.ensemble.server.loop.SnapshotDownloads;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.member.Member;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.store.Store;

import java.util.SplittableRandom;

/// The member loop and its collaborators, built from the recovered data. Nothing runs yet.
///
/// @param committed the committed configuration on disk at startup
record NodeReplication(
        AuthSchemes schemes,
        ClientAuthentication authentication,
        TxnCodec codec,
        Inbox<Input> inbox,
        Checkpointer checkpointer,
        SnapshotDownloads downloads,
        LearnerLogReads learnerLogReads,
        QuorumConfig committed,
        PeerLoop loop) {
    private static final long FLUSH_BYTES = 64 << 20;
    private static final int FLUSH_SECONDS = 60;

    static NodeReplication build(NodeContext context, NodeStorage storage) throws StartFailure {
        Config config = context.config();
        InheritedClientPorts earlierClients = context.earlierClients();
        Store store = storage.store();
        long now = storage.openedNanos();
        ClientAuthentication authentication =
                earlierClients == null
                        ? ClientAuthentication.of(config.auth())
                        : earlierClients.authentication();
        AuthSchemes schemes = authentication.schemes();
        var codec = new TxnCodec();
        var inbox = PeerLoop.newInbox();
        var checkpointer =
                new Checkpointer(
                        store,
                        FLUSH_BYTES,
                        FLUSH_SECONDS,
                        new SplittableRandom(),
                        now,
                        context.fatal());
        var downloads = new SnapshotDownloads(store, inbox, context.fatal());
        var learnerLogReads =
                new LearnerLogReads(store, inbox, config.storage().snapshotSizeFactor());
        context.closeAtStop(learnerLogReads);
        Member member = storage.factory().member(schemes, codec, now);
        var loop =
                new PeerLoop(
                        inbox,
                        member,
                        storage.factory().hello(storage.recoveryId()),
                        store.learnerNeeds(),
                        downloads,
                        checkpointer,
                        learnerLogReads,
                        context.machine().wallMillis(),
                        config.timing().heartbeats(),
                        now);
        return new NodeReplication(
                schemes,
                authentication,
                codec,
                inbox,
                checkpointer,
                downloads,
                learnerLogReads,
                member.peer().configuration(),
                loop);
    }
}
