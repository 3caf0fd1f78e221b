package dev.ensemble.server.node;

import dev.ensemble.server.admin.ChangeHandler;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.loop.PeerLoop;
import dev.ensemble.server.member.AdminAnswer;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.process.FileWatcher;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.store.Store;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Lets the declared members join a member that began alone, standalone or at a mirror's cutover,
/// once all of them are in sync.
///
/// They join in one change. In between, an ensemble of two would be less available than one member.
final class DeclaredMembers implements FileWatcher.WatchedFile {
    private static final Logger LOG = LoggerFactory.getLogger(DeclaredMembers.class);

    private final QuorumConfig declared;
    private final StatusSource statusSource;
    private final Store store;
    private final PeerLoop loop;
    private @Nullable CompletableFuture<AdminAnswer> answer;
    private @Nullable String lastReason;
    private boolean isDone;

    DeclaredMembers(QuorumConfig declared, StatusSource statusSource, Store store, PeerLoop loop) {
        this.declared = declared;
        this.statusSource = statusSource;
        this.store = store;
        this.loop = loop;
    }

    /// Called once a second.
    @Override
    public void check() {
        MemberStatus status = statusSource.latest();
        if (isDone || status == null || (answer != null && !answer.isDone())) {
            return;
        }
        // Not by the present configuration: a member that was removed since must not be added
        // again.
        if (answer != null && answer.join() instanceof AdminAnswer.MembershipChanged) {
            end();
            return;
        }
        if (answer != null && answer.join() instanceof AdminAnswer.Refused(String reason, long _)) {
            logOnce(reason);
        }
        answer = null;
        QuorumConfig committed = status.configuration();
        List<QuorumConfig.Server> missing =
                declared.members().values().stream()
                        .filter(each ->
                                committed.isOfStandaloneServer()
                                        || !committed.members().containsKey(each.myid()))
                        .toList();
        if (missing.isEmpty()) {
            end();
        } else if (status.isLeader()) {
            answer =
                    ChangeHandler.submit(
                            loop::submitChange,
                            id -> new Input.ChangeMembers(id, missing, List.of(), -1));
        }
    }

    private void end() {
        try {
            store.membersJoined();
            isDone = true;
            LOG.info("all declared members have joined: {}", declared.members().keySet());
        } catch (IOException e) {
            logOnce(FileProblem.describe(e));
        }
    }

    private void logOnce(String reason) {
        if (!reason.equals(lastReason)) {
            lastReason = reason;
            LOG.info("the declared members cannot join yet: {}", reason);
        }
    }
}
