package dev.ensemble.server.zab;

import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.LogDamage;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Request;

import org.jspecify.annotations.Nullable;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/// A message between members. It travels with the incarnation of its sender and the epoch of the
/// leadership that it belongs to; a message of another epoch or for another role is dropped (safety
/// rule 3).
///
/// `docs/dev/protocol.md` has the table of who sends what to whom, and when.
public sealed interface Message {
    /// State of a member, as it reports it to others.
    enum State {
        LOOKING,
        FOLLOWING,
        /// Elected, but a quorum has not acked NEWLEADER yet.
        PREPARING,
        LEADING
    }

    /// A vote, or the reply of a member that has a leader or is one. Not part of any epoch.
    ///
    /// @param leader myid of the proposed or actual leader; 0 for none
    /// @param zxid log end of that leader
    /// @param peerEpoch current epoch of a proposed or PREPARING leader; otherwise the epoch of the
    ///   leadership
    /// @param round election round of the sender
    /// @param diskState state of the sender's disk, which can change while a link is up
    /// @param founders disks that formed the ensemble, as far as the sender knows them:
    ///   incarnations by myid
    /// @param committed commit point of the sender's log
    /// @param repair null unless the sender is looking and knows of a damaged log
    /// @param reach null from earlier releases
    record Notification(
            State state,
            int leader,
            long zxid,
            long peerEpoch,
            long round,
            MemberIdentity.State diskState,
            Map<Integer, Long> founders,
            long committed,
            @Nullable RepairRequest repair,
            @Nullable Reach reach)
            implements Message {
        public Notification(
                State state,
                int leader,
                long zxid,
                long peerEpoch,
                long round,
                MemberIdentity.State diskState,
                Map<Integer, Long> founders,
                long committed) {
            this(state, leader, zxid, peerEpoch, round, diskState, founders, committed, null, null);
        }

        /// Returns this notification with other optional parts.
        public Notification with(@Nullable RepairRequest request, @Nullable Reach report) {
            return new Notification(
                    state, leader, zxid, peerEpoch, round, diskState, founders, committed, request,
                    report);
        }

        /// Returns the damage of the sender's log; null if it is intact.
        public @Nullable LogDamage damage() {
            return repair == null ? null : repair.damage();
        }
    }

    /// Part of a [Notification]: whom the sender hears and reaches, see [Reachability]. Both sets
    /// include the sender.
    ///
    /// @param isDraining whether the sender is about to stop
    /// @param log the sender's own log while it votes; otherwise null
    record Reach(
            Set<Integer> hears,
            Set<Integer> reaches,
            boolean isDraining,
            @Nullable LogPosition log) {
        public Reach {
            hears = Collections.unmodifiableSet(new TreeSet<>(hears));
            reaches = Collections.unmodifiableSet(new TreeSet<>(reaches));
        }

        Reach with(LogPosition position) {
            return new Reach(hears, reaches, isDraining, position);
        }
    }

    /// The current epoch and the end of a log, by which elections compare it with others.
    record LogPosition(long epoch, long zxid) {
        Vote asVoteFor(int myid) {
            return new Vote(myid, zxid, epoch);
        }
    }

    /// Asks a looking member for its newer log, see [LogCopy]. Not part of any epoch. Only a member
    /// that has reported a [Reach] gets it.
    ///
    /// @param epochEnds as in [AckEpoch]
    record CopyRequest(long logEnd, List<Long> epochEnds) implements Message {}

    /// The reply to a [CopyRequest].
    ///
    /// @param forLogEnd echoes the log end in the request
    /// @param source the sender's log, of which `run` is a part
    record CopiedEntries(long forLogEnd, LogPosition source, RepairEntries run)
            implements Message {}

    /// Part of a [Notification]: requests the entries that follow the sender's log (safety rule
    /// 22).
    ///
    /// @param damage of the sender's own log; null if it is intact
    record RepairRequest(long logEnd, @Nullable LogDamage damage) {}

    /// The reply to a [RepairRequest]. Not part of any epoch. Earlier releases never ask, so they
    /// never get it.
    ///
    /// @param previousZxid zxid of the entry before the first one
    /// @param committed the log that the entries come from was committed up to here
    record RepairEntries(long previousZxid, List<RecentLog.Entry> entries, long committed)
            implements Message {}

    /// Learner to leader: a request to follow.
    ///
    /// @param acceptedEpoch the highest epoch that the learner has promised
    /// @param attempt counts these messages of a learner, from 1; 0 from releases that do not count
    ///   them
    record FollowerInfo(long acceptedEpoch, long attempt) implements Message {}

    /// Leader to learner: the new epoch, which the envelope carries, and the ensemble to join.
    ///
    /// @param attempt echoes the number of the [FollowerInfo]. The learner may have abandoned that
    ///   attempt and sent another one over the same link; a reply to the old one would refer to a
    ///   log that has changed since
    record LeaderInfo(String ensembleId, long attempt) implements Message {}

    /// Learner to leader: the promise of the new epoch, which is on disk, and the state of the
    /// learner's log, from which the leader determines how to synchronize.
    ///
    /// @param promised false if the learner had promised this epoch to another leader: it may
    ///   synchronize, but its promise does not count
    /// @param lastZxid log end
    /// @param epochEnds last zxid of each of the newest [#MAX_EPOCH_ENDS] epochs in the log,
    ///   ascending. The lowest may be that of the checkpoint, which the log follows
    /// @param damage what the learner may have acknowledged beyond its log; null if nothing
    record AckEpoch(
            boolean promised,
            long currentEpoch,
            long lastZxid,
            List<Long> epochEnds,
            @Nullable LogDamage damage)
            implements Message {
        public static final int MAX_EPOCH_ENDS = 128;

        public AckEpoch(boolean promised, long currentEpoch, long lastZxid, List<Long> epochEnds) {
            this(promised, currentEpoch, lastZxid, epochEnds, null);
        }
    }

