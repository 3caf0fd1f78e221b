package dev.ensemble.server.zookeeper.files;

import dev.ensemble.server.memory.HeapCheck;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// The data of ZooKeeper servers as an Ensemble tree, with the same zxids, sessions and ephemerals.
///
/// @param tree the tree after the last transaction
/// @param from the server that the data comes from
/// @param afterEpoch Ensemble must begin with a later epoch than this one. Clients have seen this
///   epoch, or new sessions in it could get the id of an imported one
/// @param notes notes for the user: what was ignored or dropped, and why
public record ZooKeeperImport(
        Tree tree, ZooKeeperDataDir from, long afterEpoch, List<String> notes) {
    /// Position of the epoch in the session ids of Ensemble, see
    /// [dev.ensemble.server.model.Session#id(int, long)].
    private static final int EPOCH_SHIFT = 32;

    private static final long EPOCH_MASK = 0x7f_ffffL;

    /// Upper bits of the owner of a TTL node in ZooKeeper 3.5.3.
    private static final long TTL_PREFIX_OF_3_5_3 = 0x80_0000L;

    private static final int TTL_BITS = 40;

    /// Maximum number of paths that a note lists.
    private static final int MAX_LISTED = 3;

    /// @param owner myid of the member that owns the sessions until their clients connect
    /// @param keepsSessions whether the sessions are preserved
    /// @param acceptsMissing whether to continue if files are missing
    /// @param heap limits the size of the tree
    public record Options(
            int owner, boolean keepsSessions, boolean acceptsMissing, HeapCheck heap) {
        public Options(int owner, boolean keepsSessions, boolean acceptsMissing) {
            this(owner, keepsSessions, acceptsMissing, HeapCheck.ofThisProcess());
        }
    }

    /// Reads the server with the newest data: the one that ZooKeeper would elect as leader if these
    /// servers were started.
    ///
    /// @throws CorruptFileException if a required file is corrupt
    /// @throws MissingDataException if files are missing and the options do not accept that
    public static ZooKeeperImport read(
            List<ZooKeeperDataDir> servers, HashKey key, Options options, ProgressListener progress)
            throws IOException {
        ZooKeeperDataDir newest = servers.stream().max(ZooKeeperDataDir.byHistory()).orElseThrow();
        var missingLogs = new ArrayList<String>();
        for (ZooKeeperDataDir each : servers) {
            String missing = each.missingLog();
            if (missing != null) {
                if (!options.acceptsMissing()) {
                    throw new MissingLogException(missing);
                }
                missingLogs.add(missing);
            }
        }

        ImportedHistory history =
                newest.read(
                        key, options.heap(), options.acceptsMissing(), Long.MAX_VALUE, progress);
        history.notes().addAll(missingLogs);
        long afterEpoch = newest.acceptedEpoch();
        for (ZooKeeperDataDir each : servers) {
            afterEpoch = Math.max(afterEpoch, each.acceptedEpoch());
        }
        Completed completed = complete(history, afterEpoch, options);
        return new ZooKeeperImport(
                completed.tree(), newest, completed.afterEpoch(), completed.notes());
    }

    /// Reads the state of a server as of a zxid that its log contains. The server may be running.
    ///
    /// @throws MissingDataException if its newest snapshot has later changes
    public static Tree readAt(ZooKeeperDataDir server, long zxid, HashKey key) throws IOException {
        return complete(
                        server.read(
                                key,
                                HeapCheck.ofThisProcess().forMirror(),
                                false,
                                zxid,
                                (_, _) -> {}),
                        0,
                        new Options(1, true, false))
                .tree();
    }

    /// A tree with everything that a member needs. The fields are those of [ZooKeeperImport].
    public record Completed(Tree tree, long afterEpoch, List<String> notes) {}

    /// Completes the tree of a mirror, once mirroring has stopped.
    ///
    /// @param mirrored the tree with its sessions
    /// @param epoch highest epoch that the mirrored ensemble has reported
    /// @param owner myid of the member that owns the sessions until their clients connect
    public static Completed complete(Tree mirrored, long epoch, int owner) {
        var replay = new FuzzySnapshotReplay(new Tree.Loader(mirrored));
        mirrored.forEachSession(
                session -> replay.putSession(session.id(), session.timeoutMillis()));
        var history = new ImportedHistory(replay, mirrored.zxid(), true);
        try {
            return complete(
                    history,
                    Math.max(epoch, Zxid.epoch(mirrored.zxid())),
                    new Options(owner, true, true));
        } catch (MissingDataException e) {
            throw new IllegalStateException(e); // Missing data is accepted.
        }
    }

    private static Completed complete(ImportedHistory history, long firstEpoch, Options options)
            throws MissingDataException {
        long afterEpoch = firstEpoch;
        Tree whole = history.replay().tree().finish();
        checkAcls(whole, history);
        checkDigest(whole, history);
        Map<Long, Integer> sessions = history.replay().sessions();
        var tree = new Tree.Loader(whole);
        dropEphemerals(tree, sessions.keySet(), history);
        tree.recountQuotaUsage();
        for (Map.Entry<Long, Integer> session : sessions.entrySet()) {
            long id = session.getKey();
            if (Owner.isSession(id)) {
                if (options.keepsSessions()) {
                    afterEpoch = Math.max(afterEpoch, (id >>> EPOCH_SHIFT) & EPOCH_MASK);
                }
                tree.accept(
                        new StateChange.PutSession(
                                ZooKeeperSessions.session(
                                        id, session.getValue(), options.owner())));
            }
        }
        tree.accept(new StateChange.SetZxid(history.last()));
        return new Completed(tree.finish(), afterEpoch, List.copyOf(history.notes()));
    }

    /// Checks for missing ACLs. A snapshot may lack the ACL of a znode whose transaction is not in
    /// the log (ZOOKEEPER-4846). Such a znode must not become open to everybody.
    private static void checkAcls(Tree tree, ImportedHistory history) throws MissingDataException {
        if (tree.acls().stream().noneMatch(FuzzySnapshotReplay::isMissing)) {
            return;
        }
        var paths = new ArrayList<String>();
        tree.diff(
                null,
                change -> {
                    if (change instanceof StateChange.PutZnode znode
                            && FuzzySnapshotReplay.isMissing(znode.acl())) {
                        paths.add(znode.path());
                    }
                });
        history.reportMissing(
                "the ACLs of "
                        + listed(paths)
                        + " are missing in the snapshot: only the superuser can use these znodes");
    }

    /// Compares the digests, and only adds a note if they differ. ZooKeeper also logs a digest
    /// mismatch and continues: some versions count a parent's changes differently when they apply a
    /// transaction a second time.
    private static void checkDigest(Tree tree, ImportedHistory history) {
        Long expected = history.digest();
        if (expected != null) {
            boolean same = TreeDigest.sums(tree).matches(expected);
            history.notes()
                    .add(
                            same
                                    ? "the digest of all znodes matches the one that ZooKeeper"
                                            + " logged"
                                    : "WARNING: the digest of all znodes differs from the one that"
                                            + " ZooKeeper logged. Compare with the data of another"
                                            + " server");
        }
    }

    /// Drops ephemerals without a session, as ZooKeeper does at each start.
    private static void dropEphemerals(
            Tree.Loader tree, Set<Long> sessions, ImportedHistory history) {
        var gone = new ArrayList<String>();
        var unfit = new ArrayList<String>();
        var timed = new TreeMap<String, Long>();
        tree.forEachOwner((path, owner) -> {
            if (owner == Owner.CONTAINER || (sessions.contains(owner) && Owner.isSession(owner))) {
                return;
            }
            if (Owner.isTtl(owner)) {
                // Session ids of servers before 3.4.6 may begin like this too (ZOOKEEPER-1622).
                if (Owner.ofTtl(Owner.ttlMillis(owner)) != owner) {
                    unfit.add(path);
                }
            } else if (owner >>> TTL_BITS == TTL_PREFIX_OF_3_5_3) {
                timed.put(path, Owner.ofTtl(Owner.ttlMillis(owner)));
            } else {
                gone.add(path);
            }
        });
        timed.forEach(tree::putOwner);
        Collections.sort(gone);
        Collections.sort(unfit);
        for (List<String> paths : List.of(gone, unfit)) {
            for (String path : paths) {
                tree.removeSubtree(path);
                tree.raiseChildCounters(Paths.parent(path), 0, history.last());
            }
        }
        if (!gone.isEmpty()) {
            history.notes().add("dropped, because their sessions have expired: " + listed(gone));
        }
        if (!unfit.isEmpty()) {
            history.notes()
                    .add(
                            "dropped with their sessions (session ids of ZooKeeper before 3.4.6"
                                    + " look like TTL nodes): "
                                    + listed(unfit));
        }
        if (!timed.isEmpty()) {
            history.notes()
                    .add(
                            "TTL nodes of ZooKeeper 3.5.3, kept as TTL nodes: "
                                    + listed(List.copyOf(timed.keySet())));
        }
    }

    private static String listed(List<String> paths) {
        int more = paths.size() - MAX_LISTED;
        return String.join(", ", paths.subList(0, Math.min(MAX_LISTED, paths.size())))
                + (more > 0 ? " and " + more + " more" : "");
    }
}
