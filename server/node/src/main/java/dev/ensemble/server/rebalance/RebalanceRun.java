package dev.ensemble.server.rebalance;

import dev.ensemble.server.admin.api.RebalanceReport;
import dev.ensemble.server.admin.api.RebalanceReport.LostSession;
import dev.ensemble.server.admin.api.RebalanceReport.MemberLoad;
import dev.ensemble.server.admin.api.RebalanceReport.State;
import dev.ensemble.server.client.PartialDrain.Counts;
import dev.ensemble.server.client.PartialDrain.Quota;
import dev.ensemble.server.client.PartialDrain.Released;
import dev.ensemble.server.client.activity.ClientId;
import dev.ensemble.server.diagnosis.api.Units;
import dev.ensemble.server.rebalance.RebalanceMembers.Fate;
import dev.ensemble.server.rebalance.RebalanceMembers.Unavailable;
import dev.ensemble.server.rebalance.RebalancePlan.Move;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/// One rebalancing. Each round counts the sessions, disconnects a few, and waits until every one of
/// them has been resumed or has expired.
///
/// Owned by the thread that calls [#run]; any thread may call [#renew] and [#stop].
final class RebalanceRun {
    /// How long an attended run continues after its caller last asked for the report.
    static final long LEASE_MILLIS = 10_000;

    /// The pause between rounds. It is not a multiple of common request intervals, so that a
    /// periodic client is not sampled in the same phase each time.
    private static final long PAUSE_MILLIS = 113;

    private static final long POLL_MILLIS = 25;

    /// Added to twice the session timeout. Twice, because a new leader restarts the timeout.
    private static final long EXPIRY_SLACK_MILLIS = 10_000;

    /// @param batch null for the default
    /// @param detached whether the run continues without a caller that asks for its report
    record Options(String id, @Nullable Integer batch, boolean dryRun, boolean detached) {}

    private final Options options;
    private final RebalanceMembers members;
    private final Consumer<RebalanceReport> reports;
    private final RebalancePlan plan;
    private final SortedMap<Integer, Integer> before = new TreeMap<>();
    private final List<LostSession> lost = new ArrayList<>();
    private SortedMap<Integer, Counts> counts = new TreeMap<>();
    private int disconnected;

    private volatile long renewedMillis;
    private volatile boolean isStopped;

    /// @param reports receives the progress, and the result last
    RebalanceRun(Options options, RebalanceMembers members, Consumer<RebalanceReport> reports) {
        this.options = options;
        this.members = members;
        this.reports = reports;
        this.plan = new RebalancePlan(options.batch());
        this.renewedMillis = members.nowMillis();
    }

    void renew() {
        renewedMillis = members.nowMillis();
    }

    /// Starts no further round. The run still waits for the sessions of the current one.
    void stop() {
        isStopped = true;
    }

    void run() {
        try {
            if (options.dryRun()) {
                count(Long.MAX_VALUE);
                report(State.PLANNED, describePlan());
            } else {
                rebalance();
            }
        } catch (Unavailable e) {
            report(State.STOPPED, String.valueOf(e.getMessage()));
        } catch (InterruptedException _) {
            report(State.STOPPED, "this member is shutting down");
        }
    }

    private String describePlan() {
        List<Integer> loads = List.copyOf(before.values());
        if (RebalancePlan.isBalanced(loads)) {
            return "the sessions are spread evenly";
        }
        double mean = RebalancePlan.statistics(loads).getAverage();
        long surplus = Math.round(loads.stream().mapToDouble(n -> Math.max(0, n - mean)).sum());
        return "about %s would have to move to reach the mean of %s"
                .formatted(Units.count(surplus, "session"), Units.number(mean));
    }

    private void rebalance() throws Unavailable, InterruptedException {
        long passZxid = members.committedZxid();
        while (lost.isEmpty()) {
            count(passZxid);
            switch (plan.next(counts)) {
                case RebalancePlan.Finish(boolean balanced, String message) -> {
                    report(balanced ? State.BALANCED : State.UNEVEN, message);
                    return;
                }
                case RebalancePlan.NextPass _ -> passZxid = members.committedZxid();
                case RebalancePlan.Disconnect(var limits) -> round(limits, passZxid);
            }
        }
        report(
                State.LOST,
                "session %s did not come back after member %d had closed its connection"
                        .formatted(lost.getFirst().session(), lost.getFirst().member()));
    }

    private void count(long passZxid) throws Unavailable, InterruptedException {
        counts = members.count(passZxid);
        if (before.isEmpty()) {
            counts.forEach((myid, each) -> before.put(myid, each.sessions()));
        } else if (!before.keySet().equals(counts.keySet())) {
            throw new Unavailable("the membership has changed");
        }
    }

    private void round(SortedMap<Integer, Quota> limits, long passZxid)
            throws Unavailable, InterruptedException {
        if (isStopped) {
            throw new Unavailable("stopped on request");
        }
        if (!options.detached() && members.nowMillis() - renewedMillis > LEASE_MILLIS) {
            throw new Unavailable("the caller no longer asks for the progress");
        }
        RebalanceMembers.Disconnected result = members.disconnect(limits, passZxid);
        long startMillis = members.nowMillis();
        result.byMember().values().forEach(each -> disconnected += each.size());
        report(State.RUNNING, "moving idle clients");
        var moves = new ArrayList<Move>();
        var unable = new HashSet<Integer>();
        limits.forEach((myid, quota) -> {
            if (quota.unproven()
                    > 0) { // The others may have had idle sessions, but no resumed one.
                unable.add(myid);
            }
        });
        for (var each : result.byMember().entrySet()) {
            for (Released session : each.getValue()) {
                unable.remove(each.getKey());
                if (await(session, each.getKey(), startMillis) instanceof Fate.Resumed(int to)) {
                    moves.add(new Move(each.getKey(), to));
                }
            }
        }
        if (result.failure() != null && lost.isEmpty()) {
            throw new Unavailable(result.failure());
        }
        plan.completed(moves, unable);
        members.sleep(PAUSE_MILLIS);
    }

    private Fate await(Released session, int member, long startMillis)
            throws Unavailable, InterruptedException {
        long limitMillis = 2L * session.timeoutMillis() + EXPIRY_SLACK_MILLIS;
        Fate fate = members.fate(session);
        while (fate instanceof Fate.Pending && members.nowMillis() - startMillis < limitMillis) {
            members.sleep(POLL_MILLIS);
            fate = members.fate(session);
        }
        if (fate instanceof Fate.Pending && !members.isInSync() && lost.isEmpty()) {
            throw new Unavailable("this member has lost its leader");
        }
        if (fate instanceof Fate.Pending || fate instanceof Fate.Expired) {
            ClientId client = session.client();
            lost.add(
                    new LostSession(
                            Units.hex(client.session()),
                            client.address(),
                            client.identity(),
                            member));
        }
        return fate;
    }

    private void report(State state, String message) {
        var loads = new ArrayList<MemberLoad>();
        counts.forEach((myid, each) ->
                loads.add(
                        new MemberLoad(
                                myid,
                                before.getOrDefault(myid, 0),
                                each.sessions(),
                                each.local(),
                                each.idle())));
        reports.accept(
                new RebalanceReport(
                        options.id(),
                        state.text(),
                        message,
                        disconnected,
                        loads,
                        List.copyOf(lost)));
    }
}
