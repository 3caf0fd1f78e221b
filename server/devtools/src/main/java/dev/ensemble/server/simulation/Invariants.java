package dev.ensemble.server.simulation;

import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.simulation.core.Violation;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Tree;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/// The invariants of replication, checked after every event. Messages name them by their numbers in
/// `docs/dev/rules.md`: B1 to B23, C1 to C26, and `safety N`. Unlike a member, this class sees all
/// members at once.
///
/// [SessionInvariants] and [EpochInvariants] are parts of it. The rest is here, and needs the one
/// committed history: the first member that publishes a transaction extends it, and every other
/// member must publish the same (B2 to B7). It also keeps every proposal that any member ever
/// logged, with the zxid before it. So two logs with the same end are equal (B3, B13, B20).
final class Invariants {
    /// A committed transaction and the tree that results from it.
    ///
    /// @param epoch in which it was committed, which may be later than the one that proposed it
    record Committed(long zxid, long epoch, TxnHeader header, Txn txn, long digest, Tree tree) {}

    private record Proposed(long previous, Payload payload) {}

    /// A request that a member has sent to a leader.
    record Origin(int myid, long incarnation, long sequence) {}

    final SessionInvariants sessions;
    final EpochInvariants epochs;
    private final QuorumConfig declared;
    private final Coverage coverage;

    /// In the order of the myids, which begin with 1.
    private final List<SimulatedDisk> disks = new ArrayList<>();

    private final List<Committed> committedHistory = new ArrayList<>();
    private final Map<Long, Proposed> proposals = new HashMap<>();
    private final Set<Origin> committedOrigins = new HashSet<>();

    /// All configurations ever proposed, by zxid, whether they were committed or not.
    private final TreeMap<Long, QuorumConfig> proposedEnsembles = new TreeMap<>();

    private String ensembleId = "";
    private boolean formed;

    Invariants(QuorumConfig declared, Coverage coverage) {
        this.declared = declared;
        this.coverage = coverage;
        this.sessions = new SessionInvariants(coverage);
        this.epochs = new EpochInvariants(this, coverage);
    }

    /// Adds the disk of the next member.
    void addDisk(SimulatedDisk disk) {
        disks.add(disk);
    }

    /// Returns a zxid that is formatted only when a message is printed; nearly all checks pass.
    static Object lazyText(long zxid) {
        return new LazyZxid(zxid);
    }

    private record LazyZxid(long zxid) {
        @Override
        public String toString() {
            return Zxid.text(zxid);
        }
    }

    /// Returns whether these are the same object. Transactions are passed by reference, so a
    /// different object is a different request.
    @SuppressWarnings("ReferenceEquality")
    private static boolean isSame(Object one, Object other) {
        return one == other;
    }

    // The committed history.

    List<Committed> history() {
        return committedHistory;
    }

    long lastCommitted() {
        return committedHistory.isEmpty() ? Zxid.NONE : committedHistory.getLast().zxid();
    }

    /// Returns the position of `zxid` in the committed history: 1 for the first, 0 for [Zxid#NONE],
    /// -1 if it is not committed.
    int position(long zxid) {
        if (zxid == Zxid.NONE) {
            return 0;
        }
        int low = 0;
        int high = committedHistory.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (committedHistory.get(middle).zxid() < zxid) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low < committedHistory.size() && committedHistory.get(low).zxid() == zxid
                ? low + 1
                : -1;
    }

    /// A member has started with this tree, or replaced its tree by this one.
    ///
    /// @return the position of that tree in the committed history
    int onTreeLoaded(int myid, Tree tree) {
        int place = position(tree.zxid());
        Violation.unless(
                place >= 0,
                "member %d treats %s as committed, but it is not committed (B14)",
                myid,
                lazyText(tree.zxid()));
        if (place > 0) {
            checkDigest(myid, committedHistory.get(place - 1), tree);
        }
        return place;
    }

    /// A member publishes the transaction that follows position `place` of the committed history.
    void onPublished(int myid, int place, AppliedTxn applied) {
        Violation.unless(
                applied.tree().zxid() == applied.zxid(),
                "member %d publishes %s with the tree of %s",
                myid,
                lazyText(applied.zxid()),
                lazyText(applied.tree().zxid()));
        if (place == committedHistory.size()) {
            commit(myid, applied);
            return;
        }
        Committed other = committedHistory.get(place);
        Violation.unless(
                other.zxid() == applied.zxid() && isSame(other.txn(), applied.txn()),
                "member %d publishes %s %s, but %s %s was committed there (B2)",
                myid,
                lazyText(applied.zxid()),
                applied.txn(),
                lazyText(other.zxid()),
                other.txn());
        checkDigest(myid, other, applied.tree());
    }