    /// Leader to learner: keep your log; the missing entries follow.
    record Diff() implements Message {}

    /// Leader to learner: remove everything after `zxid` from your log; the missing entries follow.
    record Trunc(long zxid) implements Message {}

    /// Leader to learner: download the snapshot at `zxid`, which is committed, over a second
    /// connection, install it, and send [AckEpoch] again.
    record Snap(long zxid) implements Message {}

    /// Leader to learner: log this transaction.
    record Proposal(long zxid, Payload payload) implements Message {}

    /// Leader to learner: everything up to `zxid` is committed.
    record Commit(long zxid) implements Message {}

    /// Leader to learner: your log now holds the initial history of this epoch, which ends at
    /// `zxid`.
    record NewLeader(long zxid) implements Message {}

    /// Learner to leader: the initial history and, after it, the new current epoch are on disk.
    record AckNewLeader() implements Message {}

    /// Leader to learner: a quorum has acked NEWLEADER, and everything up to `committed` is
    /// committed. Clients may be served.
    record UpToDate(long committed) implements Message {}

    /// Everything up to `zxid` is on the sender's disk. Learners send it to their leader. Voters
    /// that are far apart, the leader included, also send it to followers (safety rule 19).
    record Ack(long zxid) implements Message {}

    /// Leader to learner: heartbeat.
    ///
    /// @param heartbeat number of the heartbeat. A reply with it proves the leadership for all
    ///   requests that arrived before the heartbeat was sent
    /// @param safeToStop whether the receiver may stop without endangering the quorum
    /// @param reasonsNotToStop why the receiver should not stop; empty if it may
    /// @param pause whether the receiver must accept no entries, since its disk is full and a
    ///   quorum has space without it. When this becomes false again the receiver sends [AckEpoch]
    /// @param confirmedSentNanos the latest `sentNanos` of the receiver that is confirmed: a quorum
    ///   has answered a heartbeat that this leader sent after it received that Pong.
    ///   [#NONE_CONFIRMED] if there is none; 0 from the previous release, which does not report it
    record Ping(
            long heartbeat,
            long committed,
            boolean safeToStop,
            List<String> reasonsNotToStop,
            boolean pause,
            long confirmedSentNanos)
            implements Message {
        static final long NONE_CONFIRMED = -1;
    }

    /// Learner to leader: reply to a heartbeat.
    ///
    /// @param heartbeat number of the heartbeat; an earlier one from a learner whose disk is behind
    /// @param diskFull whether the sender's disk is full
    /// @param sentNanos monotonic time of the sender, which a later Ping echoes; 0 while the sender
    ///   is not in sync
    record Pong(long heartbeat, boolean diskFull, long sentNanos) implements Message {}

    /// Leader to learner: `successor` leads from here on. Everything that this leader proposed is
    /// committed and on the successor's disk.
    ///
    /// @param lastZxid the leader's log end, after which its epoch has no transaction; 0 from
    ///   releases that do not report it
    record TransferLeadership(int successor, long lastZxid) implements Message {}

    /// Leader to learner: this ensemble does not accept you. The receiver shows the reason in its
    /// log and status.
    record Rejected(String reason) implements Message {}

    // Messages of the layer above (`member`). They are bound to the epoch like all others.

    /// Learner to leader: a client's write.
    ///
    /// @param sequence number that the learner assigns to the request
    /// @param attachZxid zxid of the transaction that attached the session to the client's
    ///   connection. The leader rejects a write whose session has moved to another connection since
    record Forward(
            long sequence,
            long session,
            long attachZxid,
            Request.Write request,
            List<Id> identities)
            implements Message {}

    /// Learner to leader: a client opens a session or reconnects to one.
    ///
    /// @param session 0 for a new session
    /// @param password random for a new session, otherwise as the client sent it
    /// @param isUpgrade the session was local to the sender and is to become global
    record ForwardConnect(
            long sequence, long session, int timeoutMillis, byte[] password, boolean isUpgrade)
            implements Message {}

    /// Leader to learner: the session does not exist, or the password is wrong.
    record ConnectRejected(long sequence) implements Message {}

    /// Learner to leader: a client's sync.
    record SyncRequest(long sequence) implements Message {}

    /// Leader to learner: the reply to a sync, confirmed by a quorum. The learner replies to its
    /// client once it has applied `zxid`, the leader's log end, which may not be committed yet.
    record SyncReply(long sequence, long zxid) implements Message {}

    /// Learner to leader: digest of the learner's tree as of `zxid`. Leader to learner: your tree
    /// is wrong.
    ///
    /// @param wrong true in the message to a learner whose digest differs from that of a quorum
    /// @param digestVersion algorithm of the digest; only equal ones are compared
    record TreeDigest(long zxid, long digest, boolean wrong, int digestVersion)
            implements Message {}

    /// Learner to leader: sessions whose clients were heard from since the last report.
    ///
    /// @param clientBytes heap used by the learner's connections and watches; 0 if this message
    ///   does not report it
    record Touched(long[] sessions, long clientBytes) implements Message {
        public Touched(long[] sessions) {
            this(sessions, 0);
        }
    }
}
