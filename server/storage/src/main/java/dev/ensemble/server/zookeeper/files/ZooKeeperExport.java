package dev.ensemble.server.zookeeper.files;

import dev.ensemble.server.files.AtomicFile;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;

/// Writes a tree as the `dataDir` of a ZooKeeper server: one snapshot and the two epoch files.
///
/// @param snapshot the snapshot file
/// @param zxid the snapshot's zxid. Its epoch is later than any that clients have seen from
///   Ensemble
/// @param sessions number of sessions that are preserved
/// @param endedSessions number of sessions that are closed, since ZooKeeper would not accept their
///   passwords
/// @param containers number of container znodes, which only ZooKeeper 3.5 and later understands
/// @param ttlNodes number of TTL nodes, which are lost unless the server has
///   `zookeeper.extendedTypesEnabled=true`
public record ZooKeeperExport(
        Path snapshot, long zxid, int sessions, int endedSessions, int containers, int ttlNodes) {
    private static final String VERSION_DIRECTORY = "version-2";

    /// @param directory need not exist, and must hold no ZooKeeper data
    /// @throws FileAlreadyExistsException if it holds ZooKeeper data
    public static ZooKeeperExport write(Tree tree, Path directory, ProgressListener progress)
            throws IOException {
        long epoch = Zxid.epochAfterDataLoss(Zxid.epoch(tree.zxid()), System.currentTimeMillis());
        return write(tree, directory, epoch, epoch, progress);
    }

    /// Writes the tree as the beginning of a given epoch.
    ///
    /// @param acceptedEpoch ZooKeeper's next leader takes a later one
    public static ZooKeeperExport write(
            Tree tree, Path directory, long epoch, long acceptedEpoch, ProgressListener progress)
            throws IOException {
        Path files = directory.resolve(VERSION_DIRECTORY);
        if (Files.exists(files)) {
            try (Stream<Path> found = Files.list(files)) {
                if (found.findAny().isPresent()) {
                    throw new FileAlreadyExistsException(
                            files + " is not empty. Nothing was changed; choose another directory");
                }
            }
        }
        Files.createDirectories(files);
        var loader = new Tree.Loader(tree);
        long zxid = Zxid.of(epoch, 0);
        int ended = endSessions(tree, loader, zxid);
        // ZooKeeper writes its own members into this znode.
        loader.accept(
                new StateChange.PutZnode(
                        Paths.CONFIG,
                        new byte[0],
                        Acl.READ_ONLY,
                        0,
                        0,
                        0,
                        0,
                        0,
                        0,
                        -1,
                        0,
                        Owner.NONE));
        loader.accept(new StateChange.SetZxid(zxid));
        // ZooKeeper would delete a pinned znode.
        var unpinned = new HashMap<String, Long>();
        loader.forEachOwner((path, stored) -> {
            if (tree.owner(path) != stored) {
                unpinned.put(path, tree.owner(path));
            }
        });
        unpinned.forEach(loader::putOwner);
        Tree whole = loader.finish();
        int containers = 0;
        int ttlNodes = 0;
        for (Iterator<String> paths = whole.containersAndTtlNodes(); paths.hasNext(); ) {
            long owner = whole.owner(paths.next());
            containers += owner == Owner.CONTAINER ? 1 : 0;
            ttlNodes += Owner.isTtl(owner) ? 1 : 0;
        }
        // The snapshot comes first: epoch files without a snapshot look like a server that has lost
        // its data.
        Path snapshot = files.resolve("snapshot." + Long.toHexString(zxid));
        write(snapshot, out -> SnapshotWriter.write(whole, out, progress));
        for (String name : List.of("acceptedEpoch", "currentEpoch")) {
            long value = name.equals("acceptedEpoch") ? acceptedEpoch : epoch;
            write(
                    files.resolve(name),
                    out -> out.write(Long.toString(value).getBytes(StandardCharsets.US_ASCII)));
        }
        AtomicFile.sync(files);
        AtomicFile.sync(directory);
        return new ZooKeeperExport(
                snapshot, zxid, whole.sessionCount(), ended, containers, ttlNodes);
    }

    private static int endSessions(Tree tree, Tree.Loader loader, long zxid) {
        var ended = new ArrayList<Session>();
        tree.forEachSession(session -> {
            boolean isTheirs =
                    MessageDigest.isEqual(
                            session.password(), ZooKeeperSessions.password(session.id()));
            if (!isTheirs || session.isClosing()) {
                ended.add(session);
            }
        });
        for (Session session : ended) {
            for (Iterator<String> paths = tree.ephemeralPaths(session.id()); paths.hasNext(); ) {
                String path = paths.next();
                loader.removeSubtree(path);
                loader.raiseChildCounters(Paths.parent(path), 0, zxid);
            }
            loader.accept(new StateChange.RemoveSession(session.id()));
        }
        return ended.size();
    }

    private interface Content {
        void writeTo(OutputStream out) throws IOException;
    }

    /// Writes a file atomically and syncs it to disk.
    private static void write(Path file, Content content) throws IOException {
        Path part = file.resolveSibling(file.getFileName() + ".part");
        try (OutputStream out = Files.newOutputStream(part)) {
            content.writeTo(out);
        }
        AtomicFile.sync(part);
        Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
    }
}
