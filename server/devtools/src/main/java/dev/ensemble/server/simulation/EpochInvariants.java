package dev.ensemble.server.simulation;

import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.simulation.core.Violation;
import dev.ensemble.server.zab.Message;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/// The invariants of epochs and leaders: each message is covered by the disk of its sender, each
/// epoch has one leader, and a leader has everything that is committed. Part of [Invariants].
final class EpochInvariants {
    private record Promise(int myid, long incarnation, long epoch) {}

    /// The first NEWLEADER that a learner got in an epoch.
    private record NewLeaderSent(long epoch, int to) {}

    private record AckEpochSent(long epoch, int from, int to) {}

    private final Invariants all;
    private final Coverage coverage;
    private final Set<Invariants.Origin> forwardedOrigins = new HashSet<>();
    private final Map<Long, Integer> establishedLeaders = new HashMap<>();
    private final Map<Long, Integer> epochProposers = new HashMap<>();
    private final Map<Long, Integer> newLeaderSenders = new HashMap<>();
    private final Map<Promise, Integer> promisedTo = new HashMap<>();
    private final Map<NewLeaderSent, Long> newLeaderZxids = new HashMap<>();

    /// By epoch: the end of its initial history. Known from the leader's first NEWLEADER, or from
    /// the entry before its first proposal. The latter comes earlier if the leader is a quorum
    /// alone.
    private final Map<Long, Long> initialHistoryEnds = new HashMap<>();

    /// By epoch whose leader has transferred leadership: the end of that leader's log.
    private final Map<Long, Long> finalZxids = new HashMap<>();

    private final Set<AckEpochSent> ackEpochsSent = new HashSet<>();

    /// The highest epoch that has had an established leader.
    private long lastEpoch;

    /// @param all provides the committed history and the disks
    EpochInvariants(Invariants all, Coverage coverage) {
        this.all = all;
        this.coverage = coverage;
    }

    /// A member submits an entry to its log.
    void onAppend(long previous, long zxid) {
        if (Zxid.counter(zxid) == 1) {
            initialHistoryEnds.putIfAbsent(Zxid.epoch(zxid), previous);
            Long transferred = finalZxids.get(Zxid.epoch(zxid) - 1);
            Violation.unless(
                    transferred == null || transferred == previous,
                    "%s follows %s, but the previous epoch was handed over at another zxid (safety"
                            + " 10)",
                    Invariants.lazyText(zxid),
                    Invariants.lazyText(previous));
        }
    }

    /// Returns whether the leader of this epoch has transferred leadership.
    boolean isTransferred(long epoch) {
        return finalZxids.containsKey(epoch);
    }

    /// Checks that everything that a message promises is on disk (B10).
    void onSend(SimulatedProcess from, int to, long epoch, Message message) {
        int myid = from.myid();
        SimulatedDisk disk = all.disk(myid);
        Violation.unless(
                !disk.isRolledBack(),
                "member %d sends %s to %d with a rolled-back disk (safety 9)",
                myid,
                message,
                to);
        switch (message) {
            case Message.Notification said -> onVote(disk, myid, said);
            case Message.LeaderInfo _ -> {
                Integer other = epochProposers.putIfAbsent(epoch, myid);
                if (other != null && other != myid) {
                    coverage.count(Coverage.Situation.DUELING_CANDIDATES);
                }
            }
            case Message.AckEpoch ack -> onAckEpoch(disk, myid, to, epoch, ack);
            case Message.NewLeader(var zxid) -> {
                Violation.unless(
                        ackEpochsSent.contains(new AckEpochSent(epoch, to, myid)),
                        "member %d sends NEWLEADER of epoch %d to %d, which has not accepted that"
                                + " epoch (safety 10)",
                        myid,
                        epoch,
                        to);
                Violation.unless(
                        disk.acceptedEpoch() >= epoch,
                        "member %d sends NEWLEADER of epoch %d, but its durable accepted epoch is"
                                + " %d",
                        myid,
                        epoch,
                        disk.acceptedEpoch());
                // The leader's own promise is one of the quorum.
                onPromise(disk, myid, myid, epoch);
                Integer other = newLeaderSenders.putIfAbsent(epoch, myid);
                Violation.unless(
                        other == null || other == myid,
                        "members %d and %d both lead epoch %d (B1)",
                        other,
                        myid,
                        epoch);
                initialHistoryEnds.putIfAbsent(epoch, zxid);
                newLeaderZxids.putIfAbsent(new NewLeaderSent(epoch, to), zxid);
            }
            case Message.AckNewLeader _ -> onAckNewLeader(disk, myid, to, epoch);
            case Message.Ack(var zxid) -> {
                Violation.unless(
                        disk.currentEpoch() == epoch,
                        "member %d acks in epoch %d, but its durable current epoch is %d (B12)",
                        myid,
                        epoch,
                        disk.currentEpoch());
                checkHolds(disk, myid, zxid, "acks");
                checkNoLaterPromise(disk, myid, epoch, message);
            }
            // Epoch 0: the leadership has ended in the same step, and the receiver ignores it.
            case Message.SyncRequest _, Message.SyncReply _ when epoch != 0 ->
                    checkNoLaterPromise(disk, myid, epoch, message);
            case Message.Commit(var zxid) -> checkProposed(myid, zxid, "sends COMMIT of");
            case Message.UpToDate(var zxid) -> checkProposed(myid, zxid, "sends UPTODATE at");
            case Message.Ping ping -> checkProposed(myid, ping.committed(), "pings with");
            case Message.Snap(var zxid) -> {
                checkProposed(myid, zxid, "sends SNAP at");
                coverage.count(Coverage.Situation.SNAPSHOTS_ASKED);
            }
            case Message.TransferLeadership(int successor, long _) ->
                    onTransfer(myid, epoch, successor);
            case Message.CopiedEntries _ -> coverage.count(Coverage.Situation.LOGS_COPIED);
            case Message.Diff _ -> coverage.count(Coverage.Situation.DIFFS);
            case Message.Forward forward -> {
                var origin =
                        new Invariants.Origin(
                                myid, disk.identity().incarnation(), forward.sequence());
                if (!forwardedOrigins.add(origin)) {
                    coverage.count(Coverage.Situation.RESUBMITTED_REQUESTS);
                }
            }
            default -> {}
        }
    }

