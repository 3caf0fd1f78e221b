/* The replication protocol for three voters. README.md describes the parameters, the mistakes and the limits.
 *
 * Messages: a sent message is a fact in a shared variable. Its receiver may act on it at any later time, or never.
 * Crashes: the variables of a member are its disk, and each step is one durable write. A member may begin a new role
 * after any step, and then has only its disk. So a crash needs no step of its own, except for what a start derives.
 * Elections: any member may become a candidate or promise any later epoch to any other, at any time.
 *
 * Each "#ifdef MISTAKE_..." breaks one rule on purpose. To read the protocol, skip those branches. */

#ifndef EPOCHS
#define EPOCHS 2
#endif
#ifndef ENTRIES
#define ENTRIES 1
#endif
#ifndef DAMAGES
#define DAMAGES 0
#endif
#if ENTRIES > 3 || EPOCHS > 9
#error "the encoding of a log allows at most ENTRIES=3 and EPOCHS=9"
#endif

/* ---- Logs ---- */

/* A log is a number of three decimal digits, the epochs of its entries: 120 is an entry of epoch 1, then one of epoch 2.
 * A zxid is the epoch of an entry, followed by its position: that log ends at 22. */
hidden short unit[4] = { 1000, 100, 10, 1 };
#define LENGTH(log)       (((log) > 0) + ((log) % 100 > 0) + ((log) % 10 > 0))
#define PREFIX(log, n)    ((log) - (log) % unit[n])
#define EPOCH_AT(log, n)  ((log) / unit[n] % 10)
#define LAST_EPOCH(log)   EPOCH_AT(log, LENGTH(log))
#define END(log)          (10 * LAST_EPOCH(log) + LENGTH(log))
#define IS_PREFIX(a, b)   (PREFIX(b, LENGTH(a)) == (a))
#define IS_NEWER(epoch, end, otherEpoch, otherEnd) (100 * (epoch) + (end) > 100 * (otherEpoch) + (otherEnd))

#define MIN(a, b) ((a) < (b) -> (a) : (b))
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define NOBODY 3

/* ---- State ---- */

mtype = { LOOKING, CANDIDATE, PREPARING, LEADING, FOLLOWING };

/* LogDamage. The log is intact if the epoch is 0. */
typedef Damage { byte epoch; byte provenEnd; bool isOpenEnded }

typedef Member {
    mtype role;
    byte accepted;
    byte current;
    short log;
    Damage damage;
    short suspect; /* what the log was before the damage; the suspect files may hold any part of it */
    byte ledEpoch  /* not durable */
}

typedef AckEpoch { byte to = NOBODY; byte logEpoch; byte end; Damage damage }

/* The messages of one epoch. */
typedef Epoch {
    AckEpoch promise[3];
    byte leader = NOBODY;
    byte initial;    /* length of the initial history */
    short proposed;  /* the leader's log in memory */
    byte acked[3];   /* 0 before the ack of NewLeader, then 1 + the acked length */
    bool isTransferred
}

Member member[3];
Epoch epochs[EPOCHS + 1];
byte damages;

/* One read barrier: its epoch, and what had been committed when it began. */
byte barrierEpoch;
short barrierFloor;
byte leaderCommitted; /* length that the leader of the latest established epoch knows to be committed */

/* For the invariants only. */
short committed;  /* the longest log that any member has committed */
byte established; /* the latest established epoch */

/* The member that takes the step, and its choices. Zero between steps. */
byte m, other, n;
short source;

/* Scratch variables of deterministic steps. */
hidden byte i, j, count, supporters, certain, accountedFor, ownEpoch, ownEnd;
hidden short prefix;

/* Spin does not allow a d_step directly after a select. */
#define choose(variable, from, to) select(variable : (from) .. (to)); skip

#define ME    member[m]
#define LEFT  member[(m + 1) % 3]
#define RIGHT member[(m + 2) % 3]
#define EPOCH epochs[ME.accepted]

