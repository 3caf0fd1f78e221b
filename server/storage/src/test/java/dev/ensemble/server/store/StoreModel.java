package dev.ensemble.server.store;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.history.ChangeLog;
import dev.ensemble.server.history.Differences;
import dev.ensemble.server.history.Position;
import dev.ensemble.server.history.Scope;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.HistoryLimits;
import dev.ensemble.server.store.disk.NoSpaceException;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.history.HistoryView;
import dev.ensemble.server.store.log.LogEntry;
import dev.ensemble.server.store.state.SnapshotReceiver;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.DiskOp;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;

/// Works on a disk as a member does, and checks after a crash that the disk has the right data.
///
/// Records the expected content of the disk after each operation, as a [Moment]. After a crash the
/// disk must match one of these moments: the last confirmed one or a later one.
final class StoreModel {
    static final int MYID = 3;

    static final StoreOptions SMALL =
            new StoreOptions(4096, 512, 700, 16 << 10, new StoreOptions.LogRetention(1, 0, 0), 2);

    /// Expected content of the disk at one moment.
    ///
    /// @param history all transactions since the first one, including those that are no longer in
    ///   the log
    record Moment(
            NavigableMap<Long, Payload> history,
            long accepted,
            long current,
            MemberIdentity.State state,
            long committed) {
        long end() {
            return history.isEmpty() ? Zxid.NONE : history.lastKey();
        }

        Moment withHistory(NavigableMap<Long, Payload> next, long nowCommitted) {
            return new Moment(next, accepted, current, state, nowCommitted);
        }

        Tree tree(long zxid) {
            Tree tree = Tree.initial();
            for (var entry : history.headMap(zxid, true).entrySet()) {
                Payload payload = entry.getValue();
                tree = tree.apply(entry.getKey(), payload.header(), payload.txn()).tree();
            }
            return tree;
        }
    }

    private final TxnCodec codec = new TxnCodec();
    private final Random random;
    private final List<Moment> moments = new ArrayList<>();

    private @Nullable Store store;
    private MemberIdentity identity =
            new MemberIdentity(MemberIdentity.State.BLANK, "", MYID, 1, 0, Map.of());
    private long operationId;
    private int confirmed;
    private long starts;
    int undoFilesChecked;

    StoreModel(long seed) {
        this.random = new Random(seed);
        moments.add(new Moment(new TreeMap<>(), 0, 0, MemberIdentity.State.BLANK, Zxid.NONE));
    }

    /// Returns a model that expects the same, to check one of several outcomes of a crash.
    StoreModel fork() {
        var fork = new StoreModel(random.nextLong());
        fork.moments.clear();
        fork.moments.addAll(moments);
        fork.confirmed = confirmed;
        fork.starts = starts;
        return fork;
    }

    /// Opens a disk and compares its data with the expected moments.
    void open(CrashingDisk disk) throws IOException {
        var ids = new Random(random.nextLong());
        store = TestStores.open(disk, MYID, SMALL, ids);
        RecoveredData found = store.recovered();
        assertEquals(List.of(), found.warnings());
        assertTrue(found.identity().starts() > starts, "starts must grow");
        starts = found.identity().starts();
        identity = found.identity();
        Moment now = match(found);
        assertEquals(
                now.tree(found.committedZxid()).digest(),
                found.tree().digest(),
                "the tree as of what is committed");
        moments.clear();
        moments.add(
                now.withHistory(now.history(), Math.max(now.committed(), found.committedZxid())));
        confirmed = 0;
        store.undoFiles().setLimits(new HistoryLimits(20_000, Long.MAX_VALUE));
        store.undoFiles().setLowWater(SMALL.segmentBytes());
        checkHistory(now);
    }

    /// A crash may shorten history, but what is left must be right and readable.
    private void checkHistory(Moment now) throws IOException {
        HistoryView view = store().openHistory();
        Tree oldest = now.tree(view.begin());
        var created = new TreeSet<>(Objects.requireNonNull(view.tree().children("/")));
        created.removeAll(Objects.requireNonNull(oldest.children("/")));
        var scope = Scope.of("/", true);
        var listed = new TreeSet<String>();
        new ChangeLog(view, scope, _ -> true, 0)
                .page(0, Position.END, 10_000, () -> false)
                .changes()
                .forEach(change -> listed.add(change.path().substring(1)));
        assertEquals(created, listed);
        var differing = new TreeSet<String>();
        Differences.forEach(
                view,
                scope,
                oldest.zxid(),
                view.tree().zxid(),
                null,
                1 << 20,
                each -> differing.add(each.path().substring(1)));
        assertEquals(created, differing);
        undoFilesChecked += Math.max(0, view.intervals().size() - 1);
    }

