package dev.ensemble.server.zab;

import dev.ensemble.server.model.Zxid;

import org.jspecify.annotations.Nullable;

import java.util.Map;
import java.util.TreeMap;

/// Discovery and synchronization on the leader's side: a quorum promises a new epoch and stores its
/// initial history. Learners that join later take the same steps. A part of [Leading].
///
/// A step returns a [StepDown] if it finds that this member must not lead, and null otherwise.
final class Establishment {
    private enum Phase {
        /// Waiting for FOLLOWERINFO of a quorum, and until everything that the previous role wrote
        /// is on disk (safety rule 3).
        DISCOVERY,
        /// Waiting until a quorum has promised the new epoch. This member's own promise counts once
        /// it is on disk.
        PROMISING,
        /// Learners synchronize, and the new epoch becomes the current one on this disk.
        SYNCING,
        DONE
    }

    record StepDown(LookingCause cause, String reason) {}

    private final PeerState state;
    private final EnsembleBootstrap bootstrap;
    private final Map<Integer, Learner> learners;
    private final Synchronization synchronization;
    private final boolean byTransfer;
    private final Runnable onEstablished;
    private Phase phase = Phase.DISCOVERY;

    /// 0 during discovery.
    private long epoch;

    /// Disk operation that stores the ensemble id and the state MEMBER. No learner gets LEADERINFO
    /// before it is durable: a founder that forgot the id would found another ensemble.
    private long identityDiskOpId;

    /// Disk operation that this phase waits for on this member. Learners write at the same time;
    /// this member counts towards the quorum once its own write is durable.
    private long phaseDiskOpId;

    private long initialHistoryEnd;
    private long syncCount;

    /// @param learners a live view of the leader's learners
    /// @param onEstablished runs once a quorum has acked NEWLEADER, before the learners are
    ///   notified
    Establishment(
            Peer peer,
            Map<Integer, Learner> learners,
            Synchronization synchronization,
            boolean byTransfer,
            Runnable onEstablished) {
        this.state = peer.state;
        this.bootstrap = peer.bootstrap;
        this.learners = learners;
        this.synchronization = synchronization;
        this.byTransfer = byTransfer;
        this.onEstablished = onEstablished;
        this.phaseDiskOpId = state.lastDiskOpId();
    }

    long epoch() {
        return epoch;
    }

    /// Begins with the learners that chose this member before it knew that it was elected.
    @Nullable StepDown begin() {
        for (var follower : new TreeMap<>(state.earlyFollowers).entrySet()) {
            Hello hello = state.links.get(follower.getKey());
            PeerState.EarlyFollower early = follower.getValue();
            StepDown failure =
                    hello == null
                            ? null
                            : onFollowerInfo(
                                    follower.getKey(),
                                    hello.incarnation(),
                                    early.info(),
                                    early.promise());
            if (failure != null) {
                return failure;
            }
        }
        return tryFinishDiscovery();
    }

    /// Measures whether the learners are waiting for this member's disk.
    void measure(LeaderHealth health) {
        Learner.Stage awaited =
                switch (phase) {
                    case DISCOVERY -> Learner.Stage.CONNECTED;
                    case PROMISING -> Learner.Stage.PROMISED;
                    case SYNCING, DONE -> Learner.Stage.IN_SYNC;
                };
        health.tickBeforeEstablished(awaited, phaseDiskOpId);
    }

    @Nullable StepDown onFollowerInfo(
            int from,
            long incarnation,
            Message.FollowerInfo info,
            Learner.@Nullable Promise earlyPromise) {
        learners.remove(from);
        Hello hello = state.links.get(from);
        int level = state.featureLevel();
        if (hello != null && hello.protocol() < level) {
            String reason =
                    "its release supports feature level "
                            + hello.protocol()
                            + ", and this ensemble uses feature level "
                            + level;
            state.warn("member " + from + " cannot join: " + reason);
            state.send(from, epoch, new Message.Rejected(reason));
            return null;
        }
        int others = Math.max(state.links.size(), state.configuration().members().size() - 1);
        long windowBytes = state.config.frames().sendWindowBytesFor(hello, others);
        Learner learner = new Learner(from, incarnation, info, windowBytes);
        learner.earlyPromise = earlyPromise;
        learners.put(from, learner);
        if (phase == Phase.DISCOVERY) {
            return tryFinishDiscovery();
        }
        if (learner.acceptedEpoch > epoch) {
            // Example with five members: member 4 has promised epoch 8 to a candidate that failed,
            // and members 1, 2 and 3 have agreed on epoch 7 without knowing that. Member 4 can
            // never accept 7. After another election member 1 knows of the promise and takes epoch
            // 9.
            return new StepDown(
                    LookingCause.LATER_EPOCH,
                    "member " + from + " has promised a later epoch than " + epoch);
        }
        return sendLeaderInfo(learner);
    }

    private @Nullable StepDown sendLeaderInfo(Learner learner) {
        if (!state.isPersisted(identityDiskOpId)) {
            return null; // onPersisted() informs all learners then.
        }
        learner.stage = Learner.Stage.INFORMED;
        state.send(
                learner.id,
                epoch,
                new Message.LeaderInfo(state.identity.ensembleId(), learner.attempt));
        Learner.Promise early = learner.earlyPromise;
        return early != null && early.epoch() == epoch
                ? onAckEpoch(learner, early.position())
                : null;
    }

