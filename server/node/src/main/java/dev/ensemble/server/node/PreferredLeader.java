package dev.ensemble.server.node;

import dev.ensemble.server.admin.ChangeHandler;
import dev.ensemble.server.link.Links;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.loop.PeerLoop;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.process.FileWatcher;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.zab.Peer;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;

/// Applies the key `preferredLeader`, by the rules of [LeaderPreference].
///
/// Each member decides only whether it is preferred itself, and announces that in its heartbeats.
/// So a draining member withdraws its own offer, and files that disagree cannot make leadership
/// flap.
final class PreferredLeader implements FileWatcher.WatchedFile {
    private static final Logger LOG = LoggerFactory.getLogger(PreferredLeader.class);

    private final StatusSource statusSource;
    private final Links links;
    private final PeerLoop loop;
    private final int myid;
    private final LeaderPreference preference;

    PreferredLeader(StatusSource statusSource, Links links, PeerLoop loop) {
        this.statusSource = statusSource;
        this.links = links;
        this.loop = loop;
        this.myid = statusSource.config().myid();
        this.preference = new LeaderPreference(myid);
    }

    /// Called once a second.
    @Override
    public void check() {
        MemberStatus status = statusSource.latest();
        if (status == null) {
            return;
        }
        boolean isOffering =
                statusSource.config().membership().preferredLeader() == myid
                        && statusSource.reasonNotReady() == null
                        && !statusSource.storage().space().get().low();
        links.leaderOffers().setOwn(isOffering);
        var preferred = new HashSet<>(links.leaderOffers().ofOthers());
        if (isOffering) {
            preferred.add(myid);
        }
        Set<Integer> inSync = preferred.isEmpty() ? Set.of() : successors(status);
        var view =
                new LeaderPreference.View(
                        status.leader(), status.progress().currentEpoch(), inSync, preferred);
        int successor = preference.successor(view, status.takenNanos());
        if (successor != 0) {
            LOG.info("handing over to member {}, the preferred leader", successor);
            long version = status.configuration().version();
            var _ =
                    ChangeHandler.submit(
                                    loop::submitChange,
                                    id -> new Input.TransferLeadership(id, successor, version))
                            .thenAccept(answer -> LOG.info("result of the hand-over: {}", answer));
        }
    }

    private static Set<Integer> successors(MemberStatus status) {
        return status.leadership().voters().stream()
                .filter(voter -> voter.mayTakeOver() && !status.progress().configurationPending())
                .map(Peer.VoterInfo::myid)
                .collect(Collectors.toSet());
    }
}
