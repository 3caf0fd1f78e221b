package dev.ensemble.server.diagnosis;

import dev.ensemble.server.admin.api.StatusJson;
import dev.ensemble.server.admin.query.MemberQueries;
import dev.ensemble.server.admin.query.Query;
import dev.ensemble.server.admin.query.Replies;
import dev.ensemble.server.client.stats.ClientStats;
import dev.ensemble.server.diagnosis.api.Finding;
import dev.ensemble.server.diagnosis.api.MemberEvent;
import dev.ensemble.server.diagnosis.api.Overview;
import dev.ensemble.server.diagnosis.api.Units;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.process.Release;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.ZnodeView;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// `GET /v1/overview`: the state of all members, recent events, and likely causes of trouble. Runs
/// on the query thread.
final class OverviewRoute {
    private static final long EVENTS_MILLIS = TimeUnit.MINUTES.toMillis(15);
    private static final long STALL_FINDINGS_MILLIS = TimeUnit.MINUTES.toMillis(5);
    private static final int LOAD_SECONDS = 15;
    private static final int MAX_EVENTS = 100;
    private static final int MAX_EXPIRIES = 20;

    /// @param loadSeconds the time window for the load
    public record StateRequest(int loadSeconds) {}

    /// @param lags of the other members; empty unless this one leads
    public record StateReply(
            Overview.Member member, List<Lag> lags, MemberLoad load, List<MemberEvent> events) {}

    public record Lag(int member, long transactions, boolean inSync) {}

    private final StatusSource statusSource;
    private final LoadRecorder recorder;
    private final MemberSeries series;
    private final MemberEvents events;
    private final SessionEnds sessionEnds;
    private final SubtreeGrowth growth;
    private final MemberQueries.Question<StateRequest, StateReply> question;

    OverviewRoute(
            StatusSource statusSource,
            MemberQueries members,
            LoadRecorder recorder,
            MemberSeries series,
            MemberEvents events,
            SessionEnds sessionEnds,
            SubtreeGrowth growth) {
        this.statusSource = statusSource;
        this.recorder = recorder;
        this.series = series;
        this.events = events;
        this.sessionEnds = sessionEnds;
        this.growth = growth;
        this.question =
                members.register("state", StateRequest.class, StateReply.class, this::localState);
    }

    private CompletionStage<StateReply> localState(StateRequest request) {
        return recorder.last(request.loadSeconds())
                .thenApply(load -> {
                    MemberStatus status = Objects.requireNonNull(statusSource.latest());
                    ClientStats stats = statusSource.clients().stats();
                    MemberSeries.Point latest = series.latest();
                    var member =
                            new Overview.Member(
                                    statusSource.config().myid(),
                                    status.role().name().toLowerCase(Locale.ROOT),
                                    status.serving(),
                                    status.isInSync(),
                                    Units.hex(status.progress().committedZxid()),
                                    null,
                                    Release.current().version(),
                                    statusSource.uptimeMillis(),
                                    stats.connections(),
                                    stats.watches(),
                                    latest.readsPerSecond(),
                                    latest.writesPerSecond(),
                                    latest.p99Millis(),
                                    statusSource.warnings(status),
                                    series.columns());
                    List<Lag> lags =
                            Stream.concat(
                                            status.leadership().voters().stream()
                                                    .map(voter ->
                                                            new Lag(
                                                                    voter.myid(),
                                                                    voter.lag(),
                                                                    voter.inSync())),
                                            status.leadership().learners().stream()
                                                    .map(learner ->
                                                            new Lag(
                                                                    learner.myid(),
                                                                    learner.lag(),
                                                                    learner.caughtUp())))
                                    .toList();
                    return new StateReply(
                            member,
                            lags,
                            load,
                            events.since(System.currentTimeMillis() - EVENTS_MILLIS));
                });
    }

    CompletionStage<Overview> answer(Query query) {
        return question.askAll(new StateRequest(LOAD_SECONDS))
                .thenApply(replies -> overview(replies, PathAccess.of(statusSource, query)));
    }