/* Spin reports a violation by the name of the variable. */
hidden byte B1, B2, B8, B9, B11, B22;
#define CHECK(invariant, condition) invariant = (condition); assert(invariant)

/* ---- Damaged logs (safety rule 22; LogDamage, PeerState.logEpoch) ---- */

#define WAS_NEWER(damage, e, end) \
    (damage.epoch == (e) -> damage.provenEnd > (end) : damage.epoch > (e) && damage.provenEnd != (end))
#if defined(MISTAKE_DAMAGED_PROMISE_COUNTS)
#define MAY_HAVE_BEEN_NEWER(damage, e, end) false
#elif defined(MISTAKE_UNREADABLE_END_IGNORED)
#define MAY_HAVE_BEEN_NEWER(damage, e, end) WAS_NEWER(damage, e, end)
#else
#define MAY_HAVE_BEEN_NEWER(damage, e, end) (WAS_NEWER(damage, e, end) || damage.isOpenEnded && damage.epoch >= (e))
#endif

#if DAMAGES > 0
#define LACKS_ENTRIES(who) WAS_NEWER(who.damage, who.current, END(who.log))
#else
#define LACKS_ENTRIES(who) false
#endif
#ifdef MISTAKE_DAMAGED_LOG_KEEPS_ITS_EPOCH
#define LOG_EPOCH(who) who.current
#else
#define LOG_EPOCH(who) (LACKS_ENTRIES(who) -> LAST_EPOCH(who.log) : who.current)
#endif

#define setDamage(record, e, proven, open) record.epoch = e; record.provenEnd = proven; record.isOpenEnded = open

inline forgetDamage() {
    setDamage(ME.damage, 0, 0, false); ME.suspect = 0
}

/* ---- Roles and the disk ---- */

/* A leader that ends its role without all its proposals on disk has crashed. */
inline become(next) {
#ifndef MISTAKE_CRASHED_LEADER_VOUCHES
    ME.ledEpoch = (ME.role == LEADING && ME.log != EPOCH.proposed -> 0 : ME.ledEpoch);
#endif
    ME.role = next
}

inline truncateToCommonPrefix(target) {
    do
    :: !IS_PREFIX(ME.log, target) -> ME.log = PREFIX(ME.log, LENGTH(ME.log) - 1)
    :: else -> break
    od;
    skip /* a d_step cannot end with a loop */
}

inline appendFrom(target) {
    ME.log = PREFIX(target, LENGTH(ME.log) + 1)
}

inline ack() {
    EPOCH.acked[m] = MAX(EPOCH.acked[m], 1 + LENGTH(ME.log))
}

/* StartupRecovery: the current epoch follows the log end. */
inline restart() {
    become(LOOKING); ME.ledEpoch = 0;
    ME.current = MAX(ME.current, LAST_EPOCH(ME.log));
    CHECK(B11, ME.current <= ME.accepted)
}

/* ---- Discovery (safety rules 3 and 10; Following.promiseEpoch, Establishment.tryFinishPromising, ElectionQuorum) ---- */

/* The same step for an early promise and for the answer to LeaderInfo. A candidate promises to itself. */
inline makePromise(candidate, e) {
    become((candidate == m -> CANDIDATE : LOOKING));
    ME.accepted = e;
    EPOCH.promise[m].to = candidate;
    EPOCH.promise[m].logEpoch = LOG_EPOCH(ME);
    EPOCH.promise[m].end = END(ME.log);
    setDamage(EPOCH.promise[m].damage, ME.damage.epoch, ME.damage.provenEnd, ME.damage.isOpenEnded)
}

#define PROMISE EPOCH.promise[i]
#define HAS_INITIAL_HISTORY (PROMISE.to == m && PROMISE.logEpoch == ME.accepted && PROMISE.end == ownEnd)
#if defined(MISTAKE_NEWER_LOG_COUNTS)
#define HAS_NEWER_LOG false
#elif defined(MISTAKE_LOGS_COMPARED_BY_END)
#define HAS_NEWER_LOG (PROMISE.end > ownEnd)
#else
#define HAS_NEWER_LOG (IS_NEWER(PROMISE.logEpoch, PROMISE.end, ownEpoch, ownEnd) && !HAS_INITIAL_HISTORY)
#endif
#define LED_THAT_EPOCH (ME.ledEpoch == ownEpoch && PROMISE.damage.epoch <= ownEpoch && ownEpoch != 0)

