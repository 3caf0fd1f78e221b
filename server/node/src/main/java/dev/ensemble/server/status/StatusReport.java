package dev.ensemble.server.status;

import dev.ensemble.server.admin.api.StatusJson;
import dev.ensemble.server.client.stats.ClientStats;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.member.TreeUsage;
import dev.ensemble.server.memory.HeapCheck;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.process.Release;
import dev.ensemble.server.tls.Tls;
import dev.ensemble.server.zab.Peer;
import dev.ensemble.server.zab.liveness.Liveness;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/// Builds the reply of `GET /v1/status` (`docs/http-api.md`).
public final class StatusReport {
    private StatusReport() {}

    /// Returns a [StatusJson], or its short form while the member loads its data.
    public static Record of(StatusSource statusSource) {
        Config config = statusSource.config();
        String version = Release.current().version();
        MemberStatus status = statusSource.latest();
        if (status == null) {
            return new StatusJson.Starting(
                    config.myid(),
                    version,
                    config.hash(),
                    null,
                    "looking",
                    null,
                    false,
                    config.warnings());
        }
        StorageStatus storage = statusSource.storage();
        SecurityStatus security = statusSource.security();
        ReloadStatus file = statusSource.reloadStatus();
        MemberIdentity identity = status.progress().identity();
        QuorumConfig committed = status.configuration();
        List<String> reasons = status.leadership().reasonsNotToStop();

        return new StatusJson(
                config.myid(),
                version,
                config.hash(),
                new StatusJson.ConfigFile(file.waitingForRestart(), file.rejectionReason()),
                ensembleId(status),
                lower(status.role()),
                status.leader() == 0 ? null : status.leader(),
                status.leadership().endReason().isEmpty() ? null : status.leadership().endReason(),
                status.progress().currentEpoch(),
                status.progress().acceptedEpoch(),
                status.serving(),
                statusSource.isDraining(),
                statusSource.outOfSyncMillis(status),
                status.health().isLogDamaged(),
                status.health().electionObstacle(),
                status.health().unsyncedNanos() / 1_000_000,
                status.health().roundTripNanos() / 1_000_000,
                statusSource.measuredLinks().entrySet().stream()
                        .map(link -> roundTrip(link.getKey(), link.getValue()))
                        .toList(),
                zxids(status, storage.checkpointer().storedZxid()),
                tree(status.usage().treeUsage()),
                new StatusJson.Identity(
                        lower(identity.state()), hex(identity.incarnation()), identity.starts()),
                committed.version() == 0
                        ? null
                        : configuration(committed, status.progress().configurationPending()),
                status.isLeader() ? quorum(status) : null,
                status.isLeader()
                        ? status.leadership().voters().stream().map(StatusReport::voter).toList()
                        : null,
                status.isLeader()
                        ? status.leadership().learners().stream()
                                .map(StatusReport::learner)
                                .toList()
                        : null,
                reasons == null ? null : new StatusJson.SafeToStop(reasons.isEmpty(), reasons),
                new StatusJson.Certificates(tls(security.memberTls()), tls(security.clientTls())),
                security.superUser().get(),
                ScrubReport.json(storage.scrubber().status()),
                statusSource.rebalance(),
                statusSource.warnings(status),
                figures(status, statusSource.clients().stats(), statusSource.writesPerSecond()));
    }

    /// Returns null until the member has started and the ensemble has formed.
    public static @Nullable String ensembleId(@Nullable MemberStatus status) {
        return status != null && status.progress().identity().state() == MemberIdentity.State.MEMBER
                ? status.progress().identity().ensembleId()
                : null;
    }

    private static StatusJson.RoundTrip roundTrip(int myid, Liveness.OfMember link) {
        return new StatusJson.RoundTrip(
                myid,
                Metrics.fractionalMillis(link.roundTripNanos()),
                Metrics.fractionalMillis(link.shortestRoundTripNanos()));
    }