    /// Checks a leadership transfer: everything proposed in the epoch is committed, and the
    /// successor has it on disk. A disk that was lost too recently for the leader to know counts as
    /// well.
    private void onTransfer(int myid, long epoch, int successor) {
        long end = all.disk(myid).expectedEnd();
        QuorumConfig.Server named = all.ensemble().members().get(successor);
        boolean lost =
                named != null
                        && named.incarnation() != 0
                        && named.incarnation() == all.disk(successor).lostIncarnation();
        Violation.unless(
                all.lastCommitted() >= end && (lost || all.disk(successor).holdsOrHeld(end)),
                "member %d hands epoch %d over to %d, whose disk ends at %s; its own log ends at"
                        + " %s, of which %s is committed (safety 5)",
                myid,
                epoch,
                successor,
                Invariants.lazyText(all.disk(successor).durableEnd()),
                Invariants.lazyText(end),
                Invariants.lazyText(all.lastCommitted()));
        // A leader that was paused while another one was elected does not know later
        // configurations. No member follows it.
        boolean deposed = Zxid.epoch(all.lastCommitted()) > epoch;
        Violation.unless(
                lost || deposed || all.isVoter(successor),
                "member %d hands over to %d, which is not a voter (safety 5)",
                myid,
                successor);
        initialHistoryEnds.putIfAbsent(epoch + 1, end);
        if (finalZxids.putIfAbsent(epoch, end) == null) {
            coverage.count(Coverage.Situation.HAND_OVERS);
        }
    }

    /// The receiver of these messages counts their sender towards a quorum of this epoch.
    private static void checkNoLaterPromise(
            SimulatedDisk disk, int myid, long epoch, Message message) {
        Violation.unless(
                disk.acceptedEpoch() == epoch,
                "member %d sends %s in epoch %d, but has promised epoch %d (B21)",
                myid,
                message,
                epoch,
                disk.acceptedEpoch());
    }

    private void checkProposed(int myid, long zxid, String does) {
        Violation.unless(
                zxid <= all.lastCommitted() || all.wasProposed(zxid) || Zxid.counter(zxid) == 0,
                "member %d %s %s, which was never proposed",
                myid,
                does,
                Invariants.lazyText(zxid));
    }

    private void onVote(SimulatedDisk disk, int myid, Message.Notification said) {
        boolean votes = said.state() == Message.State.LOOKING && said.leader() != 0;
        Violation.unless(
                !votes || disk.identity().state() != MemberIdentity.State.BLANK,
                "member %d votes for %d with an empty disk (safety 7)",
                myid,
                said.leader());
    }

