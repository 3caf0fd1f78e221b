package dev.ensemble.server.zab;

import dev.ensemble.server.model.LogDamage;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.zab.liveness.Liveness;
import dev.ensemble.server.zab.liveness.Progress;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// State of a peer that does not depend on its role: log, disk operations, promises, configurations
/// in force, links.
///
/// Owned by the peer thread; only the current [Role] and [Peer] change it.
final class PeerState {
    /// The latest vote of a member.
    ///
    /// @param incarnation of the disk that the vote came from
    record ReceivedVote(long incarnation, Message.Notification notification) {}

    /// @param promise the ACKEPOCH that followed `info`; null if none has
    record EarlyFollower(Message.FollowerInfo info, Learner.@Nullable Promise promise) {}

    /// Placeholder for a voter whose incarnation is unknown; it matches no disk.
    static final long UNKNOWN_INCARNATION = -1;

    private static final int OVERLAPPING_PROTOCOL = 4;

    private record PendingAppend(long diskOpId, long zxid, long costBytes) {}

    private record PendingCurrentEpoch(long diskOpId, long epoch) {}

    final PeerConfig config;
    final RecentLog history;
    final Progress progress;
    final Reachability reachability;

    /// Hellos of all linked members, by myid.
    final Map<Integer, Hello> links = new TreeMap<>();

    /// Largest frame that each member accepts, as reported on its last link; 0 if not reported.
    /// Kept when a link closes, since that member will need the log later.
    private final Map<Integer, Integer> maxFrameBytes = new TreeMap<>();

    /// Latest vote of each LOOKING member since its link came up.
    final Map<Integer, ReceivedVote> latestVotes = new HashMap<>();

    /// Members that chose this member before it knew that it is elected.
    final Map<Integer, EarlyFollower> earlyFollowers = new HashMap<>();

    /// Configurations by the zxid of their transaction: the newest committed one and all later ones
    /// in the log.
    private final NavigableMap<Long, QuorumConfig> configurations = new TreeMap<>();

    /// Cached result of [#configurationsInForce()], which most events need; null after a change.
    private @Nullable List<QuorumConfig> inForce;

    private final ArrayDeque<PendingAppend> pendingAppends = new ArrayDeque<>();
    private final ArrayDeque<PendingCurrentEpoch> pendingCurrentEpochs = new ArrayDeque<>();

    MemberIdentity identity;
    long acceptedEpoch;

    /// The current epoch on disk. [#storeEpochs] changes it once the write is durable, even if the
    /// role has changed by then.
    long currentEpoch;

    /// What this member may have acknowledged and cannot read; null if its log is intact.
    @Nullable LogDamage damage;

    /// The latest epoch in which this process was the established leader; 0 for none.
    long ledEpoch;

    /// The member to which this process promised [#acceptedEpoch]; 0 after a restart.
    int promisedTo;

    /// True while the disk is below its reserve of free space.
    boolean diskFull;

    /// Number of the latest election round; it only grows while the process lives.
    long electionRound;

    /// How long the most distant voter may be silent, as of the last tick (see [FailureDetector]).
    long silenceLimitNanos;

    /// Round trip to the most distant voter.
    long roundTripNanos;

    /// Round trips by myid. Kept when a link closes, so that timeouts also cover the next
    /// connection.
    private final Map<Integer, Long> roundTrips = new TreeMap<>();

    private Liveness lastLiveness = Liveness.NONE;

    /// Whether some linked voter is so far away that early commits save time.
    private boolean hasDistantVoter;

    /// See [Peer#earlyCommits()].
    long earlyCommits;

    /// Why this member has left its role for being too slow; null once it is in sync again.
    @Nullable String fellBehindReason;

    /// See [Peer#confirmedNanos()].
    long confirmedNanos;

    /// How often this process has begun to follow a leader. FOLLOWERINFO carries the number, and
    /// LEADERINFO echoes it.
    long followAttempts;