/* The promise of a member with a newer log does not count, and does not stop the candidate either. */
inline countPromises() {
    ownEpoch = LOG_EPOCH(ME); ownEnd = END(ME.log); supporters = 0; certain = 0; accountedFor = 0;
    for (i : 0 .. 2) {
        if
        :: PROMISE.to == m && !HAS_NEWER_LOG ->
            supporters++;
            certain = certain + (LED_THAT_EPOCH || !MAY_HAVE_BEEN_NEWER(PROMISE.damage, ownEpoch, ownEnd));
            accountedFor = accountedFor + (LED_THAT_EPOCH || !WAS_NEWER(PROMISE.damage, ownEpoch, ownEnd))
        :: else
        fi
    }
}

/* With a quorum of promises the candidate's whole log is the initial history. */
inline tryFinishDiscovery() {
    countPromises();
    if
    :: certain >= 2 || accountedFor == 3 ->
        CHECK(B1, EPOCH.leader == NOBODY);
        EPOCH.leader = m; EPOCH.proposed = ME.log; EPOCH.initial = LENGTH(ME.log);
        ME.role = PREPARING; ME.current = ME.accepted; forgetDamage(); ack();
        /* After a transfer a promise may count as the ack of NewLeader. */
        for (i : 0 .. 2) {
            EPOCH.acked[i] = (HAS_INITIAL_HISTORY -> 1 + EPOCH.initial : EPOCH.acked[i])
        }
        skip
    :: else
    fi
}

/* ---- Commits (safety rules 3 and 19; Broadcast.tryCommit, EarlyCommit) ---- */

#define QUORUM_ACKED(n) ((EPOCH.acked[0] > (n)) + (EPOCH.acked[1] > (n)) + (EPOCH.acked[2] > (n)) >= 2)

inline commit(length) {
    prefix = PREFIX(EPOCH.proposed, length);
    CHECK(B2, IS_PREFIX(prefix, committed) || IS_PREFIX(committed, prefix));
    /* What an established leader has left out is never committed. */
    CHECK(B8, prefix <= committed || EPOCH_AT(prefix, LENGTH(committed) + 1) >= established);
    committed = MAX(committed, prefix)
}

inline establish() {
    /* A delayed promise may establish a leader after a later one has committed. */
    CHECK(B8, IS_PREFIX(committed, ME.log) || EPOCH_AT(committed, EPOCH.initial + 1) > ME.accepted);
    commit(EPOCH.initial);
    ME.role = LEADING; established = MAX(established, ME.accepted);
    ME.ledEpoch = (DAMAGES > 0 -> ME.accepted : 0);
#ifdef READS
    leaderCommitted = (established == ME.accepted -> EPOCH.initial : leaderCommitted)
#endif
}

#ifdef MISTAKE_OWN_ACK_BEFORE_SYNC
#define OWN_ACK LENGTH(EPOCH.proposed)
#else
#define OWN_ACK LENGTH(ME.log)
#endif

/* Each member commits as soon as the acks allow it, which is the worst case for the invariants. */
inline commitWhatIsAcked() {
    if
#ifdef MISTAKE_COMMIT_BEFORE_NEW_LEADER_QUORUM
    :: ME.role == PREPARING -> establish()
#else
    :: ME.role == PREPARING && QUORUM_ACKED(EPOCH.initial) -> establish()
#endif
#ifndef READS
    :: ME.role == LEADING ->
        for (i : 1 .. ENTRIES) {
            if :: QUORUM_ACKED(i) -> commit(i) :: else fi
        }
#endif
    /* The early commit: a follower is a quorum with its leader. */
    :: ME.role == FOLLOWING && EPOCH.leader != m && EPOCH.acked[EPOCH.leader] > 1 + EPOCH.initial ->
        i = MIN(OWN_ACK, EPOCH.acked[EPOCH.leader] - 1);
        if :: EPOCH_AT(EPOCH.proposed, i) == ME.accepted -> commit(i) :: else fi
    :: else
    fi
}