    private void onAckEpoch(
            SimulatedDisk disk, int myid, int to, long epoch, Message.AckEpoch ack) {
        Violation.unless(
                disk.acceptedEpoch() == epoch,
                "member %d promises epoch %d, but its durable accepted epoch is %d",
                myid,
                epoch,
                disk.acceptedEpoch());
        Violation.unless(
                ack.currentEpoch()
                        == (disk.lacksEntries() && ack.damage() != null
                                ? Zxid.epoch(disk.durableEnd())
                                : disk.claimedEpoch()),
                "member %d reports current epoch %d, but %d is durable",
                myid,
                ack.currentEpoch(),
                disk.currentEpoch());
        Violation.unless(
                disk.durableEnd() == ack.lastZxid(),
                "member %d reports %s as the end of its log, but %s is durable",
                myid,
                Invariants.lazyText(ack.lastZxid()),
                Invariants.lazyText(disk.durableEnd()));
        ackEpochsSent.add(new AckEpochSent(epoch, myid, to));
        if (!epochProposers.containsKey(epoch)) {
            coverage.count(
                    ack.currentEpoch() == epoch
                            ? Coverage.Situation.EARLY_CURRENT_EPOCHS
                            : Coverage.Situation.EARLY_PROMISES);
        }
        if (ack.promised()) {
            onPromise(disk, myid, to, epoch);
        }
    }

    private void onPromise(SimulatedDisk disk, int myid, int to, long epoch) {
        var promise = new Promise(myid, disk.identity().incarnation(), epoch);
        Integer other = promisedTo.putIfAbsent(promise, to);
        Violation.unless(
                other == null || other == to,
                "member %d promises epoch %d both to %d and to %d",
                myid,
                epoch,
                other,
                to);
    }

    private void onAckNewLeader(SimulatedDisk disk, int myid, int to, long epoch) {
        Violation.unless(
                disk.identity().state() == MemberIdentity.State.MEMBER,
                "member %d acks NEWLEADER, but its durable identity is %s (safety 7)",
                myid,
                disk.identity().state());
        Violation.unless(
                disk.currentEpoch() == epoch,
                "member %d acks NEWLEADER of epoch %d, but its durable current epoch is %d (B11)",
                myid,
                epoch,
                disk.currentEpoch());
        Integer leader = newLeaderSenders.get(epoch);
        Long zxid = newLeaderZxids.get(new NewLeaderSent(epoch, myid));
        Violation.unless(
                zxid != null && leader != null && leader == to,
                "member %d acks NEWLEADER of epoch %d to %d, but the leader is %s",
                myid,
                epoch,
                to,
                leader);
        if (zxid != null) {
            checkHolds(disk, myid, zxid, "acks NEWLEADER at");
        }
    }

    /// This epoch becomes the current epoch on a disk. The disk must hold the epoch's whole initial
    /// history.
    void onCurrentEpoch(int myid, long epoch) {
        Long zxid = initialHistoryEnds.get(epoch);
        if (zxid != null) {
            checkHolds(
                    all.disk(myid),
                    myid,
                    zxid,
                    "makes epoch " + epoch + " current, whose initial history ends at");
        }
    }

    private void checkHolds(SimulatedDisk disk, int myid, long zxid, String does) {
        Violation.unless(
                disk.holds(zxid) || Zxid.counter(zxid) == 0,
                "member %d %s %s, but its disk ends at %s and does not hold it (B10, B11)",
                myid,
                does,
                Invariants.lazyText(zxid),
                Invariants.lazyText(disk.durableEnd()));
    }

    /// A member is established as leader of this epoch: a quorum has acked its NEWLEADER.
    void onEstablished(int myid, long epoch) {
        Violation.unless(
                all.disk(myid).currentEpoch() >= epoch,
                "member %d is established in epoch %d, but its durable current epoch is %d (B11)",
                myid,
                epoch,
                all.disk(myid).currentEpoch());
        Integer other = establishedLeaders.putIfAbsent(epoch, myid);
        lastEpoch = Math.max(lastEpoch, epoch);
        Violation.unless(
                other == null || other == myid,
                "members %d and %d are both established in epoch %d (B1)",
                other,
                myid,
                epoch);
        if (all.formed()
                && !Invariants.isVoter(
                        all.ensemble(), myid, all.disk(myid).identity().incarnation())) {
            coverage.count(Coverage.Situation.LEADERS_THAT_DO_NOT_VOTE);
        }
        // Later epochs do not count: a leader that was paused may be the last to learn that it was
        // replaced.
        int known = all.history().size();
        while (known > 0 && Zxid.epoch(all.history().get(known - 1).zxid()) > epoch) {
            known--;
        }
        Violation.unless(
                known == 0 || all.disk(myid).willHold(all.history().get(known - 1).zxid()),
                "member %d is established in epoch %d without %s, which is committed (B8, safety"
                        + " 22)",
                myid,
                epoch,
                known == 0 ? "" : Invariants.lazyText(all.history().get(known - 1).zxid()));
        if (other == null) {
            coverage.count(Coverage.Situation.ESTABLISHED_LEADERS);
        }
    }

    /// Returns the highest epoch that has had an established leader.
    long lastEpoch() {
        return lastEpoch;
    }
}