    /// Configuration in the latest downloaded snapshot.
    QuorumConfig fetchedConfiguration;

    long nowNanos;
    Consumer<Effect> out = _ -> {};

    private long lastDiskOpId;
    private long persistedDiskOpId;
    private long durableZxid;

    /// Size of all entries that are not on disk yet.
    private long appendedBytes;

    private long installDiskOpId;
    private long installZxid;
    private boolean snapshotInstalled;

    /// Id of the latest snapshot download.
    private long fetchCount;

    /// Id of the download that the role waits for; 0 if it waits for none.
    private long awaitedFetchId;

    PeerState(PeerConfig config, RecoveredPeer disk, RecentLog history, long nowNanos) {
        this.nowNanos = nowNanos;
        this.confirmedNanos = nowNanos;
        this.progress = new Progress(nowNanos, config.timing().timeoutNanos());
        this.config = config;
        this.reachability = new Reachability(this);
        this.silenceLimitNanos = config.timing().timeoutNanos();
        this.history = history;
        this.identity = disk.identity();
        this.acceptedEpoch = disk.acceptedEpoch();
        this.currentEpoch = disk.currentEpoch();
        this.damage = disk.damage();
        this.fetchedConfiguration = disk.ensemble();
        configurations.put(disk.checkpointZxid(), disk.ensemble());
        for (RecentLog.Entry entry : disk.log()) {
            history.append(entry.zxid(), entry.payload());
            noteConfiguration(entry.zxid(), entry.payload());
        }
        // Startup recovery has applied these entries to the tree already.
        history.commit(disk.committedZxid(), _ -> {});
        durableZxid = history.lastZxid();
    }

    int myid() {
        return config.myid();
    }

    /// Adapts the timeouts to what the links have measured, and measures the disk.
    void tick(Liveness liveness) {
        lastLiveness = liveness;
        liveness.members().forEach((myid, member) -> roundTrips.put(myid, member.roundTripNanos()));
        roundTripNanos = 0;
        roundTrips.forEach((myid, nanos) -> {
            if (configuration().isVoter(myid)) {
                roundTripNanos = Math.max(roundTripNanos, nanos);
            }
        });
        hasDistantVoter = false;
        liveness.members()
                .forEach((myid, member) ->
                        hasDistantVoter |=
                                configuration().isVoter(myid)
                                        && member.shortestRoundTripNanos()
                                                >= EarlyCommit.MIN_ROUND_TRIP_NANOS);
        silenceLimitNanos =
                Math.max(
                        config.timing().timeoutNanos(), liveness.silenceLimitNanos(roundTripNanos));
        progress.tick(nowNanos, liveness.stallLimitNanos(), silenceLimitNanos);
        progress.disk().update(progress.clockNanos(), lastDiskOpId, persistedDiskOpId);
        reachability.tick(liveness);
    }

    /// Returns whether this member sends its acks to followers, see [EarlyCommit]. Only speed
    /// depends on this.
    boolean sharesAcks() {
        return hasDistantVoter
                && EarlyCommit.isAllowed(configurationsInForce())
                && isVoter(myid(), identity.incarnation());
    }

    /// Returns whether this member and a linked one both overlap discovery and synchronization
    /// (safety rule 10). Members of earlier releases drop a message that arrives before its phase.
    boolean overlapsPhasesWith(int member) {
        Hello hello = links.get(member);
        return hello != null
                && Math.min(hello.protocol(), config.protocol()) >= OVERLAPPING_PROTOCOL;
    }

    /// Returns the shortest recent round trip to a linked member; 0 if none was measured.
    long shortestRoundTripNanos(int member) {
        Liveness.OfMember link = lastLiveness.members().get(member);
        return link == null ? 0 : link.shortestRoundTripNanos();
    }

    /// Returns a monotonic time that does not advance during process pauses.
    long runNanos() {
        return nowNanos - lastLiveness.pausedNanos();
    }