    private @Nullable StepDown tryFinishDiscovery() {
        if (phase != Phase.DISCOVERY
                || !state.isPersisted(phaseDiskOpId)
                || !state.isQuorumWith(learners.values(), _ -> true)) {
            return null;
        }
        // Observers count here too: a learner that has promised a later epoch could never join.
        long highest = state.acceptedEpoch;
        for (Learner learner : learners.values()) {
            highest = Math.max(highest, learner.acceptedEpoch);
        }
        epoch = highest + 1;
        phase = Phase.PROMISING;
        state.promisedTo = state.myid();
        state.becomeMember(bootstrap.newEnsembleId(), Map.of());
        identityDiskOpId = state.lastDiskOpId();
        phaseDiskOpId = state.storeAcceptedEpoch(epoch);
        return onPersisted();
    }

    @Nullable StepDown onPersisted() {
        if (phase == Phase.DISCOVERY) {
            return tryFinishDiscovery();
        }
        if (phase == Phase.PROMISING) {
            for (Learner learner : learners.values()) {
                StepDown failure =
                        learner.stage == Learner.Stage.CONNECTED ? sendLeaderInfo(learner) : null;
                if (failure != null) {
                    return failure;
                }
            }
            tryFinishPromising();
        }
        tryEstablish();
        return null;
    }

    @Nullable StepDown onAckEpoch(Learner learner, Message.AckEpoch position) {
        if ((learner.stage != Learner.Stage.INFORMED
                        && learner.stage != Learner.Stage.FETCHING_SNAPSHOT)
                || learner.isPaused) {
            return null;
        }
        learner.position = position;
        learner.stage = Learner.Stage.PROMISED;
        learner.syncNumber = ++syncCount;
        if (phase == Phase.PROMISING) {
            if (state.mayLead(learner.id, learner.incarnation) && hasNewerLog(learner)) {
                // Example: members 1 and 2 elected member 1, whose log ends at (1, 2). The log of
                // member 3 ends at (1, 3), which may be committed. Member 1 must not overwrite it,
                // so there is another election.
                return new StepDown(
                        LookingCause.NEWER_LOG, "member " + learner.id + " has a newer log");
            }
            tryFinishPromising();
        } else if (phase == Phase.SYNCING) {
            beginInitialSync(learner);
            tryEstablish();
        } else if (phase == Phase.DONE) {
            synchronization.begin(learner);
        }
        return null;
    }

    private boolean hasNewerLog(Learner learner) {
        var log = new Vote(0, learner.position.lastZxid(), learner.position.currentEpoch());
        return log.hasNewerLogThan(state.ownLog()) && !hasInitialHistory(learner);
    }

    void tryFinishPromising() {
        if (phase != Phase.PROMISING || !state.isPersisted(phaseDiskOpId)) {
            return;
        }
        var promised = new ElectionQuorum(state, state.ownLog());
        for (Learner learner : learners.values()) {
            // Only a member without weight, which may not lead, can still have a newer log here.
            if (learner.stage == Learner.Stage.PROMISED
                    && learner.position.promised()
                    && !hasNewerLog(learner)) {
                promised.addSupporter(learner.id, learner.incarnation, learner.position.damage());
            }
        }
        if (!promised.isReached()) {
            return;
        }
        if (promised.ignoresUnreadableEnds()) {
            state.warn(
                    "the end of some log is unreadable, and no voter has anything after "
                            + Zxid.text(state.history.lastZxid())
                            + ". That is normal after a power loss; the ensemble continues there");
        }
        phase = Phase.SYNCING;
        initialHistoryEnd = state.history.lastZxid();
        phaseDiskOpId = state.storeCurrentEpoch(epoch);
        for (Learner learner : learners.values()) {
            if (learner.stage == Learner.Stage.PROMISED) {
                beginInitialSync(learner);
            }
        }
        tryEstablish();
    }

    /// Synchronizes a learner of a leader that is not established yet. If the learner has nothing
    /// to store, its ACKEPOCH counts as the ack of NEWLEADER too.
    private void beginInitialSync(Learner learner) {
        synchronization.begin(learner);
        if (learner.stage == Learner.Stage.SYNCING && hasInitialHistory(learner)) {
            markInSync(learner);
        }
    }

    /// Returns whether a learner has promised this epoch, and has it as its current one with
    /// exactly this log on disk. A learner does that after a leadership transfer, see
    /// [Following#promiseEarly].
    private boolean hasInitialHistory(Learner learner) {
        return byTransfer
                && learner.position.promised()
                && learner.position.currentEpoch() == epoch
                && learner.position.lastZxid() == state.history.lastZxid()
                && state.overlapsPhasesWith(learner.id);
    }

    private void markInSync(Learner learner) {
        learner.stage = Learner.Stage.IN_SYNC;
        learner.ackedZxid = Zxid.of(epoch, 0);
        learner.committedAtSync = state.history.committedZxid();
    }

    void onAckNewLeader(Learner learner) {
        markInSync(learner);
        if (phase == Phase.SYNCING) {
            tryEstablish();
        } else {
            sendUpToDate(learner);
        }
    }

    /// Once a quorum has acked NEWLEADER, the whole initial history is committed and clients can be
    /// served.
    private void tryEstablish() {
        if (phase != Phase.SYNCING
                || !state.isPersisted(phaseDiskOpId)
                || !state.isQuorumWith(learners.values(), Learner::isInSync)) {
            return;
        }
        phase = Phase.DONE;
        state.ledEpoch = epoch;
        state.fellBehindReason = null;
        state.commit(initialHistoryEnd);
        onEstablished.run();
        for (Learner learner : learners.values()) {
            if (learner.isInSync()) {
                sendUpToDate(learner);
            } else if (learner.stage == Learner.Stage.SYNCING) {
                state.send(learner.id, epoch, new Message.Commit(initialHistoryEnd));
            }
        }
        state.out.accept(new Effect.RoleChanged());
        state.out.accept(new Effect.InSync(state.takeSnapshotInstalled()));
    }

    private void sendUpToDate(Learner learner) {
        state.send(learner.id, epoch, new Message.UpToDate(state.history.committedZxid()));
    }
}