    private static StatusJson.Zxids zxids(MemberStatus status, long checkpointZxid) {
        return new StatusJson.Zxids(
                Zxid.text(status.progress().committedZxid()),
                Zxid.text(status.progress().loggedZxid()),
                Zxid.text(status.progress().durableZxid()),
                Zxid.text(checkpointZxid));
    }

    private static StatusJson.TreeSize tree(TreeUsage usage) {
        return new StatusJson.TreeSize(
                usage.bytes(),
                usage.capacityBytes(),
                usage.limitBytes(),
                usage.limitedBy(),
                usage.percent(),
                usage.isFull(),
                HeapCheck.ofThisProcess().memberBytes(usage.bytes()),
                usage.quotaBytes(),
                usage.isOvercommitted());
    }

    /// Describes a committed configuration.
    ///
    /// @param pending whether a newer one has been proposed and is not committed yet
    public static StatusJson.Configuration configuration(QuorumConfig ensemble, boolean pending) {
        return new StatusJson.Configuration(
                Zxid.text(ensemble.version()),
                pending,
                ensemble.featureLevel(),
                ensemble.featureLevel(),
                ensemble.members().values().stream().map(StatusReport::member).toList());
    }

    private static StatusJson.Member member(QuorumConfig.Server member) {
        String address = new Endpoint(member.host(), member.port()).toString();
        return new StatusJson.Member(
                member.myid(),
                member.role().text(),
                address,
                member.client(),
                hex(member.incarnation()));
    }

    private static StatusJson.@Nullable Certificate tls(@Nullable Tls tls) {
        return tls == null
                ? null
                : new StatusJson.Certificate(
                        Tls.fingerprint(tls.certificate()),
                        tls.certificate().getNotAfter().toInstant().toString(),
                        tls.trusted().stream().map(Tls::fingerprint).sorted().toList(),
                        tls.reloadError());
    }

    private static StatusJson.Quorum quorum(MemberStatus status) {
        Set<Integer> synced =
                status.leadership().voters().stream()
                        .filter(Peer.VoterInfo::inSync)
                        .map(Peer.VoterInfo::myid)
                        .collect(Collectors.toSet());
        int tolerable = status.configuration().tolerableFailures(synced::contains);
        // If no other voter could lead all the rest, the quorum may be lost with the leader.
        List<String> reasons = status.leadership().reasonsNotToStop();
        boolean needsLeader = reasons != null && reasons.stream().anyMatch(StatusJson::isPartition);
        return new StatusJson.Quorum(
                status.leadership().voters().size(),
                status.configuration().minQuorumSize(),
                synced.size(),
                needsLeader ? Math.min(0, tolerable) : tolerable);
    }

    private static StatusJson.Voter voter(Peer.VoterInfo voter) {
        return new StatusJson.Voter(
                voter.myid(),
                voter.connected(),
                voter.inSync(),
                voter.lag(),
                voter.lagNanos() / 1_000_000,
                hex(voter.incarnation()),
                voter.reasonsNotToStop().isEmpty(),
                voter.reasonsNotToStop());
    }

    private static StatusJson.Learner learner(Peer.LearnerInfo learner) {
        return new StatusJson.Learner(
                learner.myid(),
                learner.lag(),
                learner.caughtUp(),
                learner.caughtUp(),
                hex(learner.incarnation()));
    }

    private static StatusJson.Figures figures(
            MemberStatus status, ClientStats clients, double writesPerSecond) {
        return new StatusJson.Figures(
                status.usage().tree().znodeCount(),
                clients.connections(),
                status.usage().tree().sessionCount(),
                clients.watches(),
                status.usage().tree().ephemeralCount(),
                Math.round(writesPerSecond * 10) / 10.0,
                clients.p99LatencyMillis());
    }

    private static String lower(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }

    private static String hex(long value) {
        return "0x" + Long.toHexString(value);
    }
}