    /// Returns by how much the interval of pings is extended because all members are idle.
    long idleExtensionNanos() {
        return Math.max(0, lastLiveness.idleIntervalNanos() - config.timing().heartbeatNanos());
    }

    /// Returns by how much round trips and scheduling delays extend the timeouts.
    long measuredDelayNanos() {
        return silenceLimitNanos - config.timing().timeoutNanos();
    }

    void linkUp(int from, Hello hello) {
        links.put(from, hello);
        maxFrameBytes.put(from, hello.maxFrameBytes());
        reachability.linkChanged(from);
    }

    void linkDown(int from) {
        links.remove(from);
        reachability.linkChanged(from);
    }

    /// Returns the largest transaction that every member accepts, in bytes. Linked members count,
    /// and disconnected members of the configuration with what they reported last.
    int maxTxnBytes() {
        int smallest = config.frames().maxContentBytes();
        for (var entry : maxFrameBytes.entrySet()) {
            if (links.containsKey(entry.getKey()) || isMember(entry.getKey())) {
                smallest = Math.min(smallest, config.frames().maxContentBytesFor(entry.getValue()));
            }
        }
        return smallest;
    }

    /// Returns the largest client request that a member accepts, in bytes.
    int maxRequestBytes(int to) {
        Hello hello = links.get(to);
        return hello == null
                ? config.frames().maxContentBytes()
                : config.frames().maxContentBytesFor(hello.maxFrameBytes());
    }

    private boolean isMember(int id) {
        for (QuorumConfig ensemble : configurationsInForce()) {
            if (ensemble.members().containsKey(id)) {
                return true;
            }
        }
        return false;
    }

    /// Submits an operation to the log thread.
    ///
    /// @return its id, for [#isPersisted]
    long submitDiskOp(DiskOp op) {
        out.accept(new Effect.Disk(++lastDiskOpId, op));
        return lastDiskOpId;
    }

    long lastDiskOpId() {
        return lastDiskOpId;
    }

    long persistedDiskOpId() {
        return persistedDiskOpId;
    }

    boolean isPersisted(long wanted) {
        return persistedDiskOpId >= wanted;
    }

    /// Returns whether this member's disk is so far behind that senders must wait.
    boolean isDiskBehind() {
        return appendedBytes > config.frames().sendWindowBytes();
    }

    /// Returns the end of the log on disk.
    long durableZxid() {
        return durableZxid;
    }

    void onPersisted(long upTo) {
        persistedDiskOpId = Math.max(persistedDiskOpId, upTo);
        while (!pendingAppends.isEmpty()
                && pendingAppends.peekFirst().diskOpId() <= persistedDiskOpId) {
            PendingAppend stored = pendingAppends.removeFirst();
            durableZxid = stored.zxid();
            appendedBytes -= stored.costBytes();
        }
        while (!pendingCurrentEpochs.isEmpty()
                && pendingCurrentEpochs.peekFirst().diskOpId() <= persistedDiskOpId) {
            currentEpoch = pendingCurrentEpochs.removeFirst().epoch();
        }
        if (installDiskOpId != 0 && isPersisted(installDiskOpId)) {
            installDiskOpId = 0;
            history.reset(installZxid);
            configurations.clear();
            configurations.put(installZxid, fetchedConfiguration);
            inForce = null;
            durableZxid = installZxid;
            snapshotInstalled = true;
            out.accept(new Effect.ReplaceTree(installZxid));
        }
    }

    void append(long zxid, Payload payload) {
        history.append(zxid, payload);
        noteConfiguration(zxid, payload);
        long diskOpId = submitDiskOp(new DiskOp.Append(zxid, payload, history.committedZxid()));
        long cost = SendWindow.costBytes(new RecentLog.Entry(zxid, payload));
        pendingAppends.addLast(new PendingAppend(diskOpId, zxid, cost));
        appendedBytes += cost;
    }

