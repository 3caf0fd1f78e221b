package dev.ensemble.server.zookeeper.files;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.Tree;

import org.apache.zookeeper.data.Stat;
import org.apache.zookeeper.server.DataTree;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/// ZooKeeper's own code reads an exported tree completely.
final class ZooKeeperExportTest {
    private static final String TTL_NODES = "zookeeper.extendedTypesEnabled";

    @TempDir Path directory;

    @BeforeEach
    void allowTtlNodes() {
        System.setProperty(TTL_NODES, "true");
    }

    @AfterEach
    void forgetTtlNodes() {
        System.clearProperty(TTL_NODES);
    }

    /// Returns the tree that a ZooKeeper server loads from this directory.
    private static DataTree load(Path dataDir, Map<Long, Integer> sessions) throws IOException {
        var tree = new DataTree();
        var files = new FileTxnSnapLog(dataDir.toFile(), dataDir.toFile());
        try {
            files.restore(tree, sessions, (_, _, _) -> {});
        } finally {
            files.close();
        }
        return tree;
    }

    private static SortedMap<String, String> dump(DataTree tree) throws Exception {
        var lines = new TreeMap<String, String>();
        var open = new ArrayDeque<String>(List.of("/"));
        while (!open.isEmpty()) {
            String path = open.pop();
            if (path.equals("/zookeeper/config")) {
                continue;
            }
            var stat = new Stat();
            tree.getChildren(path, stat, null)
                    .forEach(name -> open.push((path.equals("/") ? "" : path) + "/" + name));
            byte[] data = tree.getData(path, stat, null);
            String acl = tree.getACL(path, new Stat()).toString();
            lines.put(path, ZooKeeperDataWriter.line(path, data, acl, stat));
        }
        return lines;
    }

    @Test
    void pinnedContainerIsExportedAsPersistent() throws Exception {
        var changes =
                new Txn.Multi(
                        List.of(
                                new Txn.Create("/plain", null, Acl.OPEN, Owner.CONTAINER),
                                new Txn.Create("/pinned", null, Acl.OPEN, Owner.CONTAINER),
                                new Txn.SetAcl("/pinned", Acl.OPEN, Owner.PINNED_ACL_VERSION)));
        Tree tree = Tree.initial().apply(1, new TxnHeader(0, 0, 0, 0, 0), changes).tree();
        assertEquals(1, ZooKeeperExport.write(tree, directory, (_, _) -> {}).containers());
        assertEquals(Set.of("/plain"), load(directory, new HashMap<>()).getContainers());
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.4.14", "3.9.5"})
    void everyFieldOfEveryZnodeIsExported(String version) throws Exception {
        Tree tree =
                ZooKeeperImportTest.read(Path.of("src/test/resources/zookeeper", version, "data"))
                        .tree();
        ZooKeeperExport export = ZooKeeperExport.write(tree, directory, (_, _) -> {});
        assertEquals(1, export.sessions());
        assertEquals(0, export.endedSessions());
        assertEquals(version.equals("3.9.5"), export.ttlNodes() > 0);
        var sessions = new HashMap<Long, Integer>();
        DataTree found = load(directory, sessions);
        assertEquals(ZooKeeperImportTest.dump(tree), dump(found));
        assertEquals(export.zxid(), found.lastProcessedZxid);
        assertEquals(
                Map.of(
                        ZooKeeperImportTest.session(tree).id(),
                        ZooKeeperImportTest.session(tree).timeoutMillis()),
                sessions);
        // Importing it again gives the same tree.
        Tree back = ZooKeeperImportTest.read(directory).tree();
        assertEquals(ZooKeeperImportTest.dump(tree), ZooKeeperImportTest.dump(back));
        assertEquals(found.getTreeDigest(), TreeDigest.of(back));
        assertThrows(
                FileAlreadyExistsException.class,
                () -> ZooKeeperExport.write(tree, directory, (_, _) -> {}));
    }

    @Test
    void exportsLargeValuesAndEndsNewSessions() throws Exception {
        byte[] large = new byte[1 << 20];
        large[large.length - 1] = 7;
        long zxid = Zxid.of(5, 1);
        Tree tree =
                Tree.initial()
                        .apply(
                                zxid,
                                new TxnHeader(0, 1, 1, 1, 1),
                                new Txn.CreateSession(9, new byte[Session.PASSWORD_BYTES]))
                        .tree();
        long session = Session.id(1, zxid);
        var header = new TxnHeader(session, 1, 1, 2, 2);
        tree = tree.apply(zxid + 1, header, new Txn.Create("/日本", large, Acl.OPEN, 0)).tree();
        tree = tree.apply(zxid + 2, header, new Txn.Create("/e", null, Acl.OPEN, session)).tree();
        ZooKeeperExport export = ZooKeeperExport.write(tree, directory, (_, _) -> {});
        // ZooKeeper computes passwords from session ids, so it would reject this client's password.
        assertEquals(1, export.endedSessions());
        assertTrue(Zxid.epoch(export.zxid()) > Zxid.epoch(tree.zxid()));
        var sessions = new HashMap<Long, Integer>();
        DataTree found = load(directory, sessions);
        assertEquals(Map.of(), sessions);
        assertNull(found.getNode("/e"));
        assertEquals(7, found.getData("/日本", new Stat(), null)[large.length - 1]);
        assertEquals(
                Long.toString(Zxid.epoch(export.zxid())),
                Files.readString(directory.resolve("version-2/acceptedEpoch")));
    }
}
