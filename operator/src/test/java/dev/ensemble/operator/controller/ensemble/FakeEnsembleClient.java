package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.memberclient.Audience;
import dev.ensemble.operator.memberclient.EnsembleClient;
import dev.ensemble.operator.memberclient.EnsembleClient.MembershipChange;
import dev.ensemble.operator.memberclient.EnsembleClient.RequestOutcome;
import dev.ensemble.operator.memberclient.EnsembleClient.StatusAnswer;
import dev.ensemble.operator.memberclient.MemberStatus;
import dev.ensemble.operator.resources.ZooCfg;

import org.jspecify.annotations.Nullable;

import java.net.URI;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/// Client for members that report what a test sets. Member 1 leads by default.
final class FakeEnsembleClient implements EnsembleClient {
    private static final MemberStatus.Rebalance NO_REBALANCE =
            new MemberStatus.Rebalance("none", null, null, 0);

    private final Set<Integer> outOfSync = new TreeSet<>();
    private int leader = 1;
    private boolean silent;
    private int looks;
    private int voters = 3;
    private Supplier<String> configText = () -> "";
    private @Nullable String hashInForce;
    private @Nullable String rejection;
    private MemberStatus.Rebalance rebalance = NO_REBALANCE;
    private int rebalancings;

    /// Sets the configuration file, which is read at each request.
    synchronized void readConfigFrom(Supplier<String> text) {
        configText = text;
    }

    /// Keeps the active configuration and rejects later ones.
    ///
    /// @param why reason that members report; null to load new configurations again
    synchronized void rejectConfig(@Nullable String why) {
        hashInForce = why == null ? null : hash();
        rejection = why;
    }

    private String hash() {
        Map<String, String> lines = new LinkedHashMap<>();
        configText
                .get()
                .lines()
                .map(each -> each.split("=", 2))
                .forEach(each -> lines.put(each[0], each[1]));
        return new ZooCfg(lines).hash();
    }

    synchronized void voters(int number) {
        voters = number;
    }

    synchronized void outOfSync(int myid, boolean is) {
        if (is) {
            outOfSync.add(myid);
        } else {
            outOfSync.remove(myid);
        }
    }

    synchronized void leader(int myid) {
        leader = myid;
    }

    /// Waits until a reconciliation that started after this call queries the members. The first one
    /// that queries them may have started earlier.
    synchronized void awaitLooks() throws InterruptedException {
        for (int last = looks + 2; looks < last; ) {
            wait();
        }
    }

    synchronized void silent(boolean is) {
        silent = is;
    }

    @Override
    public synchronized Map<Integer, StatusAnswer> askStatus(Map<Integer, URI> members) {
        looks++;
        notifyAll();
        Map<Integer, StatusAnswer> answers = new TreeMap<>();
        for (int myid : members.keySet()) {
            answers.put(
                    myid,
                    silent
                            ? new StatusAnswer.Unknown("hangs")
                            : new StatusAnswer.Known(status(myid)));
        }
        return answers;
    }

    @Override
    public RequestOutcome changeMembers(URI leader, Audience audience, MembershipChange change) {
        return new RequestOutcome.Rejected("not in this test");
    }

    @Override
    public RequestOutcome transferLeadership(URI leader, Audience audience, int to) {
        return new RequestOutcome.Rejected("not in this test");
    }

    @Override
    public synchronized RequestOutcome startRebalance(URI member, Audience audience, String id) {
        rebalancings++;
        rebalance = new MemberStatus.Rebalance("running", id, "", 0);
        return new RequestOutcome.Done();
    }

    @Override
    public synchronized RequestOutcome stopRebalance(URI member, Audience audience, String id) {
        rebalance = new MemberStatus.Rebalance("stopped", id, "", 0);
        return new RequestOutcome.Done();
    }

    synchronized void endRebalance(String state) {
        rebalance = new MemberStatus.Rebalance(state, rebalance.id(), "as the test says", 0);
    }

    /// Returns the number of rebalancings that were started, and the state of the last.
    synchronized String rebalancings() {
        return rebalancings + " " + rebalance.state();
    }

    private MemberStatus status(int myid) {
        int synced = voters - outOfSync.size();
        boolean leads = myid == leader;
        List<MemberStatus.Voter> all = new ArrayList<>();
        for (int i = 1; i <= voters; i++) {
            boolean safe = outOfSync.contains(i) || outOfSync.isEmpty();
            all.add(
                    new MemberStatus.Voter(
                            i, true, !outOfSync.contains(i), 0L, "0x" + i, safe, List.of()));
        }
        return MemberStatusBuilder.of(myid)
                .version("0.1.0", hashInForce == null ? hash() : hashInForce)
                .role(leads ? "leader" : "follower")
                .follows(leader, 1)
                .zxid("0x100000001")
                .configuration(new MemberStatus.Configuration("0x1", false, List.of()))
                .quorum(
                        leads
                                ? new MemberStatus.Quorum(
                                        voters, voters / 2 + 1, synced, synced - voters / 2 - 1)
                                : null)
                .voters(leads ? all : null)
                .metrics(new MemberStatus.Metrics(5, 1, 1, 0, 1))
                .file(new MemberStatus.ConfigFile(List.of(), rejection))
                .rebalance(myid == 1 ? rebalance : NO_REBALANCE)
                .build();
    }
}