    void truncate(long zxid) {
        history.truncate(zxid);
        configurations.tailMap(zxid, false).clear();
        inForce = null;
        durableZxid = Math.min(durableZxid, zxid);
        submitDiskOp(new DiskOp.Truncate(zxid));
    }

    void fetchSnapshot(int leader, long epoch, long zxid) {
        awaitedFetchId = ++fetchCount;
        out.accept(new Effect.FetchSnapshot(awaitedFetchId, leader, epoch, zxid));
    }

    boolean isFetching(long fetchId) {
        return awaitedFetchId == fetchId;
    }

    /// Aborts the snapshot download, if the role that ends was waiting for one.
    void cancelFetch() {
        if (awaitedFetchId != 0) {
            out.accept(new Effect.CancelFetch(awaitedFetchId));
            awaitedFetchId = 0;
        }
    }

    /// Installs a downloaded snapshot.
    ///
    /// @return id of the disk operation that completes it
    long installSnapshot(long zxid) {
        awaitedFetchId = 0;
        installZxid = zxid;
        installDiskOpId = submitDiskOp(new DiskOp.InstallSnapshot(zxid));
        return installDiskOpId;
    }

    long storeEpochs(long accepted, long current) {
        acceptedEpoch = accepted;
        long diskOpId = submitDiskOp(new DiskOp.StoreEpochs(accepted, current));
        pendingCurrentEpochs.addLast(new PendingCurrentEpoch(diskOpId, current));
        return diskOpId;
    }

    /// Stores a promise and keeps the current epoch, even one that is not on disk yet.
    long storeAcceptedEpoch(long accepted) {
        PendingCurrentEpoch pending = pendingCurrentEpochs.peekLast();
        return storeEpochs(accepted, pending == null ? currentEpoch : pending.epoch());
    }

    /// Returns whether the log is known to lack entries that it had in the current epoch.
    boolean lacksEntries() {
        return damage != null && damage.wasNewerThan(currentEpoch, history.lastZxid());
    }

    /// Returns the epoch by which this log is compared with others. That is the current epoch,
    /// unless the log may have lost part of that epoch's initial history.
    long logEpoch() {
        return lacksEntries() ? Zxid.epoch(history.lastZxid()) : currentEpoch;
    }

    Message.LogPosition logPosition() {
        return new Message.LogPosition(logEpoch(), history.lastZxid());
    }

    /// Returns the vote for this member.
    Vote ownLog() {
        return logPosition().asVoteFor(myid());
    }

    /// Makes an epoch current, whose whole initial history the log holds. That repairs any damage.
    ///
    /// @return id of the last disk operation
    long storeCurrentEpoch(long epoch) {
        long diskOpId = storeEpochs(acceptedEpoch, epoch);
        if (damage == null) {
            return diskOpId;
        }
        damage = null;
        return submitDiskOp(new DiskOp.ForgetDamage());
    }

    long storeIdentity(MemberIdentity next) {
        identity = next;
        inForce = null;
        return submitDiskOp(new DiskOp.StoreIdentity(next));
    }

    /// Stores the state MEMBER, which must be durable before this member promises an epoch. If its
    /// disk is lost after that, it comes back empty, finds that the others are MEMBER, and cannot
    /// form a second ensemble.
    ///
    /// @param founders the disks that formed the ensemble, for a member that joins it: incarnations
    ///   by myid. Such a member acks the founding configuration like any voter, so it must count as
    ///   a voter before it knows that this configuration is committed
    void becomeMember(String ensembleId, Map<Integer, Long> founders) {
        Map<Integer, Long> voters =
                identity.voterIncarnations().isEmpty() ? founders : identity.voterIncarnations();
        if (identity.state() != MemberIdentity.State.MEMBER
                || !voters.equals(identity.voterIncarnations())) {
            storeIdentity(identity.withState(MemberIdentity.State.MEMBER, ensembleId, voters));
        }
    }

    /// Returns whether a snapshot was installed since the last call.
    boolean takeSnapshotInstalled() {
        boolean was = snapshotInstalled;
        snapshotInstalled = false;
        return was;
    }

