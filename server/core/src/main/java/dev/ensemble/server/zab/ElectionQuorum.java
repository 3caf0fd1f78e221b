package dev.ensemble.server.zab;

import dev.ensemble.server.model.LogDamage;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// Decides whether the members that support a candidate may make it leader, although some of them
/// have damaged logs (safety rule 22). Votes and promises are both counted with it.
///
/// Example: members 1 and 2 have acked a write, member 3 has not. Member 2 can no longer read it.
/// Members 2 and 3 are a majority and have equal logs, but must wait for member 1.
final class ElectionQuorum {
    private final PeerState state;
    private final long epoch;
    private final long zxid;

    /// Whether the candidate is this process and has led its epoch. It then has every proposal of
    /// that epoch, so no log of that epoch was longer.
    private final boolean hasWholeEpoch;

    private final Map<Integer, Long> supporters = new HashMap<>();

    /// Supporters that cannot have acknowledged anything that the candidate lacks.
    private final Map<Integer, Long> certain = new HashMap<>();

    /// Members that are known to have had nothing that the candidate lacks, except possibly in an
    /// unreadable last write.
    private final Set<Integer> accountedFor = new TreeSet<>();

    private final Map<Integer, LogDamage> doubts = new TreeMap<>();

    /// Begins with this member as the only supporter.
    ElectionQuorum(PeerState state, Vote candidate) {
        this.state = state;
        this.hasWholeEpoch =
                candidate.leader() == state.myid()
                        && state.ledEpoch != 0
                        && state.ledEpoch == candidate.epoch();
        this.epoch = candidate.epoch();
        this.zxid = candidate.zxid();
        addSupporter(state.myid(), state.identity.incarnation(), state.damage);
        state.latestVotes.forEach((id, vote) -> {
            if (vote.notification().diskState() == MemberIdentity.State.BLANK) {
                accountedFor.add(id);
            }
        });
    }

    void addSupporter(int myid, long incarnation, @Nullable LogDamage damage) {
        supporters.put(myid, incarnation);
        if (damage == null || isCovered(damage) || !damage.mayHaveBeenNewerThan(epoch, zxid)) {
            certain.put(myid, incarnation);
        } else {
            doubts.put(myid, damage);
        }
        addWitness(myid, damage);
    }

    /// Adds a member whose log is known, whether or not its support counts.
    void addWitness(int myid, @Nullable LogDamage damage) {
        if (damage == null || isCovered(damage) || !damage.wasNewerThan(epoch, zxid)) {
            accountedFor.add(myid);
        }
    }

    private boolean isCovered(LogDamage damage) {
        return hasWholeEpoch && damage.epoch() <= epoch;
    }

    /// Returns whether the candidate has every acknowledged write of which a good copy exists.
    boolean isReached() {
        return state.isQuorum(certain) || isReachedByAllVoters();
    }

    /// Returns whether only unreadable log ends are in doubt, and no voter has more entries. A
    /// power loss on all members leaves this state, and no further copy can appear.
    private boolean isReachedByAllVoters() {
        return state.isQuorum(supporters) && unaccountedVoters().isEmpty();
    }

    /// Returns whether the quorum is reached only because all voters have been heard.
    boolean ignoresUnreadableEnds() {
        return !state.isQuorum(certain) && isReachedByAllVoters();
    }

    private Set<Integer> unaccountedVoters() {
        var voters = new TreeSet<Integer>();
        for (QuorumConfig ensemble : state.configurationsInForce()) {
            voters.addAll(ensemble.voters());
        }
        voters.removeAll(accountedFor);
        return voters;
    }

    /// Explains to an operator why a majority does not elect the candidate; null if log damage is
    /// not the cause.
    @Nullable String obstacle() {
        if (!state.isQuorum(supporters) || isReached()) {
            return null;
        }
        var text = new StringBuilder("an election could lose acknowledged writes:");
        doubts.forEach((myid, damage) ->
                text.append(
                        " the damaged log of member %d once reached %s;"
                                .formatted(myid, damage.reach())));
        text.append(" no reachable voter can read beyond %s. ".formatted(Zxid.text(zxid)));
        Set<Integer> missing = unaccountedVoters();
        missing.removeAll(supporters.keySet());
        if (!missing.isEmpty()) {
            text.append("Start the members ").append(missing).append(", which may have a copy. ");
        }
        text.append("All data is kept. If no copy is left, ");
        if (zxid == Zxid.NONE) {
            text.append("restore a backup, which loses the writes since it was taken");
        } else {
            text.append("use a quorum-loss recovery, which loses all writes after ")
                    .append(Zxid.text(zxid));
        }
        return text.toString();
    }
}
