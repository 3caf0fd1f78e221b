package dev.ensemble.server.migrate;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.memory.HeapCheck;
import dev.ensemble.server.memory.HeapTooSmallException;
import dev.ensemble.server.mirror.EmbeddedMirror;
import dev.ensemble.server.mirror.ZooKeeperClients;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.store.BackupVerification;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.files.MissingDataException;
import dev.ensemble.server.zookeeper.files.ZooKeeperDataDir;
import dev.ensemble.server.zookeeper.files.ZooKeeperImport;
import dev.ensemble.server.zookeeper.quorum.MirrorDigest;
import dev.ensemble.server.zookeeper.quorum.ObserverLink;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.zip.CRC32C;

/// Compares the mirrored tree with ZooKeeper's files on this host, at the same zxid. This works for
/// versions without digests, and shows that the files, from which the last writes will come, are
/// complete and readable.
final class DataCheck {
    private static final int MAX_DIFFERENCES = 3;
    private static final long LOG_DELAY_MILLIS = 200;

    private final Host host;
    private final EmbeddedMirror mirror;
    private final boolean ignoresDigest;
    private int differences;
    private long verifiedZxid;

    DataCheck(Host host, EmbeddedMirror mirror, boolean ignoresDigest) {
        this.host = host;
        this.mirror = mirror;
        this.ignoresDigest = ignoresDigest;
    }

    /// Returns the zxid up to which the local files were verified, or 0 for an observer.
    long verifiedZxid() {
        return verifiedZxid;
    }

    /// Rejects a tree that would have no room to grow in this member's heap, given the clients of
    /// the local server.
    ///
    /// @return a report of the required heap
    static String requireCapacity(Config config, Tree tree) throws StartFailure {
        var clients =
                ZooKeeperClients.ofLocalServer(config).withSessions(tree.sessionCount(), config);
        HeapCheck member = HeapCheck.ofThisProcess().with(clients.onMember(config));
        HeapCheck heap = config.membership().standalone() ? member : member.forMirror();
        try {
            heap.requireRoom(tree.heapBytes());
        } catch (HeapTooSmallException e) {
            throw Host.failure(e.getMessage() + ". ZooKeeper is unchanged");
        }
        return heap.report(tree.heapBytes()) + clients.note();
    }

    /// Returns null if the data is equal, or why the check must be repeated.
    ///
    /// @throws StartFailure if the data differs
    @Nullable String attempt() throws IOException, InterruptedException, StartFailure {
        var _ = requireCapacity(host.config(), mirror.mirrored().tree());
        if (!mirror.awaitCommit()) {
            return "ZooKeeper's leader commits nothing";
        }
        if (mirror.mirrored().digest() == MirrorDigest.DIFFERENT && !ignoresDigest) {
            throw Host.failure(
                    "the digest of all znodes differs from that of ZooKeeper's leader; ZooKeeper is"
                        + " unchanged. Compare the znodes of its servers. To continue regardless,"
                        + " add --ignore-digest");
        }
        if (!host.config().membership().declared().isVoter(host.config().myid())) {
            return null; // An observer's files are not used, and it may keep no log.
        }
        // The files are listed first, so that the newest snapshot is older than the tree.
        ZooKeeperDataDir files = host.zooKeeperFiles();
        ObserverLink.Mirrored mirrored = mirror.mirrored();
        long zxid = mirrored.tree().zxid();
        Thread.sleep(LOG_DELAY_MILLIS);
        Tree local;
        try {
            local = ZooKeeperImport.readAt(files, zxid, BackupVerification.randomKey());
        } catch (MissingDataException | NoSuchFileException e) {
            return "ZooKeeper's files cannot be read yet: " + FileProblem.describe(e);
        }
        if (local.zxid() != zxid) {
            return "the ZooKeeper server on this host is behind its leader, or not running";
        }
        if (checksum(local)
                == checksum(
                        ZooKeeperImport.complete(mirrored.tree(), mirrored.epoch(), 1).tree())) {
            verifiedZxid = zxid;
            return null;
        }
        if (++differences == MAX_DIFFERENCES) {
            throw Host.failure(
                    "ZooKeeper's files on this host differ from its leader's data at "
                            + Zxid.text(zxid)
                            + "; ZooKeeper is unchanged. Find out which server is right, and let"
                            + " the others copy its data");
        }
        return "ZooKeeper's files differ from the mirror; comparing again";
    }

    /// Covers sessions, paths, data, ACLs and versions. Omits what differs between healthy servers:
    /// `/zookeeper`, the root's data, and `pzxid`, which versions before 3.6 do not restore
    /// exactly.
    static long checksum(Tree tree) {
        long[] sum = {0};
        tree.forEachSession(session -> sum[0] += session.id());
        tree.diff(
                null,
                change -> {
                    if (change instanceof StateChange.PutZnode znode
                            && !(znode.path() + "/").startsWith(Paths.SYSTEM + "/")) {
                        var crc = new CRC32C();
                        crc.update(
                                List.of(
                                                znode.path(),
                                                znode.acl(),
                                                znode.czxid(),
                                                znode.mzxid(),
                                                znode.version(),
                                                znode.aversion(),
                                                znode.owner())
                                        .toString()
                                        .getBytes(StandardCharsets.UTF_8));
                        byte[] data = znode.data();
                        if (data != null && !znode.path().equals(Paths.ROOT)) {
                            crc.update(data);
                        }
                        sum[0] += crc.getValue();
                    }
                });
        return sum[0];
    }
}
