package dev.ensemble.server.zookeeper.files;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.memory.HeapCheck;
import dev.ensemble.server.memory.HeapLayout;
import dev.ensemble.server.memory.HeapTooSmallException;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.LongStream;

/// Loading a fuzzy snapshot and applying its transactions again gives the tree that the server had.
final class FuzzySnapshotReplayTest {
    private static final int TXNS = 120;
    private static final List<String> NAMES = List.of("a", "b", "c");

    /// The tree after each transaction, beginning with the empty tree.
    private final List<Tree> trees = new ArrayList<>(List.of(Tree.initial()));

    private final List<Map<Long, Integer>> sessions = new ArrayList<>(List.of(Map.of()));
    private final List<ZooKeeperTxn> txns = new ArrayList<>();
    private final Random random;

    FuzzySnapshotReplayTest() {
        random = new Random(0);
    }

    static LongStream seeds() {
        return LongStream.range(0, Long.getLong("ensemble.seeds", 150));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void transactionsAlreadyInTheSnapshotAreHarmless(long seed) {
        random.setSeed(seed);
        for (long zxid = 1; zxid <= TXNS; zxid++) {
            int session = random.nextInt(1, 4);
            apply(new ZooKeeperTxn(session, 0, zxid, 1000 + zxid, change(session), null));
        }
        int from = random.nextInt(TXNS);
        var replay = new FuzzySnapshotReplay(HashKey.KNOWN, HeapCheck.ofThisProcess());
        sessions.get(from).forEach(replay::putSession);
        int until = write(from, replay);
        int end = random.nextInt(until, TXNS + 1);
        txns.subList(from, end).forEach(replay::apply);
        assertEquals(Map.of(), replay.orphans());
        assertEquals(sessions.get(end), replay.sessions());
        replay.tree().accept(new StateChange.SetZxid(end));
        Tree found = replay.tree().finish();
        assertEquals(
                String.join("\n", ZooKeeperImportTest.dump(trees.get(end)).values()),
                String.join("\n", ZooKeeperImportTest.dump(found).values()));
        assertEquals(trees.get(end).digest(), found.digest());
    }

    @Test
    void dataBeyondTheHeapIsOnlyMeasured() {
        var small = new HeapCheck(new HeapLayout(16 << 20), HeapLayout.Clients.NONE, 1);
        var replay = new FuzzySnapshotReplay(HashKey.KNOWN, small);
        byte[] data = new byte[1_000_000];
        for (int i = 0; i < 100; i++) {
            replay.putZnode(
                    new StateChange.PutZnode("/" + i, data, Acl.OPEN, 1, 1, 1, 1, 1, 0, 0, 0, 0));
        }
        for (int i = 0; i < 50; i++) {
            replay.apply(
                    new ZooKeeperTxn(
                            1, 0, 2 + i, 1, new ZooKeeperTxn.SetData("/99", data, i), null));
        }
        replay.apply(new ZooKeeperTxn(1, 0, 60, 1, new ZooKeeperTxn.Delete("/98"), null));

        assertTrue(replay.tree().heapBytes() < 16 << 20);
        var e = assertThrows(HeapTooSmallException.class, () -> replay.requireLoaded(small));
        assertTrue(String.valueOf(e.getMessage()).contains("the znodes need 100 MiB"), e::toString);
    }

    private void apply(ZooKeeperTxn txn) {
        var replay = new FuzzySnapshotReplay(new Tree.Loader(trees.getLast()));
        sessions.getLast().forEach(replay::putSession);
        replay.apply(txn);
        replay.tree().accept(new StateChange.SetZxid(txn.zxid()));
        trees.add(replay.tree().finish());
        sessions.add(new HashMap<>(replay.sessions()));
        txns.add(txn);
    }

    /// Writes a snapshot as `DataTree.serialize` does: first the ACLs, then each znode with the
    /// children that it has when it is reached.
    ///
    /// Returns the last transaction of which the snapshot may contain some change.
    private int write(int from, FuzzySnapshotReplay replay) {
        var known = new HashSet<>(trees.get(from).acls());
        int now = from;
        var open = new ArrayDeque<String>(List.of("/"));
        while (!open.isEmpty()) {
            String path = open.pop();
            Map<String, StateChange.PutZnode> znodes = znodes(trees.get(now));
            StateChange.PutZnode znode = znodes.get(path);
            if (znode != null) {
                List<Acl> acl = znode.acl();
                replay.putZnode(
                        new StateChange.PutZnode(
                                path,
                                znode.data(),
                                known.contains(acl) ? acl : FuzzySnapshotReplay.missingAcl(1),
                                znode.czxid(),
                                znode.mzxid(),
                                znode.pzxid(),
                                znode.ctime(),
                                znode.mtime(),
                                znode.version(),
                                znode.aversion(),
                                znode.childrenCreated(),
                                znode.owner()));
                String prefix = path.equals("/") ? path : path + "/";
                Objects.requireNonNull(trees.get(now).children(path))
                        .forEach(name -> open.push(prefix + name));
            }
            now = Math.min(TXNS, now + random.nextInt(4));
        }
        return now;
    }

    private static Map<String, StateChange.PutZnode> znodes(Tree tree) {
        var znodes = new HashMap<String, StateChange.PutZnode>();
        tree.diff(
                null,
                change -> {
                    if (change instanceof StateChange.PutZnode znode) {
                        znodes.put(znode.path(), znode);
                    }
                });
        return znodes;
    }

    /// Returns a random change that is possible now.
    private ZooKeeperTxn.Change change(long session) {
        Tree now = trees.getLast();
        var paths =
                new ArrayList<>(
                        znodes(now).keySet().stream()
                                .filter(path -> !path.startsWith("/zookeeper"))
                                .sorted()
                                .toList());
        while (true) {
            String path = paths.get(random.nextInt(paths.size()));
            var stat = Objects.requireNonNull(now.stat(path));
            String child =
                    (path.equals("/") ? "" : path) + "/" + NAMES.get(random.nextInt(NAMES.size()));
            boolean isFree = now.stat(child) == null && stat.ephemeralOwner() == 0;
            switch (random.nextInt(9)) {
                case 0, 1, 2 -> {
                    if (isFree) {
                        return create(child, Owner.NONE, now);
                    }
                }
                case 3 -> {
                    List<Long> alive = List.copyOf(sessions.getLast().keySet());
                    if (isFree && !alive.isEmpty()) {
                        return create(child, alive.get(random.nextInt(alive.size())), now);
                    }
                }
                case 4, 5 -> {
                    if (stat.numChildren() == 0 && !path.equals("/")) {
                        return new ZooKeeperTxn.Delete(path);
                    }
                }
                case 6 -> {
                    return new ZooKeeperTxn.SetData(
                            path, new byte[random.nextInt(9)], stat.version() + 1);
                }
                case 7 -> {
                    return new ZooKeeperTxn.SetAcl(path, acl(), stat.aversion() + 1);
                }
                default -> {
                    return random.nextBoolean()
                            ? new ZooKeeperTxn.CreateSession(random.nextInt(1, 9))
                            // Servers before 3.6 do not log the paths. An ephemeral that was
                            // deleted before the snapshot reached it is then unknown, and its
                            // parent keeps its old pzxid, in ZooKeeper as well.
                            : new ZooKeeperTxn.CloseSession(now.ephemerals(session));
                }
            }
        }
    }

    private ZooKeeperTxn.Create create(String path, long owner, Tree now) {
        String parent = path.substring(0, Math.max(1, path.lastIndexOf('/')));
        int created = Objects.requireNonNull(znodes(now).get(parent)).childrenCreated() + 1;
        return new ZooKeeperTxn.Create(path, new byte[random.nextInt(5)], acl(), owner, created);
    }

    private List<Acl> acl() {
        int number = random.nextInt(6);
        return number == 0
                ? Acl.OPEN
                : List.of(new Acl(number, new Id("digest", "user" + random.nextInt(9))));
    }
}