    /// Commits up to `zxid`, or up to the log end if that comes first.
    ///
    /// @return the number of newly committed transactions
    int commit(long zxid) {
        int count = 0;
        if (zxid > history.committedZxid()) {
            count =
                    history.commit(
                            zxid, e -> out.accept(new Effect.Deliver(e.zxid(), e.payload())));
            if (configurations.size() > 1) {
                Long committed = configurations.floorKey(history.committedZxid());
                if (committed != null) {
                    configurations.headMap(committed, false).clear();
                }
                inForce = null;
            }
        }
        return count;
    }

    /// Commits the part of this log that another member reports as committed.
    ///
    /// Example: the voters are 1, 2 and 3. Leader 3 commits a change that leaves member 1 as the
    /// only voter, and stops. Member 1 has the change in its log but does not know that it is
    /// committed, so it would wait for votes of 2 and 3, and those know that they are no longer
    /// voters. Member 2 reports its commit point: member 1 commits up to there, and can lead alone.
    ///
    /// @param zxid commit point of the other member
    /// @return whether this put another configuration in force
    boolean learnCommitted(long zxid) {
        long before = configuration().version();
        Long end = history.lastZxidOf(Zxid.epoch(zxid));
        if (end != null) {
            commit(Math.min(zxid, end));
        }
        return configuration().version() != before;
    }

    private void noteConfiguration(long zxid, Payload payload) {
        QuorumConfig ensemble = payload.configuration();
        if (ensemble != null) {
            configurations.put(zxid, ensemble.withVersion(zxid));
            inForce = null;
        }
    }

    /// Returns the committed configuration; before the first one is committed, the declared members
    /// with the incarnations of the disks that formed the ensemble.
    QuorumConfig configuration() {
        return configurationsInForce().getFirst();
    }

    private QuorumConfig committedConfiguration() {
        var entry = configurations.floorEntry(history.committedZxid());
        return entry == null || entry.getValue().members().isEmpty()
                ? foundingConfiguration()
                : entry.getValue();
    }

    private QuorumConfig foundingConfiguration() {
        QuorumConfig ensemble = config.declared();
        if (config.bootstrap() != PeerConfig.Bootstrap.MAJORITY
                && identity.voterIncarnations().isEmpty()) {
            // This member has neither formed the ensemble nor learned who did. It counts nobody as
            // a voter, not even itself.
            for (int id : ensemble.voters()) {
                ensemble = ensemble.withIncarnation(id, UNKNOWN_INCARNATION);
            }
            return ensemble;
        }
        for (var founder : identity.voterIncarnations().entrySet()) {
            ensemble = ensemble.withIncarnation(founder.getKey(), founder.getValue());
        }
        return ensemble;
    }

    /// Replaces this member's provisional host, which stands for `0.0.0.0` in its own line, by the
    /// host that the file of a linked member has for it.
    QuorumConfig withOwnHost(QuorumConfig next) {
        QuorumConfig.Server self = next.members().get(myid());
        QuorumConfig.Server provisional = config.declared().members().get(myid());
        if (!config.declaration().lacksHostOf(myid())
                || self == null
                || provisional == null
                || !self.host().equals(provisional.host())) {
            return next;
        }
        return next.members().keySet().stream()
                .map(links::get)
                .filter(Objects::nonNull)
                .map(hello -> hello.declaration().hosts().get(myid()))
                .filter(Objects::nonNull)
                .findFirst()
                .map(host -> next.withHost(myid(), host))
                .orElse(next);
    }

    /// Returns the committed configuration and all later ones in the log. Each vote, promise and
    /// commit needs a quorum of every one of them (B18).
    List<QuorumConfig> configurationsInForce() {
        List<QuorumConfig> known = inForce;
        if (known == null) {
            var all = new ArrayList<QuorumConfig>();
            all.add(committedConfiguration());
            all.addAll(configurations.tailMap(history.committedZxid(), false).values());
            known = List.copyOf(all);
            inForce = known;
        }
        return known;
    }