/* ---- Steps of a member ---- */

inline discovery() {
    if
#ifdef MISTAKE_PROMISE_TO_TWO_CANDIDATES
    :: ME.accepted > 1 -> choose(other, 0, 2); d_step { makePromise(other, ME.accepted) }
#endif
    :: ME.accepted < EPOCHS ->
        choose(other, 0, 2); choose(n, ME.accepted + 1, EPOCHS); d_step { makePromise(other, n) }
    /* A promise may be repeated to the same candidate, with what the log is by then. */
    :: d_step { ME.role == LOOKING && EPOCH.leader == NOBODY && EPOCH.promise[m].to != NOBODY &&
            (EPOCH.promise[m].logEpoch != LOG_EPOCH(ME) || EPOCH.promise[m].end != END(ME.log)) ->
        other = EPOCH.promise[m].to; makePromise(other, ME.accepted) }
    :: d_step { ME.role == CANDIDATE && (EPOCH.promise[(m + 1) % 3].to == m || EPOCH.promise[(m + 2) % 3].to == m) ->
        tryFinishDiscovery() }
    :: d_step { ME.current < LAST_EPOCH(ME.log) -> restart() }
    fi
}

/* Safety rule 10: Trunc, the entries, then the current epoch and the ack of NewLeader. */
#define IS_LEARNER (ME.role == LOOKING && EPOCH.leader != NOBODY && EPOCH.leader != m)
inline synchronization() {
    if
    :: d_step { IS_LEARNER && !IS_PREFIX(ME.log, EPOCH.proposed) -> truncateToCommonPrefix(EPOCH.proposed) }
    :: d_step { IS_LEARNER && IS_PREFIX(ME.log, EPOCH.proposed) && ME.log != EPOCH.proposed -> appendFrom(EPOCH.proposed) }
    /* NewLeader follows all that the leader had when the learner joined, so also all that the learner has ever acked. */
    :: d_step { IS_LEARNER && IS_PREFIX(ME.log, EPOCH.proposed) && LENGTH(ME.log) >= MAX(EPOCH.initial, EPOCH.acked[m] - 1) ->
        ME.role = FOLLOWING; ME.current = ME.accepted; forgetDamage(); ack() }
#ifdef MISTAKE_CURRENT_EPOCH_BEFORE_HISTORY
    :: d_step { IS_LEARNER -> ME.current = ME.accepted }
#endif
#ifdef MISTAKE_DAMAGE_FORGOTTEN_BEFORE_HISTORY
    :: d_step { IS_LEARNER -> forgetDamage() }
#endif
    fi
}

inline broadcast() {
    if
    :: d_step { ME.role == LEADING && LENGTH(EPOCH.proposed) < ENTRIES ->
        EPOCH.proposed = EPOCH.proposed + ME.accepted * unit[LENGTH(EPOCH.proposed) + 1];
#ifdef MISTAKE_LEADER_ACKS_BEFORE_SYNC
        EPOCH.acked[m] = 1 + LENGTH(EPOCH.proposed);
#endif
        }
    :: d_step { (ME.role == LEADING || ME.role == FOLLOWING) && ME.log != EPOCH.proposed -> appendFrom(EPOCH.proposed); ack() }
#ifdef MISTAKE_ACK_AFTER_A_LATER_PROMISE
    :: d_step { ME.role == LOOKING && epochs[ME.current].acked[m] == 1 + LENGTH(ME.log) && ME.log < epochs[ME.current].proposed ->
        appendFrom(epochs[ME.current].proposed); epochs[ME.current].acked[m]++ }
#endif
    fi
}