    private void checkDigest(int myid, Committed other, Tree tree) {
        Violation.unless(
                other.digest() == tree.digest(),
                "member %d has digest %x at %s, others have %x (B17)",
                myid,
                tree.digest(),
                lazyText(tree.zxid()),
                other.digest());
    }

    private void commit(int myid, AppliedTxn applied) {
        QuorumConfig before = tree().ensemble();
        QuorumConfig after = applied.tree().ensemble();
        addCommitted(myid, applied);
        checkQuorumOfDisks(myid, applied.zxid(), before);
        if (after.version() != before.version()) {
            checkQuorumOfDisks(myid, applied.zxid(), after);
        }
    }

    private Tree tree() {
        return committedHistory.isEmpty() ? Tree.initial() : committedHistory.getLast().tree();
    }

    /// Quorum-loss recovery has committed everything on this disk.
    void commitByRecovery(int myid, SimulatedDisk disk) {
        Violation.unless(
                disk.holds(lastCommitted()),
                "the newest remaining log, of member %d, ends at %s and lacks %s, which is"
                        + " committed",
                myid,
                lazyText(disk.durableEnd()),
                lazyText(lastCommitted()));
        for (SimulatedDisk.Entry entry : disk.entriesAfterState()) {
            if (entry.zxid() > lastCommitted()) {
                Payload payload = entry.payload();
                addCommitted(myid, tree().apply(entry.zxid(), payload.header(), payload.txn()));
            }
        }
    }

    /// Appends a transaction to the committed history.
    private void addCommitted(int myid, AppliedTxn applied) {
        long zxid = applied.zxid();
        Violation.unless(
                zxid > lastCommitted(),
                "member %d commits %s after %s (B20)",
                myid,
                lazyText(zxid),
                lazyText(lastCommitted()));
        Proposed proposed = proposals.get(zxid);
        Violation.unless(
                proposed != null
                        && isSame(proposed.payload.txn(), applied.txn())
                        && proposed.previous == lastCommitted(),
                "member %d commits %s, which was not proposed directly after %s (B3, B13)",
                myid,
                lazyText(zxid),
                lazyText(lastCommitted()));
        TxnHeader header = applied.header();
        if (header.origin() != 0 && header.sequence() != 0) {
            Violation.unless(
                    committedOrigins.add(
                            new Origin(header.origin(), header.incarnation(), header.sequence())),
                    "request %d of member %d is committed a second time, as %s",
                    header.sequence(),
                    header.origin(),
                    lazyText(zxid));
        }
        sessions.onCommitted(applied);
        checkConfiguration(tree().ensemble(), applied.tree().ensemble());
        committedHistory.add(
                new Committed(
                        zxid,
                        disk(myid).claimedEpoch(),
                        header,
                        applied.txn(),
                        applied.tree().digest(),
                        applied.tree()));
        coverage.count(Coverage.Situation.COMMITTED);
    }

    /// Checks that a committed transaction is on the disks of a quorum of voters, each counted only
    /// with its own incarnation (B9, B16, safety rule 7).
    private void checkQuorumOfDisks(int myid, long zxid, QuorumConfig ensemble) {
        QuorumConfig inForce = ensemble.members().isEmpty() ? declared : ensemble;
        var holding = new HashSet<Integer>();
        for (QuorumConfig.Server voter : inForce.members().values()) {
            if (voter.role() != QuorumConfig.Role.PARTICIPANT) {
                continue;
            }
            SimulatedDisk disk = disk(voter.myid());
            boolean now =
                    hasVotingDisk(voter, disk.identity().incarnation()) && disk.holdsOrHeld(zxid);
            boolean then = hasVotingDisk(voter, disk.lostIncarnation()) && disk.lostEnd() >= zxid;
            if (now || then) {
                holding.add(voter.myid());
            }
        }
        Violation.unless(
                SimulatedMembership.isQuorum(inForce, holding),
                "member %d commits %s, which is not on the disks of a quorum of %s (B9)",
                myid,
                lazyText(zxid),
                inForce);
    }

    /// Returns whether this voter votes with the disk of this incarnation.
    ///
    /// Implemented a second time on purpose, since the simulation tests [QuorumConfig#isVoter].
    private static boolean hasVotingDisk(QuorumConfig.Server voter, long incarnation) {
        return voter.incarnation() == 0 || voter.incarnation() == incarnation;
    }

