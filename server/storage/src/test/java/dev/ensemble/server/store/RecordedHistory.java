package dev.ensemble.server.store;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.history.PastZnodes;
import dev.ensemble.server.history.Undo;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.AclRules;
import dev.ensemble.server.model.ClientStamp;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.session.StampedSessions;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.HistoryLimits;
import dev.ensemble.server.store.history.ZnodeState;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Subtree;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.request.Edit;
import dev.ensemble.server.tree.request.EditBatch;
import dev.ensemble.server.tree.request.TenantChange;
import dev.ensemble.server.tree.request.TxnPreparer;
import dev.ensemble.server.zab.DiskOp;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;

/// A store with history on a simulated disk. Commits writes as a leader does, and remembers every
/// version of the tree and every change, to compare history with.
final class RecordedHistory {
    static final HistoryLimits UNLIMITED = new HistoryLimits(1L << 40, Long.MAX_VALUE);

    private static final TxnPreparer PREPARER =
            new TxnPreparer(AclRules.PERMIT_ALL, new TxnPreparer.Options(false, true, false));

    /// A change as history must report it.
    ///
    /// @param address null for a write of the server
    record Seen(long zxid, String path, String before, String after, @Nullable String address) {}

    final CrashingDisk disk = new CrashingDisk();
    final NavigableMap<Long, Tree> trees = new TreeMap<>();
    final NavigableMap<Long, Long> zxidByTime = new TreeMap<>();
    final List<Seen> changes = new ArrayList<>();
    final Store store;
    long nowMillis = 1_000_000;

    private final Random random;
    private final TxnCodec codec = new TxnCodec();
    private final StampedSessions stamps = new StampedSessions();
    private final int[] addresses = {1, 2, 3};
    private long lastZxid = Zxid.of(1, 0);

    RecordedHistory(long seed) throws IOException {
        random = new Random(seed);
        store =
                Store.open(
                        disk,
                        directory -> FileCheckpointEngine.open(disk, directory),
                        1,
                        HashKey.KNOWN,
                        TestStoreOptions.TINY,
                        random::nextLong);
        store.undoFiles().setLimits(UNLIMITED);
        trees.put(Zxid.NONE, store.recovered().tree());
    }

    Tree tree() {
        return trees.lastEntry().getValue();
    }

    Tree treeAt(long zxid) {
        return trees.floorEntry(zxid).getValue();
    }