    private Moment match(RecoveredData found) {
        for (int i = confirmed; i < moments.size(); i++) {
            if (matches(moments.get(i), found)) {
                return moments.get(i);
            }
        }
        throw new AssertionError(
                "found "
                        + found
                        + ", which is none of "
                        + moments.subList(confirmed, moments.size()).stream()
                                .map(m ->
                                        m.state()
                                                + " "
                                                + m.accepted()
                                                + " "
                                                + m.current()
                                                + " "
                                                + Zxid.text(m.end()))
                                .toList());
    }

    private static boolean matches(Moment moment, RecoveredData found) {
        if (found.logEnd() != moment.end()
                || found.acceptedEpoch() != moment.accepted()
                || found.currentEpoch() != Math.max(moment.current(), Zxid.epoch(moment.end()))
                || found.identity().state() != moment.state()
                || found.committedZxid() > moment.committed()) {
            return false;
        }
        var behind = moment.history().tailMap(found.checkpoint().zxid(), false);
        if (found.log().size() != behind.size()) {
            return false;
        }
        for (LogEntry entry : found.log()) {
            Payload payload = behind.get(entry.zxid());
            if (payload == null || !Arrays.equals(payload.bytes(), entry.payload().bytes())) {
                return false;
            }
        }
        return true;
    }

    Store store() {
        if (store == null) {
            throw new IllegalStateException("not open");
        }
        return store;
    }

    Moment latest() {
        return moments.getLast();
    }

    /// Publishes the committed tree to the store, as the member's loop does.
    ///
    /// @param wholeLog whether the leader has committed everything in the log first
    void publishCommitted(boolean wholeLog) {
        if (wholeLog) {
            moments.add(latest().withHistory(latest().history(), latest().end()));
            confirmed = moments.size() - 1;
        }
        store().oldVersions().setNewest(latest().tree(latest().committed()));
    }

    /// Performs `count` random operations of a member.
    void work(int count) throws IOException, InterruptedException {
        for (int i = 0; i < count; i++) {
            switch (random.nextInt(13)) {
                case 0 -> newEpoch();
                case 1 -> truncate();
                case 2, 3 -> flush();
                case 4 -> {
                    if (random.nextInt(3) == 0) {
                        install();
                    }
                }
                case 5 -> refill();
                default -> append();
            }
        }
    }

    /// Begins a new epoch: accepts it, stores the identity, and stores the epoch as current once
    /// the initial history is complete.
    private void newEpoch() throws IOException {
        Moment was = latest();
        long epoch = was.accepted() + 1;
        var jobs = new ArrayList<DiskOperations.Job>();
        if (was.state() != MemberIdentity.State.MEMBER) {
            identity = identity.withState(MemberIdentity.State.MEMBER, "e", Map.of());
            jobs.add(ordered(new DiskOp.StoreIdentity(identity)));
            moments.add(
                    new Moment(
                            was.history(),
                            was.accepted(),
                            was.current(),
                            MemberIdentity.State.MEMBER,
                            was.committed()));
        }
        jobs.add(ordered(new DiskOp.StoreEpochs(epoch, was.current())));
        moments.add(
                new Moment(
                        was.history(),
                        epoch,
                        was.current(),
                        MemberIdentity.State.MEMBER,
                        was.committed()));
        jobs.add(ordered(new DiskOp.StoreEpochs(epoch, epoch)));
        moments.add(
                new Moment(
                        was.history(), epoch, epoch, MemberIdentity.State.MEMBER, was.committed()));
        perform(jobs);
    }

    void refill() throws IOException {
        store().diskOperations().perform(List.of(new DiskOperations.FillReserve()), _ -> {});
    }

    /// Performs random operations that a member still does on a full disk.
    ///
    /// @return the number of flushes that found no space
    int workOnFullDisk(int count) throws IOException, InterruptedException {
        int rejected = 0;
        for (int i = 0; i < count; i++) {
            switch (random.nextInt(10)) {
                case 0 -> newEpoch();
                case 1 -> truncate();
                case 2, 3 -> {
                    try {
                        flush();
                    } catch (NoSpaceException _) {
                        rejected++;
                        store().diskOperations()
                                .perform(
                                        List.of(new DiskOperations.FreeSpaceForState(1024)),
                                        _ -> {});
                    }
                }
                default -> append();
            }
        }
        return rejected;
    }

