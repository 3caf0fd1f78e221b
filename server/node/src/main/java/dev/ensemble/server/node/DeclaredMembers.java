package dev.ensemble.server.node;

import dev.ensemble.server.admin.ChangeHandler;
import dev.ensemble.server.admin.ChangeHandler.ChangeSubmitter;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.member.AdminAnswer;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.process.FileWatcher;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Adds the declared members to a member that started alone (standalone, or at a mirror's cutover)
/// once all of them are in sync.
///
/// They join in one change, because an intermediate ensemble of two would be less available than
/// one member.
final class DeclaredMembers implements FileWatcher.WatchedFile {
    private static final Logger LOG = LoggerFactory.getLogger(DeclaredMembers.class);

    private final QuorumConfig declared;
    private final Supplier<QuorumConfig> inFile;
    private final Supplier<@Nullable MemberStatus> latestStatus;
    private final Completion completion;
    private final ChangeSubmitter changes;
    private @Nullable CompletableFuture<AdminAnswer> answer;
    private @Nullable String lastReason;
    private boolean isDone;

    /// Records durably that the members have joined.
    interface Completion {
        void store() throws IOException;
    }

    /// @param inFile the members that the file currently declares
    DeclaredMembers(
            Supplier<QuorumConfig> inFile,
            Supplier<@Nullable MemberStatus> latestStatus,
            Completion completion,
            ChangeSubmitter changes) {
        this.declared = inFile.get();
        this.inFile = inFile;
        this.latestStatus = latestStatus;
        this.completion = completion;
        this.changes = changes;
    }

    /// Called once a second.
    @Override
    public void check() {
        MemberStatus status = latestStatus.get();
        if (status != null) {
            check(status.configuration(), status.isLeader());
        }
    }

    void check(QuorumConfig committed, boolean isLeader) {
        if (isDone || (answer != null && !answer.isDone())) {
            return;
        }
        // Check the answer, not the configuration: a member that was removed since the change must
        // not be added again.
        if (answer != null && answer.join() instanceof AdminAnswer.MembershipChanged) {
            end();
            return;
        }
        if (answer != null
                && answer.join() instanceof AdminAnswer.Rejected(String reason, long _)) {
            logOnce(reason);
        }
        answer = null;
        List<QuorumConfig.Server> missing =
                declared.members().values().stream()
                        .filter(each ->
                                committed.isOfStandaloneServer()
                                        || !committed.members().containsKey(each.myid()))
                        .toList();
        if (missing.isEmpty()) {
            end();
        } else if (!missing.stream().allMatch(this::isStillDeclared)) {
            // An edited file is never committed automatically, since it may be incomplete.
            logOnce("their server.N lines have changed; run ensemble admin apply-members");
        } else if (isLeader) {
            answer =
                    ChangeHandler.submit(
                            changes, id -> new Input.ChangeMembers(id, missing, List.of(), -1));
        }
    }

    private boolean isStillDeclared(QuorumConfig.Server member) {
        QuorumConfig.Server line = inFile.get().members().get(member.myid());
        return line != null && line.addresses().equals(member.addresses());
    }

    private void end() {
        try {
            completion.store();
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
