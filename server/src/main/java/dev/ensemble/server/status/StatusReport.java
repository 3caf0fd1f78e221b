package dev.ensemble.server.status;

import dev.ensemble.server.capacity.HeapCheck;
import dev.ensemble.server.client.stats.ClientStats;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.http.JsonObject;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.member.TreeUsage;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.process.Release;
import dev.ensemble.server.tls.Tls;
import dev.ensemble.server.zab.Peer;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/// Builds the answer of `GET /v1/status` (`docs/http-api.md`).
public final class StatusReport {
    private StatusReport() {}

    /// {@return the answer of a member that has not loaded its data yet}
    public static JsonObject starting(Config config) {
        return new JsonObject()
                .put("myid", config.myid())
                .put("version", Release.current().version())
                .put("configHash", config.hash())
                .put("ensembleId", null)
                .put("role", "looking")
                .put("leader", null)
                .put("serving", false)
                .put("warnings", config.warnings());
    }

    private static JsonObject file(ReloadStatus standing) {
        return new JsonObject()
                .put("waiting", standing.waitingForRestart())
                .put("refused", standing.refusalReason());
    }

    public static JsonObject of(StatusSource statusSource, MemberStatus status) {
        Config config = statusSource.config();
        boolean member = status.identity().state() == MemberIdentity.State.MEMBER;
        return new JsonObject()
                .put("myid", config.myid())
                .put("version", Release.current().version())
                .put("configHash", config.hash())
                .put("file", file(statusSource.reloadStatus()))
                .put("ensembleId", member ? status.identity().ensembleId() : null)
                .put("role", lower(status.role()))
                .put("leader", status.leader() == 0 ? null : status.leader())
                .put(
                        "lookedBecause",
                        status.roleEndReason().isEmpty() ? null : status.roleEndReason())
                .put("epoch", status.currentEpoch())
                .put("acceptedEpoch", status.acceptedEpoch())
                .put("serving", status.serving())
                .put("draining", statusSource.isDraining())
                .put("outOfSyncMillis", statusSource.outOfSyncMillis(status))
                .put("logDamaged", status.health().isLogDamaged())
                .put("electionBlockedBy", status.health().electionObstacle())
                .put("unsyncedMillis", status.health().unsyncedNanos() / 1_000_000)
                .put("roundTripMillis", status.health().roundTripNanos() / 1_000_000)
                .put("roundTrips", roundTrips(statusSource))
                .put("zxid", zxids(statusSource, status))
                .put("tree", tree(status.treeUsage()))
                .put("identity", identity(status.identity()))
                .put("configuration", configuration(status))
                .put("quorum", quorum(status))
                .put("voters", voters(status))
                .put("learners", learners(status))
                .put("safeToStop", safeToStop(status.reasonsNotToStop()))
                .put(
                        "tls",
                        new JsonObject()
                                .put("members", tls(statusSource.parts().memberTls()))
                                .put("clients", tls(statusSource.parts().clientTls())))
                .put("superUser", superUser(statusSource.parts().superUser().get()))
                .put("scrub", ScrubReport.json(statusSource.parts().scrubber().status()))
                .put("warnings", statusSource.warnings(status))
                .put("metrics", metrics(statusSource, status));
    }

    private static List<JsonObject> roundTrips(StatusSource statusSource) {
        return statusSource.measuredLinks().entrySet().stream()
                .map(link ->
                        new JsonObject()
                                .put("myid", link.getKey())
                                .put(
                                        "millis",
                                        Metrics.fractionalMillis(link.getValue().roundTripNanos()))
                                .put(
                                        "minMillis",
                                        Metrics.fractionalMillis(
                                                link.getValue().shortestRoundTripNanos())))
                .toList();
    }

    private static JsonObject zxids(StatusSource statusSource, MemberStatus status) {
        return new JsonObject()
                .put("committed", Zxid.text(status.committedZxid()))
                .put("logged", Zxid.text(status.loggedZxid()))
                .put("synced", Zxid.text(status.durableZxid()))
                .put("state", Zxid.text(statusSource.parts().stateFlusher().storedZxid()));
    }

    private static JsonObject tree(TreeUsage usage) {
        return new JsonObject()
                .put("bytes", usage.bytes())
                .put("capacityBytes", usage.capacityBytes())
                .put("limitBytes", usage.limitBytes())
                .put("limitedBy", usage.limitedBy())
                .put("usedPercent", usage.percent())
                .put("full", usage.isFull())
                .put("heapNeededBytes", HeapCheck.ofThisProcess().memberBytes(usage.bytes()))
                .put("quotaBytes", usage.quotaBytes())
                .put("overcommitted", usage.isOvercommitted());
    }

