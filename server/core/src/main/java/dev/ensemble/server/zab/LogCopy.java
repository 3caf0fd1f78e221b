package dev.ensemble.server.zab;

import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Zxid;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Copies the newest log of a looking neighbor to a member that reaches a quorum but is too far
/// behind to be elected (safety rule 23). A part of [Looking].
///
/// Example: of five voters, member 3 reaches 1 and 2, and those two reach nobody else. Both have
/// entries that member 3 lacks, so they cannot vote for it, and neither of them can get three
/// votes. Member 3 copies the newer of their logs, with its current epoch, and is elected.
///
/// The copy is what the leader of that epoch would have sent, and it is stored in the same order.
/// None of it is acked.
final class LogCopy {
    /// Links do not lose messages, so a retry only covers a source that could not read its log.
    private static final long RETRY_NANOS = 5_000_000_000L;

    private final PeerState state;
    private final LogRepair repair;

    /// The log that this member has last asked for.
    private Vote asked = Vote.NONE;

    private long askedNanos;

    /// The log ends of the members for which the log on disk is being read, by myid.
    private final Map<Integer, Long> reading = new HashMap<>();

    LogCopy(PeerState state, LogRepair repair) {
        this.state = state;
        this.repair = repair;
    }

    /// Asks for the next entries of this log, unless that request is under way.
    ///
    /// @param source [Vote#NONE] if this member needs none
    void ask(Vote source) {
        if (source.equals(asked) && state.nowNanos - askedNanos < RETRY_NANOS) {
            return;
        }
        asked = source;
        askedNanos = state.nowNanos;
        if (source.leader() != 0 && mayTake(source)) {
            RecentLog log = state.history;
            state.send(
                    source.leader(), 0, new Message.CopyRequest(log.lastZxid(), log.epochEnds()));
        }
    }

    /// The comparison uses the stored epoch, even if a log with missing entries reports a lower
    /// one. If such a log were filled from an earlier epoch, it would claim the stored epoch
    /// without having its history.
    private boolean mayTake(Vote source) {
        return state.identity.state() == MemberIdentity.State.MEMBER
                && !state.diskFull
                && source.hasNewerLogThan(
                        new Vote(0, state.history.lastZxid(), state.currentEpoch));
    }

    /// Sends a member the next entries after the point up to which both logs agree.
    void answer(int member, Message.CopyRequest request) {
        Hello hello = state.links.get(member);
        if (hello == null || hello.protocol() < state.featureLevel()) {
            return;
        }
        long logEnd = request.logEnd();
        switch (state.history.catchUp(request.epochEnds(), logEnd)) {
            case CatchUp.Diff(long common) -> send(member, logEnd, repair.entriesAfter(common));
            case CatchUp.Trunc(long common) -> send(member, logEnd, repair.entriesAfter(common));
            case CatchUp.FromDisk(long common, boolean _) -> readFromDisk(member, logEnd, common);
            // The log on disk may reach back to epochs that this process has never seen.
            case CatchUp.Snap _ -> readFromDisk(member, logEnd, logEnd);
        }
    }

    private void readFromDisk(int member, long logEnd, long after) {
        // A search also covers the suspect files of a damaged log, which may hold other entries.
        if (state.damage == null && after < state.history.baseZxid()) {
            reading.put(member, logEnd);
            state.out.accept(new Effect.SearchLogs(member, after, repair.chunkBytes()));
        }
    }

    /// Sends entries from the log on disk, if that member has asked for a copy.
    ///
    /// @return whether it had
    boolean onEntriesFound(int member, Message.RepairEntries run) {
        Long logEnd = reading.remove(member);
        if (logEnd == null) {
            return false;
        }
        // Only committed entries are certain to still be in this log.
        long committed = state.history.committedZxid();
        List<RecentLog.Entry> entries =
                run.entries().stream().filter(entry -> entry.zxid() <= committed).toList();
        if (!entries.isEmpty()) {
            send(member, logEnd, new Message.RepairEntries(run.previousZxid(), entries, committed));
        }
        return true;
    }

    private void send(int member, long logEnd, Message.RepairEntries run) {
        state.send(member, 0, new Message.CopiedEntries(logEnd, state.logPosition(), run));
    }

    /// Stores a part of a newer log, and ignores anything else.
    ///
    /// @return whether the log or its epoch has changed
    boolean append(Message.CopiedEntries copy) {
        RecentLog log = state.history;
        long previous = copy.run().previousZxid();
        if (copy.forLogEnd() != log.lastZxid()
                || !mayTake(copy.source().asVoteFor(0))
                || previous < log.committedZxid()
                || log.zxidUpTo(previous) != previous) {
            return false;
        }
        // A reply that was read for an earlier request may begin with entries that this log already
        // has.
        var entries = new ArrayList<RecentLog.Entry>();
        long end = previous;
        for (RecentLog.Entry entry : copy.run().entries()) {
            if (!Zxid.follows(end, entry.zxid())) {
                return false;
            }
            end = entry.zxid();
            if (log.zxidUpTo(end) == end) {
                previous = end;
            } else {
                entries.add(entry);
            }
        }
        boolean isComplete = end == copy.source().zxid();
        asked = Vote.NONE;
        if (entries.isEmpty() && !isComplete) {
            return false;
        }
        long epoch = copy.source().epoch();
        repair.store(previous, entries, epoch, isComplete ? epoch : 0);
        state.commit(copy.run().committed());
        return true;
    }
}
