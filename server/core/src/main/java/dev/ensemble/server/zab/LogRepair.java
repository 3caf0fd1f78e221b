package dev.ensemble.server.zab;

import dev.ensemble.server.model.LogDamage;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Zxid;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Assembles a complete log from damaged ones, while there is no leader (safety rule 22).
///
/// A leader repairs its learners by the usual synchronization. But if every log has a gap, nobody
/// can lead. So while any log is damaged, looking members exchange their log ends, and send each
/// other what follows: from memory, or from the intact batches after a gap.
///
/// Example: member 1 lacks entry 25 of 100, and member 2 lacks entry 50. Member 1 gets 25 to 49
/// from member 2, and the rest from its own suspect files. Then it can be elected.
///
/// Only an established leader proposes, so an entry proves the history before it. A member that
/// appends entries in order therefore has a log that the leader of its last epoch once had. A part
/// of [Looking].
final class LogRepair {
    /// Size of one message, unless a single entry is larger.
    private static final int CHUNK_BYTES = 512 << 10;

    /// How long after its last step a repair still counts as running.
    private static final long STEP_NANOS = 5_000_000_000L;

    /// Requests are resent until they are answered. Each is answered once.
    private record Answered(long logEnd, long round, long ownLogEnd) {}

    private final PeerState state;
    private final Map<Integer, Answered> answered = new HashMap<>();
    private long runningUntilNanos = Long.MIN_VALUE;

    LogRepair(PeerState state) {
        this.state = state;
    }

    /// Returns this member's request to the others; null unless some log is damaged.
    Message.@Nullable RepairRequest request() {
        boolean isNeeded =
                state.damage != null
                        || state.latestVotes.values().stream()
                                .anyMatch(vote -> vote.notification().damage() != null);
        return isNeeded && state.identity.state() == MemberIdentity.State.MEMBER
                ? new Message.RepairRequest(state.history.lastZxid(), state.damage)
                : null;
    }

    /// Returns whether some member's log has just grown, so that the missing entries may still be
    /// found.
    boolean isRunning() {
        return state.nowNanos < runningUntilNanos;
    }

    void linkUp(int from) {
        answered.remove(from);
    }

    /// Sends a member the entries that follow its log end. That member may be this one.
    void answer(int member, long logEnd, long round) {
        var now = new Answered(logEnd, round, state.history.lastZxid());
        Answered before = answered.put(member, now);
        if (now.equals(before)) {
            return;
        }
        if (before != null && logEnd > before.logEnd()) {
            runningUntilNanos = state.nowNanos + STEP_NANOS;
        }
        LogDamage damage = state.damage;
        if (logEnd >= state.history.baseZxid() && logEnd < state.history.lastZxid()) {
            state.send(member, 0, entriesAfter(logEnd));
        } else if ((damage != null && logEnd < damage.provenZxid())
                // A member that may lead passes its older entries on by being elected.
                || (logEnd < state.history.baseZxid() && !state.mayLead())) {
            state.out.accept(new Effect.SearchLogs(member, logEnd, chunkBytes()));
        }
    }

    int chunkBytes() {
        return Math.min(CHUNK_BYTES, state.maxTxnBytes());
    }

    /// Returns one message's worth of the entries in memory after this zxid.
    Message.RepairEntries entriesAfter(long logEnd) {
        var chunk = new ArrayList<RecentLog.Entry>();
        long bytes = 0;
        for (RecentLog.Entry entry : state.history.entriesAfter(logEnd)) {
            bytes += SendWindow.costBytes(entry);
            if (bytes > chunkBytes() && !chunk.isEmpty()) {
                break;
            }
            chunk.add(entry);
        }
        return new Message.RepairEntries(
                state.history.zxidUpTo(logEnd), chunk, state.history.committedZxid());
    }

    /// Appends entries that make this log newer, and ignores all others.
    ///
    /// @return whether the log has changed
    boolean append(Message.RepairEntries run) {
        long last = state.history.lastZxid();
        long previous = run.previousZxid();
        var entries = new ArrayList<RecentLog.Entry>();
        long end = previous;
        for (RecentLog.Entry entry : run.entries()) {
            if (!Zxid.follows(end, entry.zxid()) || (entry.zxid() > last && !isUsable(entry))) {
                break;
            }
            end = entry.zxid();
            if (end <= last) {
                previous = end;
            } else {
                entries.add(entry);
            }
        }
        // The previous entry is before the log end if a later epoch has replaced what follows it.
        if (entries.isEmpty()
                || previous < state.history.committedZxid()
                || state.history.zxidUpTo(previous) != previous) {
            return false;
        }
        store(previous, entries, 0, 0);
        // Commit right away: uncommitted entries stay in the heap, and the logs of other members
        // may be much larger than the heap.
        state.commit(run.committed());
        return true;
    }

    /// Returns whether an entry can belong to this log. An entry of an earlier epoch can only if
    /// this member has lost it: the leader of the current epoch has excluded all others.
    private boolean isUsable(RecentLog.Entry entry) {
        LogDamage damage = state.damage;
        return Zxid.epoch(entry.zxid()) >= state.currentEpoch
                || (damage != null && state.lacksEntries() && entry.zxid() <= damage.provenZxid());
    }

    /// Replaces what follows `previous` by these entries, in the order of safety rule 10: accepted
    /// epoch, history, current epoch. Both epochs rise at least to that of the last entry.
    void store(long previous, List<RecentLog.Entry> entries, long accepted, long current) {
        long epoch =
                Math.max(current, entries.isEmpty() ? 0 : Zxid.epoch(entries.getLast().zxid()));
        if (Math.max(accepted, epoch) > state.acceptedEpoch) {
            state.promisedTo = 0;
            state.storeAcceptedEpoch(Math.max(accepted, epoch));
        }
        if (previous < state.history.lastZxid()) {
            state.truncate(previous);
        }
        entries.forEach(entry -> state.append(entry.zxid(), entry.payload()));
        if (epoch > state.currentEpoch) {
            state.storeEpochs(state.acceptedEpoch, epoch);
        }
        runningUntilNanos = state.nowNanos + STEP_NANOS;
    }
}