    private static JsonObject identity(MemberIdentity identity) {
        return new JsonObject()
                .put("state", lower(identity.state()))
                .put("incarnation", hex(identity.incarnation()))
                .put("starts", identity.starts());
    }

    private static @Nullable JsonObject configuration(MemberStatus status) {
        QuorumConfig ensemble = status.configuration();
        if (ensemble.version() == 0) {
            return null;
        }
        return configuration(ensemble, status.configurationPending());
    }

    /// {@return a committed configuration}
    ///
    /// @param pending whether a newer one has been proposed and is not committed yet
    public static JsonObject configuration(QuorumConfig ensemble, boolean pending) {
        return new JsonObject()
                .put("version", Zxid.text(ensemble.version()))
                .put("pending", pending)
                .put("featureLevel", ensemble.featureLevel())
                .put("level", ensemble.featureLevel())
                .put(
                        "members",
                        ensemble.members().values().stream().map(StatusReport::member).toList());
    }

    private static Map<String, @Nullable Object> member(QuorumConfig.Server member) {
        return new JsonObject()
                .put("myid", member.myid())
                .put("role", member.role().text())
                .put("address", new Endpoint(member.host(), member.port()).toString())
                .put("clientAddress", member.client())
                .put("incarnation", hex(member.incarnation()))
                .fields();
    }

    private static @Nullable JsonObject tls(@Nullable Tls tls) {
        return tls == null
                ? null
                : new JsonObject()
                        .put("fingerprint", Tls.fingerprint(tls.certificate()))
                        .put("notAfter", tls.certificate().getNotAfter().toInstant().toString())
                        .put(
                                "trusted",
                                tls.trusted().stream().map(Tls::fingerprint).sorted().toList())
                        .put("refused", tls.reloadError());
    }

    private static @Nullable JsonObject superUser(@Nullable SuperUserStatus status) {
        return status == null
                ? null
                : new JsonObject().put("known", status.known()).put("problem", status.problem());
    }

    private static @Nullable JsonObject quorum(MemberStatus status) {
        if (!status.isLeader()) {
            return null;
        }
        int needed = status.configuration().minQuorumSize();
        Set<Integer> synced =
                status.voters().stream()
                        .filter(Peer.VoterInfo::inSync)
                        .map(Peer.VoterInfo::myid)
                        .collect(Collectors.toSet());
        return new JsonObject()
                .put("configured", status.voters().size())
                .put("needed", needed)
                .put("synced", synced.size())
                .put("canLose", status.configuration().tolerableFailures(synced::contains));
    }

    private static @Nullable List<Map<String, @Nullable Object>> voters(MemberStatus status) {
        if (!status.isLeader()) {
            return null;
        }
        return status.voters().stream().map(StatusReport::voter).toList();
    }

    private static Map<String, @Nullable Object> voter(Peer.VoterInfo voter) {
        return new JsonObject()
                .put("myid", voter.myid())
                .put("connected", voter.connected())
                .put("synced", voter.inSync())
                .put("lag", voter.lag())
                .put("lagMillis", voter.lagNanos() / 1_000_000)
                .put("incarnation", hex(voter.incarnation()))
                .put("safeToStop", voter.reasonsNotToStop().isEmpty())
                .put("reasons", voter.reasonsNotToStop())
                .fields();
    }

    private static @Nullable List<Map<String, @Nullable Object>> learners(MemberStatus status) {
        if (!status.isLeader()) {
            return null;
        }
        return status.learners().stream()
                .map(learner ->
                        new JsonObject()
                                .put("myid", learner.myid())
                                .put("lag", learner.lag())
                                .put("caughtUp", learner.caughtUp())
                                .put("level", learner.caughtUp())
                                .put("incarnation", hex(learner.incarnation()))
                                .fields())
                .toList();
    }

    private static @Nullable JsonObject safeToStop(@Nullable List<String> reasons) {
        return reasons == null
                ? null
                : new JsonObject().put("value", reasons.isEmpty()).put("reasons", reasons);
    }

    private static JsonObject metrics(StatusSource statusSource, MemberStatus status) {
        ClientStats clients = statusSource.parts().clients().stats();
        return new JsonObject()
                .put("znodes", status.tree().znodeCount())
                .put("connections", clients.connections())
                .put("sessions", status.tree().sessionCount())
                .put("watches", clients.watches())
                .put("ephemerals", status.tree().ephemeralCount())
                .put("writesPerSecond", Math.round(statusSource.writesPerSecond() * 10) / 10.0)
                .put("p99Millis", clients.p99LatencyMillis());
    }

    private static String lower(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }

    private static String hex(long value) {
        return "0x" + Long.toHexString(value);
    }
}