    /// Returns the feature level that a member must support to read this log.
    int featureLevel() {
        return configurationsInForce().stream()
                .mapToInt(QuorumConfig::featureLevel)
                .max()
                .orElse(QuorumConfig.FIRST_FEATURE_LEVEL);
    }

    boolean isConfigurationPending() {
        return configurationsInForce().size() > 1;
    }

    /// Returns whether these members are a quorum of every configuration in force.
    ///
    /// @param support incarnations by myid
    boolean isQuorum(Map<Integer, Long> support) {
        for (QuorumConfig ensemble : configurationsInForce()) {
            if (!ensemble.isQuorum(
                    id -> {
                        Long incarnation = support.get(id);
                        return incarnation != null && ensemble.isVoter(id, incarnation);
                    })) {
                return false;
            }
        }
        return true;
    }

    /// Returns whether this member and the chosen learners are a quorum.
    boolean isQuorumWith(Collection<Learner> learners, Predicate<Learner> counts) {
        var members = new HashMap<Integer, Long>();
        members.put(myid(), identity.incarnation());
        for (Learner learner : learners) {
            if (counts.test(learner)) {
                members.put(learner.id, learner.incarnation);
            }
        }
        return isQuorum(members);
    }

    /// Like [#isQuorum], with the incarnations reported on the links. A member without a link is
    /// assumed to have the right one.
    boolean isQuorumOf(Set<Integer> members) {
        for (QuorumConfig ensemble : configurationsInForce()) {
            if (!ensemble.isQuorum(id -> members.contains(id) && hasRightDisk(ensemble, id))) {
                return false;
            }
        }
        return true;
    }

    private boolean hasRightDisk(QuorumConfig ensemble, int id) {
        if (id == myid()) {
            return ensemble.isVoter(id, identity.incarnation());
        }
        Hello hello = links.get(id);
        return hello == null || ensemble.isVoter(id, hello.incarnation());
    }

    /// Returns whether a member is a voter in any configuration in force.
    boolean isVoter(int myid, long incarnation) {
        for (QuorumConfig ensemble : configurationsInForce()) {
            if (ensemble.isVoter(myid, incarnation)) {
                return true;
            }
        }
        return false;
    }

    /// Returns whether a member is a voter with a weight above 0 in any configuration in force.
    boolean mayLead(int myid, long incarnation) {
        for (QuorumConfig ensemble : configurationsInForce()) {
            if (ensemble.isVoter(myid, incarnation) && ensemble.mayLead(myid)) {
                return true;
            }
        }
        return false;
    }

    /// Returns whether this member may become leader.
    boolean mayLead() {
        return mayVote() && mayLead(myid(), identity.incarnation());
    }

    /// Returns whether this member may vote: its disk is not empty, and is that of a voter.
    boolean mayVote() {
        return identity.state() != MemberIdentity.State.BLANK
                && isVoter(myid(), identity.incarnation());
    }

    void send(int to, long epoch, Message message) {
        send(to, epoch, message, false);
    }

    /// @param urgent see [Effect.Send]
    void send(int to, long epoch, Message message, boolean urgent) {
        out.accept(new Effect.Send(to, epoch, message, urgent));
    }

    void broadcast(Message.Notification notification) {
        var _ = reachability.takeChanged(); // The notification announces it.
        for (int peer : links.keySet()) {
            send(peer, 0, notification);
        }
    }

    Message.Notification notification(Message.State state, int leader, long zxid, long peerEpoch) {
        return new Message.Notification(
                state,
                leader,
                zxid,
                peerEpoch,
                electionRound,
                identity.state(),
                identity.voterIncarnations(),
                history.committedZxid(),
                null,
                reachability.own());
    }

    void warn(String text) {
        out.accept(new Effect.Warn(text));
    }
}
