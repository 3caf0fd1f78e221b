package dev.ensemble.server.zab;

import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.QuorumConfig;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.Map;

/// The first start of an ensemble: turns members with empty disks into one ensemble, exactly once
/// (safety rule 7).
///
/// The identity on disk goes from BLANK to FORMING to MEMBER. A member writes FORMING when it has
/// seen every declared voter BLANK or FORMING, all with the same bootstrap record. It writes MEMBER
/// before it promises its first epoch; a leader does so before it asks for promises.
///
/// Example: members 1, 2 and 3 form an ensemble, and member 3 loses its disk afterwards. It comes
/// back BLANK, sees that 1 and 2 are MEMBER, and therefore joins them as a learner. It can never
/// form a second ensemble with another empty member.
final class EnsembleBootstrap {
    private final PeerState state;

    /// State of each linked member's disk, as last reported.
    private final Map<Integer, MemberIdentity.State> diskStates = new HashMap<>();

    /// Founders that each linked member knows of, as last reported: incarnations by myid.
    private final Map<Integer, Map<Integer, Long>> founders = new HashMap<>();

    EnsembleBootstrap(PeerState state) {
        this.state = state;
    }

    void linkUp(int from, Hello hello) {
        diskStates.put(from, hello.state());
    }

    void linkDown(int from) {
        diskStates.remove(from);
        founders.remove(from);
    }

    void onNotification(int from, Message.Notification notification) {
        diskStates.put(from, notification.diskState());
        founders.put(from, notification.founders());
    }

    /// Returns the disks that formed the ensemble, as that member reported them: incarnations by
    /// myid, empty if it does not know.
    Map<Integer, Long> foundersKnownTo(int member) {
        return founders.getOrDefault(member, Map.of());
    }

    /// Writes the FORMING record if all conditions hold.
    ///
    /// @return whether the record was written by this call
    boolean tryToForm() {
        MemberIdentity identity = state.identity;
        if (identity.state() == MemberIdentity.State.MEMBER
                || state.configuration().version() != 0
                || !state.config.declared().isVoter(state.myid())) {
            return false;
        }
        Map<Integer, Long> disks =
                switch (state.config.bootstrap()) {
                    case BOOTSTRAPPED -> null;
                    case MAJORITY -> Map.of();
                    case UNANIMOUS -> declaredVoterDisks();
                };
        if (disks == null
                || (identity.state() == MemberIdentity.State.FORMING
                        && identity.voterIncarnations().equals(disks))) {
            return false;
        }
        state.storeIdentity(
                identity.withState(MemberIdentity.State.FORMING, identity.ensembleId(), disks));
        return true;
    }

    /// Returns the incarnation of every declared voter; null if one is missing or has a different
    /// bootstrap record, or if an ensemble exists already.
    private @Nullable Map<Integer, Long> declaredVoterDisks() {
        if (diskStates.containsValue(MemberIdentity.State.MEMBER)) {
            return null;
        }
        var disks = new HashMap<Integer, Long>();
        for (int voter : state.config.declared().voters()) {
            if (voter == state.myid()) {
                disks.put(voter, state.identity.incarnation());
                continue;
            }
            Hello hello = state.links.get(voter);
            if (hello == null
                    || !hello.declares(
                            state.config.bootstrapRecord(), state.config.declaration())) {
                return null;
            }
            disks.put(voter, hello.incarnation());
        }
        return disks;
    }

    /// Returns the id for the ensemble that this member founds as its first leader.
    String newEnsembleId() {
        if (!state.identity.ensembleId().isEmpty()) {
            return state.identity.ensembleId();
        }
        QuorumConfig declared = state.config.declared();
        if (!declared.id().isEmpty()) {
            return declared.id();
        }
        // The configuration names no id. Incarnations are random, so a mix of them is unique.
        long mix = state.identity.incarnation();
        for (long incarnation : state.identity.voterIncarnations().values()) {
            mix = mix * 0x9E37_79B9_7F4A_7C15L + Long.rotateLeft(incarnation, 29);
        }
        return "%016x".formatted(mix);
    }
}