/* Safety rule 6. A member confirms its epoch by a SyncRequest or by answering a heartbeat, after the read has arrived. */
inline readBarrier() {
    if
#if defined(MISTAKE_BARRIER_AFTER_A_LATER_PROMISE)
    :: d_step { barrierEpoch == 0 && ME.accepted > 1 -> barrierEpoch = ME.accepted - 1; barrierFloor = committed }
#elif defined(MISTAKE_BARRIER_WITHOUT_QUORUM)
    :: d_step { barrierEpoch == 0 && ME.role == LEADING -> barrierEpoch = ME.accepted; barrierFloor = committed }
#else
    :: d_step { barrierEpoch == 0 && EPOCH.leader != NOBODY && EPOCH.leader != m -> barrierEpoch = ME.accepted; barrierFloor = committed }
#endif
    :: d_step { ME.role == LEADING && barrierEpoch == ME.accepted ->
#ifdef MISTAKE_BARRIER_AT_COMMIT_POINT
        prefix = PREFIX(EPOCH.proposed, leaderCommitted);
#else
        prefix = EPOCH.proposed;
#endif
        CHECK(B22, IS_PREFIX(barrierFloor, prefix));
        barrierEpoch = 0; barrierFloor = 0 }
    /* With reads the leader's own commit is a step, so that a follower can be ahead of it. */
    :: d_step { ME.role == LEADING && ME.accepted == established && QUORUM_ACKED(leaderCommitted + 1) ->
        leaderCommitted++; commit(leaderCommitted) }
    fi
}

/* Safety rule 10; LeadershipTransfer, Following.promiseEarly. The successor is a candidate like any other. */
inline transfer() {
    if
    :: d_step { ME.role == LEADING && ME.accepted < EPOCHS &&
#ifndef MISTAKE_HAND_OVER_BEFORE_ALL_IS_COMMITTED
            IS_PREFIX(EPOCH.proposed, committed) &&
#endif
            true -> EPOCH.isTransferred = true; become(FOLLOWING) }
    /* The early current epoch, which the old leader takes too. */
    :: ME.role == FOLLOWING && EPOCH.isTransferred &&
#ifndef MISTAKE_CURRENT_EPOCH_WITHOUT_THE_LOG
            ME.log == EPOCH.proposed &&
#endif
            true -> choose(n, 1, 2); d_step { ME.current++; makePromise((m + n) % 3, ME.current) }
    fi
}

/* LogCopy: a looking member copies a newer log, in chunks that may end at any entry. It acks none of it. */
#if defined(MISTAKE_COPY_OF_AN_OLDER_LOG)
#define IS_WORTH_A_COPY(e, source) (source != ME.log)
#elif defined(MISTAKE_COPY_COMPARED_WITH_CLAIMED_EPOCH)
#define IS_WORTH_A_COPY(e, source) IS_NEWER(e, END(source), LOG_EPOCH(ME), END(ME.log))
#else
#define IS_WORTH_A_COPY(e, source) IS_NEWER(e, END(source), ME.current, END(ME.log))
#endif

#ifdef COPY
#define MAY_COPY(isSourceDamaged) true
#else
#define MAY_COPY(isSourceDamaged) (ME.damage.epoch != 0 || isSourceDamaged)
#endif

/* Chooses the source's epoch n, and its log. */
inline chooseSource() {
    if
    :: MAY_COPY(LEFT.damage.epoch != 0) && IS_WORTH_A_COPY(LOG_EPOCH(LEFT), LEFT.log) -> n = LOG_EPOCH(LEFT); source = LEFT.log
    :: MAY_COPY(RIGHT.damage.epoch != 0) && IS_WORTH_A_COPY(LOG_EPOCH(RIGHT), RIGHT.log) -> n = LOG_EPOCH(RIGHT); source = RIGHT.log
    /* The reply may be so old that its source has another log by now: take any log that a leader has had. */
    :: MAY_COPY(false) -> choose(n, MAX(1, LOG_EPOCH(ME)), EPOCHS);
        if :: epochs[n].leader == NOBODY -> goto nothing :: else fi;
        choose(other, epochs[n].initial, LENGTH(epochs[n].proposed));
        source = PREFIX(epochs[n].proposed, other);
        if :: !IS_WORTH_A_COPY(n, source) -> goto nothing :: else fi
    fi;
    skip
}

