package dev.ensemble.server.node;

import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.member.Member;
import dev.ensemble.server.member.MemberOptions;
import dev.ensemble.server.memory.MemoryBudget;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.store.RecoveredData;
import dev.ensemble.server.tree.request.TxnPreparer;
import dev.ensemble.server.zab.FrameLimits;
import dev.ensemble.server.zab.Hello;
import dev.ensemble.server.zab.PeerConfig;
import dev.ensemble.server.zab.RecentLog;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Builds a member's protocol code from the configuration and the data on disk. Nothing here runs
/// or opens anything.
///
/// @param afterQuorumLoss whether this start carried out a quorum-loss recovery
public record MemberFactory(
        Config config, MemoryBudget memory, boolean afterQuorumLoss, RecoveredData recovered) {
    /// Interval at which a member records on disk how far it has acknowledged. Each record costs
    /// three syncs. On an old copy of the disk, the loss of acks since the last record is
    /// undetectable.
    private static final long COUNT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final long ELECTION_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /// Minimum time without a leader before a member serves read-only clients.
    private static final int READ_ONLY_AFTER_MILLIS = 2000;

    /// Rejects data that belongs to another ensemble.
    void checkEnsemble() throws StartFailure {
        String declared = config.membership().declared().id();
        String found = recovered.identity().ensembleId();
        if (!declared.isEmpty() && !found.isEmpty() && !declared.equals(found)) {
            String text =
                    String.format(
                            "the data belongs to ensemble %s, but the configuration has"
                                + " ensembleId=%s: set the right ensembleId, or another dataDir. If"
                                + " the data is a copy for a new ensemble, first run: ensemble"
                                + " clone",
                            found, declared);
            throw new StartFailure(
                    ExitCode.DATA_DIR_INACCESSIBLE, text, new IllegalStateException(text));
        }
    }

    public Member member(AuthSchemes schemes, TxnCodec codec, long nowNanos) {
        List<RecentLog.Entry> log = new ArrayList<>(recovered.log().size());
        recovered
                .log()
                .forEach(entry -> log.add(new RecentLog.Entry(entry.zxid(), entry.payload())));
        var disk =
                new dev.ensemble.server.zab.RecoveredPeer(
                        recovered.identity(),
                        recovered.acceptedEpoch(),
                        recovered.currentEpoch(),
                        recovered.checkpoint().zxid(),
                        recovered.checkpoint().ensemble(),
                        log,
                        recovered.committedZxid(),
                        recovered.damage());
        var preparation =
                new TxnPreparer(
                        schemes,
                        new TxnPreparer.Options(
                                config.membership().reconfigEnabled(),
                                config.features().znodes().extendedTypes(),
                                config.features().znodes().enforceQuota(),
                                config.membership().minVoters(),
                                config.membership().multiAddress(),
                                config.features().znodes().tenantsOnly()));
        var member =
                new Member(
                        peerConfig(),
                        disk,
                        recovered.tree(),
                        new RecentLog(
                                recovered.checkpoint().zxid(),
                                limits().recentLogEntries(),
                                limits().recentLogBytes()),
                        preparation,
                        codec,
                        options()
                                .withMemory(
                                        limits().member()
                                                .withOvercommit(
                                                        config.features()
                                                                .znodes()
                                                                .quotaOvercommit())),
                        TimeUnit.MILLISECONDS.toNanos(config.timing().tickMillis()),
                        nowNanos);
        member.trackClientBytes(memory.pool().connections()::usedBytes);
        return member;
    }

    private MemberOptions options() {
        Config.Sessions sessions = config.features().sessions();
        return new MemberOptions(
                config.features().znodes().reaping(),
                sessions.local(),
                sessions.upgradesLocal(),
                sessions.readOnlyMode(),
                TimeUnit.MILLISECONDS.toNanos(
                        Math.max(READ_ONLY_AFTER_MILLIS, config.timing().tickMillis())));
    }

    private PeerConfig peerConfig() {
        Config.Membership membership = config.membership();
        PeerConfig.Bootstrap bootstrap =
                switch (membership.bootstrap()) {
                    case UNANIMOUS -> PeerConfig.Bootstrap.UNANIMOUS;
                    case BOOTSTRAPPED -> PeerConfig.Bootstrap.BOOTSTRAPPED;
                    case MAJORITY -> PeerConfig.Bootstrap.MAJORITY;
                };
        return new PeerConfig(
                config.myid(),
                membership.declared(),
                recovered.mustRejoin() || afterQuorumLoss
                        ? PeerConfig.Bootstrap.BOOTSTRAPPED
                        : bootstrap,
                membership.bootstrapRecord(),
                new PeerConfig.Timing(
                        TimeUnit.MILLISECONDS.toNanos(config.timing().pingMillis()),
                        TimeUnit.MILLISECONDS.toNanos(config.timing().heartbeatTimeoutMillis()),
                        TimeUnit.MILLISECONDS.toNanos(
                                (long) config.timing().initLimitTicks()
                                        * config.timing().tickMillis()),
                        ELECTION_WAIT_NANOS,
                        COUNT_NANOS),
                Hello.PROTOCOL,
                FrameLimits.of(config.clients().port().maxFrameBytes())
                        .withSendWindows(limits().windowBytes(), limits().allWindowsBytes()),
                membership.declaration());
    }

    /// Returns how the member introduces itself to others.
    ///
    /// @param recovery id of the last quorum-loss recovery of this data; empty for none
    Hello hello(String recovery) {
        String found = recovered.identity().ensembleId();
        return new Hello(
                        Hello.PROTOCOL,
                        Hello.ensembleIdAfterRecovery(
                                found.isEmpty() ? config.membership().declared().id() : found,
                                recovery),
                        config.myid(),
                        recovered.identity().incarnation(),
                        recovered.identity().starts(),
                        recovered.identity().state(),
                        config.membership().bootstrapRecord())
                .withCapacity(limits().capacity())
                .withDeclaration(config.membership().declaration());
    }

    private ReplicationLimits limits() {
        return new ReplicationLimits(memory);
    }
}