    /// Returns whether a member, with its current disk, is a voter of the latest committed
    /// configuration.
    boolean isVoter(int myid) {
        return isVoter(ensemble(), myid, disk(myid).identity().incarnation());
    }

    /// Returns whether a member with the disk of this incarnation is a voter of this configuration.
    static boolean isVoter(QuorumConfig ensemble, int myid, long incarnation) {
        QuorumConfig.Server member = ensemble.members().get(myid);
        return member != null
                && member.role() == QuorumConfig.Role.PARTICIPANT
                && hasVotingDisk(member, incarnation);
    }

    /// Returns the latest committed configuration, and all proposed since, each of which may become
    /// the next.
    List<QuorumConfig> activeConfigurations() {
        var all = new ArrayList<>(proposedEnsembles.tailMap(ensemble().version(), false).values());
        all.add(ensemble());
        return all;
    }

    /// Returns the configurations of which a member with this disk needs a quorum, if it knows that
    /// everything up to `known` is committed.
    List<QuorumConfig> activeConfigurations(SimulatedDisk disk, long known) {
        var all = new ArrayList<QuorumConfig>();
        proposedEnsembles
                .tailMap(known, false)
                .forEach((zxid, ensemble) -> {
                    if (disk.willHold(zxid)) {
                        all.add(ensemble);
                    }
                });
        int place = position(known);
        all.add(place > 0 ? committedHistory.get(place - 1).tree().ensemble() : declared);
        return all;
    }

    private void checkConfiguration(QuorumConfig before, QuorumConfig after) {
        if (before.version() == after.version()) {
            return;
        }
        Violation.unless(
                ensembleId.isEmpty() || ensembleId.equals(after.id()),
                "a second ensemble has formed: %s beside %s (safety 7)",
                after.id(),
                ensembleId);
        ensembleId = after.id();
        formed = true;
        countMembershipChanges(before, after);
        if (after.groups().areDefined()) {
            coverage.count(Coverage.Situation.QUORUMS_BY_GROUPS);
        }
        Violation.unless(
                after.featureLevel() >= before.featureLevel(),
                "the feature level falls from %d to %d",
                before.featureLevel(),
                after.featureLevel());
        if (before.version() != 0 && after.featureLevel() > before.featureLevel()) {
            coverage.count(Coverage.Situation.FEATURE_LEVELS_RAISED);
        }
        if (before.version() != 0 && !before.groups().equals(after.groups())) {
            coverage.count(Coverage.Situation.QUORUM_RULES_CHANGED);
        }
        for (var member : after.members().values()) {
            var earlier = before.members().get(member.myid());
            if (earlier != null
                    && earlier.incarnation() != 0
                    && earlier.incarnation() != member.incarnation()) {
                coverage.count(Coverage.Situation.INCARNATION_CHANGES);
            }
        }
    }

    private void countMembershipChanges(QuorumConfig before, QuorumConfig after) {
        if (before.version() == 0) {
            return;
        }
        for (int id = 1; id <= disks.size(); id++) {
            QuorumConfig.Server was = before.members().get(id);
            QuorumConfig.Server is = after.members().get(id);
            if (was == null && is != null) {
                coverage.count(Coverage.Situation.MEMBERS_ADDED);
            } else if (was != null && is == null) {
                coverage.count(Coverage.Situation.MEMBERS_REMOVED);
            } else if (was != null && is != null && was.role() != is.role()) {
                coverage.count(
                        is.role() == QuorumConfig.Role.PARTICIPANT
                                ? Coverage.Situation.MEMBERS_PROMOTED
                                : Coverage.Situation.MEMBERS_DEMOTED);
            }
        }
    }

    boolean formed() {
        return formed;
    }

    /// Returns the latest committed configuration; the declared one before the first is committed.
    QuorumConfig ensemble() {
        QuorumConfig last =
                committedHistory.isEmpty()
                        ? declared
                        : committedHistory.getLast().tree().ensemble();
        return last.members().isEmpty() ? declared : last;
    }

    // Logs.

    /// Returns whether any member ever had this entry in its log.
    boolean wasProposed(long zxid) {
        return proposals.containsKey(zxid);
    }

    /// Returns the zxid of the entry before this one, in every log that has it.
    long previousOf(long zxid) {
        return Objects.requireNonNull(proposals.get(zxid)).previous();
    }