/* The order on disk is: accepted epoch, truncation, entries, current epoch. The copy ends, or is interrupted, when the log
 * has `other` entries. */
inline storeCopy(isComplete) {
    become(LOOKING);
#ifdef MISTAKE_COPY_BEFORE_ACCEPTED_EPOCH
    ME.accepted = (isComplete -> MAX(ME.accepted, n) : ME.accepted);
#else
    ME.accepted = MAX(ME.accepted, MAX(n, EPOCH_AT(source, other)));
#endif
    ME.log = PREFIX(source, other);
    ME.current = (isComplete -> MAX(ME.current, n) : ME.current)
}

inline copy() {
    chooseSource(); choose(other, 0, LENGTH(source));
    if
#ifdef MISTAKE_COPY_CUTS_SHARED_ENTRIES
    :: d_step { storeCopy(false) }
#else
    :: d_step { other == LENGTH(source) || PREFIX(source, other + 1) != PREFIX(ME.log, other + 1) -> storeCopy(false) }
#endif
#ifdef MISTAKE_COPY_SETS_CURRENT_EPOCH_FIRST
    :: d_step { IS_PREFIX(ME.log, PREFIX(source, other)) -> storeCopy(true) }
#endif
    :: d_step { other == LENGTH(source) && n > ME.current -> storeCopy(true) }
    :: else -> goto nothing
    fi
}

/* A start finds only n entries, and has proof of `other` entries (LogScan.damage). The file of the epochs proves all
 * entries of earlier epochs. The last good copy of a committed entry is never lost. */
#define CAN_LOSE (ME.damage.epoch == 0 && (other == LENGTH(ME.log) || EPOCH_AT(ME.log, other + 1) >= ME.current) && \
    (IS_PREFIX(committed, PREFIX(ME.log, n)) || IS_PREFIX(committed, LEFT.log) || IS_PREFIX(committed, RIGHT.log)))

inline loseEntries(open) {
    become(LOOKING); damages++;
    ME.suspect = ME.log; prefix = PREFIX(ME.log, other); ME.log = PREFIX(ME.log, n);
    setDamage(ME.damage, MAX(ME.current, LAST_EPOCH(prefix)), END(prefix), open);
    restart()
}

/* LogRepair.append: the first entry in which the source differs continues this log, or replaces its end by a later epoch. */
inline repair(isInterrupted) {
    i = 1;
    do :: PREFIX(source, i) == PREFIX(ME.log, i) -> i++ :: else -> break od;
    prefix = PREFIX(source, i); j = EPOCH_AT(source, i);
    if
    :: END(prefix) > END(ME.log) &&
#ifndef MISTAKE_REPAIR_WITH_LEFT_OUT_ENTRIES
            (j >= ME.current || LACKS_ENTRIES(ME) && END(prefix) <= ME.damage.provenEnd) &&
#endif
            true ->
        become(LOOKING); ME.accepted = MAX(ME.accepted, j);
        if
        :: isInterrupted -> ME.log = PREFIX(prefix, i - 1)
        :: else -> ME.log = prefix; ME.current = MAX(ME.current, j)
        fi
    :: else
    fi
}