    void append() throws IOException {
        if (latest().current() == 0) {
            newEpoch();
        }
        var jobs = new ArrayList<DiskOperations.Job>();
        int count = 1 + random.nextInt(5);
        for (int i = 0; i < count; i++) {
            Moment was = latest();
            long zxid = next(was);
            Payload payload = payload(zxid);
            long committed = someCommitted(was);
            jobs.add(ordered(new DiskOp.Append(zxid, payload, committed)));
            var history = new TreeMap<>(was.history());
            history.put(zxid, payload);
            moments.add(was.withHistory(history, committed));
        }
        perform(jobs);
    }

    private static long next(Moment was) {
        return Zxid.epoch(was.end()) == was.current() ? was.end() + 1 : Zxid.of(was.current(), 1);
    }

    /// Returns a zxid from the known commit position to the end of the log, usually the former.
    private long someCommitted(Moment was) {
        if (random.nextInt(3) > 0) {
            return was.committed();
        }
        var open = List.copyOf(was.history().tailMap(was.committed(), true).keySet());
        return open.isEmpty() ? was.committed() : open.get(random.nextInt(open.size()));
    }

    private Payload payload(long zxid) {
        Txn txn =
                switch (random.nextInt(6)) {
                    case 0 -> new Txn.Rejected(Code.NO_NODE);
                    case 1 -> {
                        byte[] password = new byte[16];
                        random.nextBytes(password);
                        yield new Txn.CreateSession(4000 + random.nextInt(1000), password);
                    }
                    default -> {
                        byte[] data = new byte[random.nextInt(8) == 0 ? 900 : random.nextInt(60)];
                        random.nextBytes(data);
                        yield new Txn.Create(
                                "/n" + Long.toHexString(zxid) + "-" + random.nextInt(1000),
                                data,
                                Acl.OPEN,
                                0);
                    }
                };
        return codec.encode(new TxnHeader(0, MYID, 1, zxid, 1_000_000 + random.nextInt(1000)), txn);
    }

    private void truncate() throws IOException {
        Moment was = latest();
        var open = List.copyOf(was.history().tailMap(was.committed(), true).keySet());
        if (open.isEmpty() || was.committed() < store().checkpointZxid()) {
            return;
        }
        long zxid = open.get(random.nextInt(open.size()));
        var jobs = List.of(ordered(new DiskOp.Truncate(zxid)));
        moments.add(
                was.withHistory(new TreeMap<>(was.history().headMap(zxid, true)), was.committed()));
        perform(jobs);
        // A new leader follows. Its transactions must not reuse the removed zxids.
        newEpoch();
    }

    void flush() throws IOException, InterruptedException {
        Moment was = latest();
        long stored = store().flush(was.tree(was.committed()));
        assertTrue(stored >= was.committed());
        store().trimHistory();
        store().diskOperations().perform(List.of(new DiskOperations.TrimLog(stored)), _ -> {});
    }

    /// Installs a snapshot of a leader that is ahead: it has everything that is committed here, and
    /// more.
    void install() throws IOException {
        newEpoch();
        Moment was = latest();
        var history = new TreeMap<>(was.history().headMap(was.committed(), true));
        long zxid = Zxid.of(was.current(), 0);
        for (int i = 0; i < 1 + random.nextInt(4); i++) {
            zxid++;
            history.put(zxid, payload(zxid));
        }
        Moment then = was.withHistory(history, zxid);
        var changes = new ArrayList<StateChange>();
        then.tree(zxid).diff(null, changes::add);
        SnapshotReceiver receiver = store().receiveSnapshot(zxid);
        for (StateChange change : changes) {
            receiver.accept(change);
        }
        assertEquals(then.tree(zxid).digest(), Objects.requireNonNull(receiver.finish()).digest());
        var jobs = List.of(ordered(new DiskOp.InstallSnapshot(zxid)));
        moments.add(then);
        perform(jobs);
    }

    private DiskOperations.MemberOp ordered(DiskOp op) {
        return new DiskOperations.MemberOp(++operationId, op);
    }

    private void perform(List<? extends DiskOperations.Job> jobs) throws IOException {
        long first = operationId - jobs.size();
        int before = moments.size() - 1 - jobs.size();
        store().diskOperations()
                .perform(
                        jobs,
                        done -> confirmed = Math.max(confirmed, before + (int) (done - first)));
        assertEquals(moments.size() - 1, confirmed, "everything must be confirmed");
    }

    static void assertSame(Payload expected, Payload actual) {
        assertArrayEquals(expected.bytes(), actual.bytes());
        assertEquals(expected.header(), actual.header());
    }
}