    /// A member has deleted its suspect files, which had good copies of these entries.
    void onSuspectFilesDeleted(int myid, Set<Long> zxids) {
        for (long zxid : zxids) {
            Violation.unless(
                    position(zxid) < 0
                            || disks.stream()
                                    .anyMatch(disk -> disk.holds(zxid) || disk.keepsSuspect(zxid)),
                    "member %d deletes the last good copy of %s, which is committed (safety 22)",
                    myid,
                    lazyText(zxid));
        }
    }

    /// A member submits an entry to its log.
    void onAppend(int myid, long previous, long zxid, Payload payload) {
        Violation.unless(
                Zxid.follows(previous, zxid),
                "member %d appends %s after %s (B13)",
                myid,
                lazyText(zxid),
                lazyText(previous));
        Proposed first = proposals.putIfAbsent(zxid, new Proposed(previous, payload));
        epochs.onAppend(previous, zxid);
        sessions.onAppend(payload);
        if (payload.txn() instanceof Txn.Configure(QuorumConfig ensemble)) {
            proposedEnsembles.put(zxid, ensemble.withVersion(zxid));
        }
        Violation.unless(
                first != null || !epochs.isTransferred(Zxid.epoch(zxid)),
                "member %d proposes %s after its epoch's leader has handed over (safety 5)",
                myid,
                lazyText(zxid));
        Violation.unless(
                first == null || isSame(first.payload, payload),
                "member %d appends another transaction as %s (B3, B20)",
                myid,
                lazyText(zxid));
        Violation.unless(
                first == null || first.previous == previous,
                "member %d appends %s after %s, others after %s (B13)",
                myid,
                lazyText(zxid),
                lazyText(previous),
                first == null ? "" : lazyText(first.previous));
    }

    void onTruncate(int myid, long zxid, long checkpointZxid, long end) {
        Violation.unless(
                zxid >= checkpointZxid,
                "member %d truncates to %s, below its state at %s (safety 1)",
                myid,
                lazyText(zxid),
                lazyText(checkpointZxid));
        checkKeepsCommitted(myid, zxid, end, "truncates", "B15");
        coverage.count(Coverage.Situation.TRUNCATIONS);
    }

    /// Checks that none of the entries that a member removes from its log, after `zxid` up to
    /// `end`, is committed.
    private void checkKeepsCommitted(int myid, long zxid, long end, String does, String rule) {
        for (int at = committedHistory.size() - 1;
                at >= 0 && committedHistory.get(at).zxid() > zxid;
                at--) {
            Committed committed = committedHistory.get(at);
            // A member that has promised nothing to a later epoch did not help to commit there. It
            // may follow a leader that was elected earlier and never got a quorum.
            Violation.unless(
                    committed.zxid() > end
                            || !disk(myid).willHold(committed.zxid())
                            || committed.epoch() > disk(myid).acceptedEpoch(),
                    "member %d %s %s, which is committed (%s)",
                    myid,
                    does,
                    lazyText(committed.zxid()),
                    rule);
        }
    }

    void onInstall(int myid, long zxid) {
        Violation.unless(
                position(zxid) >= 0,
                "member %d installs a snapshot of %s, which is not committed",
                myid,
                lazyText(zxid));
        checkKeepsCommitted(myid, zxid, disk(myid).expectedEnd(), "loses by a snapshot", "B23");
    }

    void onIdentity(int myid, MemberIdentity before, MemberIdentity after) {
        Violation.unless(
                after.incarnation() == before.incarnation(),
                "member %d changes the incarnation of its disk",
                myid);
        Violation.unless(
                after.state().compareTo(before.state()) >= 0,
                "member %d changes its identity from %s back to %s (safety 7)",
                myid,
                before.state(),
                after.state());
        boolean forms = after.state() == MemberIdentity.State.FORMING;
        Violation.unless(
                !forms || after.voterIncarnations().keySet().equals(declared.voters()),
                "member %d forms an ensemble of %s, but the declared voters are %s (safety 7)",
                myid,
                after.voterIncarnations().keySet(),
                declared.voters());
        // A late voter may still write the bootstrap record of an ensemble that the others have
        // formed: it was seen with this disk, and has promised nothing. Any other disk may have
        // promised something.
        Violation.unless(
                !forms || !formed || isVoter(myid),
                "member %d forms an ensemble that already exists (safety 7)",
                myid);
    }

    SimulatedDisk disk(int myid) {
        return disks.get(myid - 1);
    }
}