    private Overview overview(Replies<StateReply> replies, PathAccess access) {
        MemberStatus status = Objects.requireNonNull(statusSource.latest());
        StateReply leader = replies.byMember().get(status.leader());
        var lags = new HashMap<Integer, Long>();
        var inSync = new HashSet<Integer>();
        if (leader == null) {
            replies.byMember()
                    .forEach((myid, reply) -> addIf(reply.member().inSync(), inSync, myid));
        } else {
            leader.lags().forEach(lag -> lags.put(lag.member(), lag.transactions()));
            leader.lags().forEach(lag -> addIf(lag.inSync(), inSync, lag.member()));
        }
        QuorumConfig configuration = status.configuration();
        inSync.retainAll(configuration.voters());
        Tree tree = access.tree();
        long nowMillis = System.currentTimeMillis();
        List<SessionEnd> expired =
                sessionEnds.expired().reversed().stream()
                        .filter(end -> nowMillis - end.timeMillis() <= EVENTS_MILLIS)
                        .toList();
        boolean seesClients = access.caller().seesClients();
        return new Overview(
                statusSource.config().myid(),
                nowMillis,
                configuration.id(),
                status.leader(),
                configuration.voters().size(),
                inSync.size(),
                configuration.version() == 0
                        ? 0
                        : Math.max(0, configuration.tolerableFailures(inSync::contains)),
                tree.znodeCount(),
                ZnodeView.root(tree).subtreeBytes(),
                tree.sessionCount(),
                tree.ephemeralCount(),
                replies.byMember().values().stream()
                        .map(reply -> reply.member().withLag(lags.get(reply.member().myid())))
                        .toList(),
                seesClients ? findings(replies, expired, access, nowMillis) : List.of(),
                seesClients ? newestEvents(replies, expired) : List.of(),
                replies.missing());
    }

    private static void addIf(boolean condition, Set<Integer> members, int myid) {
        if (condition) {
            members.add(myid);
        }
    }

    private static List<MemberEvent> newestEvents(
            Replies<StateReply> replies, List<SessionEnd> expired) {
        Stream<MemberEvent> expiries =
                expired.stream()
                        .limit(MAX_EXPIRIES)
                        .map(end -> {
                            String session = Units.hex(end.session());
                            return new MemberEvent(
                                    end.member(),
                                    MemberEvent.EXPIRY,
                                    end.timeMillis(),
                                    end.timeMillis(),
                                    1,
                                    0,
                                    "session " + session + " expired",
                                    session);
                        });
        return Stream.concat(replies.all(StateReply::events).stream(), expiries)
                .sorted(Comparator.comparingLong(event -> -event.endMillis()))
                .limit(MAX_EVENTS)
                .toList();
    }

    private static List<Finding> partitionFindings(Replies<StateReply> replies) {
        List<String> cuts =
                replies.all(reply -> reply.member().warnings()).stream()
                        .filter(StatusJson::isPartition)
                        .distinct()
                        .sorted()
                        .toList();
        String text = "The network is partitioned: " + String.join(", ", cuts) + ".";
        return cuts.isEmpty()
                ? List.of()
                : List.of(new Finding("partition", text, null, null, null));
    }

    /// @param expired the newest first
    private List<Finding> findings(
            Replies<StateReply> replies,
            List<SessionEnd> expired,
            PathAccess access,
            long nowMillis) {
        var findings = new ArrayList<>(partitionFindings(replies));
        findings.addAll(
                StallFindings.of(
                        replies.all(StateReply::events).stream()
                                .filter(event ->
                                        event.endMillis() >= nowMillis - STALL_FINDINGS_MILLIS)
                                .toList()));
        findings.addAll(
                new EnsembleLoad(replies.map(StateReply::load), Map.of(), access::shown)
                        .findings());
        findings.addAll(
                SubtreeGrowth.findings(growth.largestChanges(access, Paths.ROOT), nowMillis));
        if (!expired.isEmpty()) {
            String session = Units.hex(expired.getFirst().session());
            String text =
                    "Session %s expired %s ago%s."
                            .formatted(
                                    session,
                                    Units.duration(nowMillis - expired.getFirst().timeMillis()),
                                    expired.size() == 1
                                            ? ""
                                            : ", and "
                                                    + Units.count(expired.size() - 1, "other")
                                                    + " in the last 15 minutes");
            findings.add(new Finding("expiry", text, null, session, null));
        }
        return findings;
    }
}