inline damageAndRepair() {
    if
    :: damages < DAMAGES -> choose(n, 0, LENGTH(ME.log)); choose(other, n, LENGTH(ME.log));
        if
        :: d_step { CAN_LOSE -> loseEntries(true) }
        :: d_step { CAN_LOSE && other == LENGTH(ME.log) && n < other -> loseEntries(false) }
        :: else -> goto nothing
        fi
    :: ME.damage.epoch + LEFT.damage.epoch + RIGHT.damage.epoch > 0 ->
        if
        :: LEFT.log > ME.log -> source = LEFT.log
        :: RIGHT.log > ME.log -> source = RIGHT.log
        :: LEFT.suspect > ME.log -> source = LEFT.suspect
        :: RIGHT.suspect > ME.log -> source = RIGHT.suspect
        :: ME.suspect > ME.log -> source = ME.suspect
        :: else -> goto nothing
        fi;
        if
        :: d_step { repair(false) }
        :: d_step { !IS_PREFIX(ME.log, source) -> repair(true) }
        fi
    fi
}

/* ---- After each step ---- */

/* B9: a committed entry is on two disks, less those that were damaged, and always on one. */
inline checkDurability() {
    count = 0;
    for (i : 0 .. 2) { count = count + IS_PREFIX(committed, member[i].log) }
    CHECK(B9, count >= 1 && count + damages >= 2)
}

/* B11: a log that claims the established epoch has exactly its initial history. Otherwise a later election could lose or
 * revive an entry, which would take one more epoch to show. */
inline checkClaim() {
    i = epochs[established].initial;
    CHECK(B11, LOG_EPOCH(ME) != established || PREFIX(ME.log, i) == PREFIX(epochs[established].proposed, i) &&
        (LENGTH(ME.log) == i || EPOCH_AT(ME.log, i + 1) >= established))
}

/* Drops what nobody can use any more, so that fewer states differ. */
#define SENT epochs[j].promise[i]
#define IS_OVER_FOR(who) (member[who].accepted > j || member[who].accepted == j && member[who].role != CANDIDATE)
inline dropObsoleteMessages() {
    for (j : 1 .. EPOCHS) {
        for (i : 0 .. 2) {
            if :: SENT.to != NOBODY && IS_OVER_FOR(SENT.to) -> SENT.to = NOBODY :: else fi;
            /* In an epoch with a leader only the number of promises still matters, for B1. */
            if
            :: SENT.to == NOBODY || epochs[j].leader != NOBODY -> SENT.logEpoch = 0; SENT.end = 0; setDamage(SENT.damage, 0, 0, false)
            :: else
            fi;
            if
            :: member[i].accepted > j && epochs[j].leader != NOBODY && member[epochs[j].leader].accepted > j &&
                    (i != epochs[j].leader || member[(i + 1) % 3].accepted > j && member[(i + 2) % 3].accepted > j) ->
                epochs[j].acked[i] = 0
            :: else
            fi;
            if :: member[i].ledEpoch < member[i].current -> member[i].ledEpoch = 0 :: else fi
        }
    }
}

/* Member 0 leads epoch 1 with an empty log, and members 1 and 2 follow it. */
init {
    d_step {
        for (m : 0 .. 2) { ME.role = FOLLOWING; ME.accepted = 1; ME.current = 1; ack() }
        m = 0; EPOCH.leader = 0; establish()
    }
    do
    :: atomic {
        choose(m, 0, 2);
        if
        :: discovery()
        :: synchronization()
        :: broadcast()
#ifdef READS
        :: readBarrier()
#endif
#ifdef TRANSFER
        :: transfer()
#endif
#if defined(COPY) || DAMAGES > 0
        :: copy()
#endif
#if DAMAGES > 0
        :: damageAndRepair()
#endif
        :: else -> goto nothing
        fi;
        d_step {
            printf("member %d: %e, accepted %d, current %d, log %d, damage %d:%d:%d; committed before: %d\n", m, ME.role,
                ME.accepted, ME.current, ME.log, ME.damage.epoch, ME.damage.provenEnd, ME.damage.isOpenEnded, committed);
            for (m : 0 .. 2) { commitWhatIsAcked() }
            checkDurability();
#if DAMAGES > 0
            for (m : 0 .. 2) { checkClaim() }
#endif
            dropObsoleteMessages(); skip
        }
nothing:
        m = 0; other = 0; n = 0; source = 0
    }
    od
}