    /// Commits random writes on few paths, with checkpoints and new epochs between them.
    void work(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            int client = random.nextInt(addresses.length);
            switch (random.nextInt(60)) {
                case 0, 1 -> checkpoint();
                case 2 -> newEpoch();
                case 3 -> addresses[client] += addresses.length;
                case 4, 5 -> deleteAll(client, randomPath());
                case 6, 7, 8, 9, 10, 11 ->
                        write(client, new Request.Multi(List.of(randomWrite(), randomWrite())));
                case 12, 13, 14 ->
                        write(
                                client,
                                new Request.SetAcl(
                                        randomPath(),
                                        List.of(new Acl(1 + random.nextInt(3), Id.ANYONE)),
                                        -1));
                default -> write(client, randomWrite());
            }
        }
    }

    String randomPath() {
        var path = new StringBuilder();
        for (int depth = random.nextInt(3); depth >= 0; depth--) {
            // As plain text, "/a-é" sorts between "/a" and "/a/a".
            path.append(random.nextBoolean() ? "/a" : "/a-é");
        }
        return path.toString();
    }

    private Request.Write randomWrite() {
        String path = randomPath();
        byte[] data =
                random.nextInt(10) == 0
                        ? null
                        : ("v" + random.nextInt(1000))
                                .repeat(1 + random.nextInt(20))
                                .getBytes(StandardCharsets.UTF_8);
        if (tree().find(path) == null || random.nextInt(6) == 0) {
            if (tree().find(path) == null && random.nextInt(4) == 0) {
                return random.nextBoolean()
                        ? new Request.Create(Request.CreateOp.CONTAINER, path, data, Acl.OPEN, 4, 0)
                        : new Request.Create(
                                Request.CreateOp.TTL,
                                path,
                                data,
                                Acl.OPEN,
                                5,
                                1 + random.nextInt(2));
            }
            return new Request.Create(
                    Request.CreateOp.CREATE,
                    path,
                    data,
                    Acl.OPEN,
                    tree().find(path) == null ? 0 : 2,
                    0);
        }
        return random.nextInt(3) == 0
                ? new Request.Delete(path, -1)
                : new Request.SetData(path, data, -1);
    }

    void create(int client, String path, String data) throws IOException {
        int flags = path.endsWith("-") ? 2 : 0;
        write(
                client,
                new Request.Create(
                        Request.CreateOp.CREATE,
                        path,
                        data.getBytes(StandardCharsets.UTF_8),
                        Acl.OPEN,
                        flags,
                        0));
    }

    void deleteAll(int client, String path) throws IOException {
        for (String each : Subtree.paths(tree(), path).toList()) {
            write(client, new Request.Delete(each, -1));
        }
    }

    void write(int client, Request.Write request) throws IOException {
        long session = Session.localId(1, client);
        List<Id> identities = List.of(new Id("ip", "10.0.0." + addresses[client]));
        Txn txn = PREPARER.prepare(request, session, 0, identities, nowMillis, tree());
        commit(
                new TxnHeader(session, 1, 1, 1, ++nowMillis, stamps.stamp(session, identities)),
                txn,
                identities);
    }

    /// Commits the operator's change of a tenant.
    void change(TenantChange change) throws IOException {
        commitAsServer(((TenantChange.Decision.Propose) change.decide(tree())).txn());
    }

    void commitAsServer(Txn txn) throws IOException {
        commit(new TxnHeader(0, 0, 0, 0, ++nowMillis), txn, List.of(new Id("ip", "127.0.0.1")));
    }

    /// Commits a transaction of a client's session without any check.
    void commit(int client, Txn txn) throws IOException {
        commit(
                new TxnHeader(Session.localId(1, client), 1, 1, 1, ++nowMillis),
                txn,
                List.of(new Id("ip", "10.0.0." + addresses[client])));
    }

    /// Applies the steps of an undo in windows of this size, and returns the paths it skipped.
    List<String> undo(Undo undo, long windowBytes) throws IOException {
        var skipped = new ArrayList<String>();
        for (boolean existing : new boolean[] {true, false}) {
            String next = null;
            do {
                var edits = new ArrayList<Edit>();
                next =
                        undo.steps(
                                store.openHistory(),
                                existing ? PastZnodes.CHILDREN_FIRST : PastZnodes.PARENTS_FIRST,
                                next,
                                windowBytes,
                                new Undo.Steps() {
                                    @Override
                                    public void edit(Edit edit) {
                                        edits.add(edit);
                                    }

                                    @Override
                                    public void outdated(Edit edit) {
                                        skipped.add(edit.path());
                                    }
                                });
                edits.removeIf(edit -> existing != Undo.changesExisting(edit));
                edit(edits, undo.planZxid(), skipped);
            } while (next != null);
        }
        return skipped.stream().distinct().toList();
    }

    void edit(List<Edit> edits, long planZxid, List<String> skipped) throws IOException {
        List<Id> identities = List.of(new Id("ip", "127.0.0.1"));
        var batch =
                new EditBatch(
                        edits,
                        identities,
                        ClientStamp.encode("undo", "127.0.0.1", "admin token"),
                        planZxid);
        EditBatch.Decision decision = batch.decide(PREPARER, tree(), nowMillis);
        for (int i = 0; i < decision.codes().size(); i++) {
            if (decision.codes().get(i) != Code.OK) {
                skipped.add(edits.get(i).path());
            }
        }
        if (decision.txn() != null) {
            commit(
                    new TxnHeader(0, 0, 0, 0, ++nowMillis, batch.stamp()),
                    decision.txn(),
                    identities);
        }
    }

    private void commit(TxnHeader header, Txn txn, List<Id> identities) throws IOException {
        long zxid = ++lastZxid;
        Payload payload = codec.encode(header, txn);
        stamps.proposed(payload, identities);
        perform(new DiskOp.Append(zxid, payload, tree().zxid()));
        Tree before = tree();
        for (Txn part : txn instanceof Txn.Multi multi ? multi.parts() : List.of(txn)) {
            Tree after = before.apply(zxid, header, part).tree();
            String path =
                    switch (part) {
                        case Txn.Create create -> create.path();
                        case Txn.Delete delete -> delete.path();
                        case Txn.SetData set -> set.path();
                        case Txn.SetAcl set -> set.path();
                        default -> null;
                    };
            if (path != null) {
                changes.add(
                        new Seen(
                                zxid,
                                path,
                                text(before, path),
                                text(after, path),
                                identities.getFirst().id()));
            }
            before = after;
        }
        trees.put(zxid, tree().apply(zxid, header, txn).tree());
        zxidByTime.put(header.timeMillis(), zxid);
        store.oldVersions().setNewest(tree());
    }

    void perform(DiskOp op) throws IOException {
        store.diskOperations().perform(List.of(new DiskOperations.MemberOp(0, op)), _ -> {});
    }

    /// Appends an entry that is never committed and truncates it, as after a leader change.
    void newEpoch() throws IOException {
        var lost = new Txn.Create("/never", null, Acl.OPEN, 0);
        perform(
                new DiskOp.Append(
                        lastZxid + 1,
                        codec.encode(new TxnHeader(1, 1, 1, 1, nowMillis), lost),
                        tree().zxid()));
        perform(new DiskOp.Truncate(tree().zxid()));
        lastZxid = Zxid.of(Zxid.epoch(lastZxid) + 1, 0);
        stamps.clear();
    }

    void checkpoint() throws IOException {
        store.flush(tree());
        trim();
    }

    void trim() throws IOException {
        store.trimHistory();
        store.diskOperations()
                .perform(List.of(new DiskOperations.TrimLog(store.checkpointZxid())), _ -> {});
    }

    /// Returns the checkpoint and log files with this suffix, oldest first.
    List<String> files(String suffix) {
        return disk.list(Disk.ROOT).stream()
                .flatMap(directory ->
                        disk.list(directory).stream().map(name -> directory + "/" + name))
                .filter(name -> name.endsWith(suffix))
                .toList();
    }

    static String text(Tree tree, String path) {
        Stat stat = tree.stat(path);
        return stat == null
                ? "absent"
                : Arrays.toString(tree.data(path)) + tree.acl(path) + " v" + stat.version();
    }

    static String text(@Nullable ZnodeState znode) {
        return znode == null
                ? "absent"
                : Arrays.toString(znode.data()) + znode.acl() + " v" + znode.version();
    }

    /// Returns data, ACLs and kinds of a subtree, by path.
    static Map<String, String> content(Tree tree, String top) {
        var content = new TreeMap<String, String>();
        Subtree.paths(tree, top)
                .forEach(path ->
                        content.put(
                                path,
                                Arrays.toString(tree.data(path))
                                        + tree.acl(path)
                                        + tree.owner(path)));
        return content;
    }

    static int nextSequenceNumber(Tree tree, String path) {
        return tree.storedZnode(path).childrenCreated();
    }
}
