package dev.ensemble.server.simulation;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/// Deliberate faults that the simulation must catch. Each breaks one guarantee that the protocol
/// relies on, by changing what the disk, the network or a member's environment does. To the other
/// members this looks like a member whose code omits the step in question.
///
/// A mutation that no seed detects means that an invariant is missing or cannot fail. `ensemble
/// simulate --mutation all` searches for a failing seed for each of them. The constants' names are
/// the values of that option.
///
/// A mutation that few seeds detect names the faults that expose it. Its runs have no other faults,
/// which shortens the search.
public enum Mutation {
    NONE,
    /// The disk confirms a write that a crash can still lose.
    CONFIRMS_BEFORE_DURABLE,
    /// The disk writes the epoch files before writes that were submitted earlier (ZOOKEEPER-4643).
    EPOCHS_OVERTAKE,
    /// Startup recovery removes one entry too many from an undamaged log.
    RECOVERY_CUTS_TOO_MUCH,
    /// TRUNC removes one entry more than requested (ZOOKEEPER-1154).
    TRUNCATES_TOO_MUCH,
    /// Startup recovery treats the whole log as committed.
    COMMIT_POINT_TOO_HIGH,
    /// Startup recovery loses the latest accepted epoch.
    PROMISE_FORGOTTEN,
    /// Acks of an earlier epoch arrive as acks of the current epoch.
    EPOCH_FORGED,
    /// A leader counts an early promise for another epoch than the promised one.
    PROMISE_MISCOUNTED,
    /// The network reorders messages of one link.
    MESSAGES_SWAPPED,
    /// The network drops single messages, and the link stays up.
    MESSAGES_LOST,
    /// A snapshot holds an older tree than its zxid indicates.
    SNAPSHOT_TOO_OLD,
    /// One member reports a different tree digest from the others.
    TREE_DIFFERS,
    /// A member whose disk was lost comes back empty, with the incarnation of the lost disk.
    INCARNATION_KEPT,
    /// A member whose log has lost entries votes as if it had never had them.
    DAMAGE_IGNORED,
    /// Startup deletes what follows a gap in the log.
    SUSPECT_FILES_DELETED,
    /// Members ignore the start counters of other disks.
    STARTS_FORGOTTEN,
    /// Members keep the start counters of other disks in memory only, so a restart loses them.
    STARTS_IN_MEMORY,
    /// A leader sends COMMIT for a proposal that no quorum has acked.
    COMMITS_TOO_EARLY,
    /// A member acks proposals that are not in its log.
    ACKS_TOO_MUCH,
    /// A leader acks each proposal to its followers before its own disk has it.
    LEADER_ACKS_BEFORE_SYNC,
    /// A follower counts acks of other followers whatever their epoch.
    ACKS_OF_ANY_EPOCH,
    /// A leader answers a sync with its commit point, which a follower may be ahead of.
    SYNC_AT_COMMIT_POINT,
    /// A leader answers the sync of any learner at once, even if the two are not a quorum.
    SYNC_WITHOUT_A_QUORUM,
    /// A member reports an older end of its log than it has, so a member with less history can
    /// become leader.
    HISTORY_UNDERSTATED,
    /// A member reports a higher committed zxid than is committed.
    COMMITTED_OVERSTATED,
    /// A member that copies a newer log takes its epoch without its entries.
    EPOCH_COPIED_WITHOUT_LOG,
    /// A learner forwards a request twice.
    ASKS_TWICE,
    /// A member of the previous release claims the feature level of this release.
    LEVEL_OVERSTATED,
    /// A member answers linearizable reads from its own tree, without a quorum check.
    READS_WITHOUT_A_ROUND,
    /// Members send each other frames that are larger than what all accept.
    FRAMES_TOO_LARGE,
    /// A leader limits the tree by its own heap, and not by that of the smallest voter.
    CAPACITY_IGNORED,

    /// Members treat any delay as a failure.
    IMPATIENT,
    /// Links send no heartbeats of their own: they carry only messages of the member's work.
    HEARTBEATS_WAIT_FOR_WORK,
    /// A member that was idle once keeps its heartbeats slow, also while a client waits.
    STAYS_IDLE,
    /// Members treat heartbeats as proof of health, however far behind a disk is.
    PROGRESS_IGNORED,
    /// Timeouts do not grow with the round trip.
    ROUND_TRIPS_IGNORED,
    /// Members do not report to each other which peers they can reach.
    REACH_UNREPORTED,
    /// The network drops requests that upgrade a local session to a global one.
    UPGRADES_LOST,
    /// A member accepts clients that have seen a higher zxid than its own.
    LETS_ANYBODY_IN,
    /// A member that lost its leader serves its clients for a full session timeout.
    LEASES_IGNORED;

    /// Returns the only faults to inject with this mutation; empty: each seed chooses.
    Set<Fault> shownBy() {
        return switch (this) {
            case INCARNATION_KEPT -> Set.of(Fault.DISK_LOST, Fault.ISOLATE);
            case DAMAGE_IGNORED, SUSPECT_FILES_DELETED ->
                    Set.of(Fault.DAMAGED_FILES, Fault.ISOLATE);
            case STARTS_FORGOTTEN, STARTS_IN_MEMORY -> Set.of(Fault.DISK_LOST, Fault.KILL);
            case HISTORY_UNDERSTATED, PROMISE_MISCOUNTED ->
                    Set.of(Fault.KILL, Fault.ISOLATE, Fault.SPLIT);
            case ACKS_OF_ANY_EPOCH -> Set.of(Fault.RANDOM_PAIRS);
            case SYNC_WITHOUT_A_QUORUM -> Set.of(Fault.SPLIT);
            case LEASES_IGNORED -> Set.of(Fault.ISOLATE, Fault.SPLIT, Fault.ONE_WAY);
            case HEARTBEATS_WAIT_FOR_WORK -> Set.of(Fault.SLOW_TURNS);
            case PROGRESS_IGNORED -> Set.of(Fault.HUNG_DISK);
            case ROUND_TRIPS_IGNORED -> Set.of(Fault.HIGH_LATENCY);
            case CAPACITY_IGNORED -> Set.of(Fault.SMALL_HEAP);
            case IMPATIENT -> SimulationPlan.NOT_DISRUPTIVE;
            default -> Set.of();
        };
    }

    /// Returns all mutations, without [#NONE].
    public static List<Mutation> all() {
        return Arrays.stream(values()).filter(each -> each != NONE).toList();
    }

    /// Returns the name that `--mutation` takes, `messages-lost` for example.
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
