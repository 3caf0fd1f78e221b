package dev.ensemble.server.store.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.UnknownFieldSet;

import dev.ensemble.server.codec.StateCodec;
import dev.ensemble.server.codec.StoredZnodeReader;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.proto.StoreProto;
import dev.ensemble.server.store.DiskOperations;
import dev.ensemble.server.store.RecoveredData;
import dev.ensemble.server.store.Store;
import dev.ensemble.server.store.disk.FileSystemDisk;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.SortedStateLoader;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.DiskOp;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;

/// Stores checkpoints in RocksDB, in a real directory.
final class CheckpointStoreTest {
    @TempDir Path directory;

    private final Random random = new Random(9);
    private Tree tree = Tree.initial();
    private final List<String> paths = new ArrayList<>();
    private final List<Long> sessions = new ArrayList<>();

    private Store open() throws IOException {
        return Store.open(directory, 1, HashKey.KNOWN, StoreOptions.DEFAULT);
    }

    private static TxnHeader header(long session) {
        return new TxnHeader(session, 1, 1, 1, 1000);
    }

    private void apply(long session, Txn txn) {
        tree =
                tree.apply(tree.zxid() == 0 ? Zxid.of(1, 1) : tree.zxid() + 1, header(session), txn)
                        .tree();
    }

    /// Applies random transactions of all kinds.
    private void grow(int count) {
        for (int i = 0; i < count; i++) {
            switch (random.nextInt(10)) {
                case 0 -> {
                    byte[] password = new byte[Session.PASSWORD_BYTES];
                    random.nextBytes(password);
                    apply(0, new Txn.CreateSession(4000 + i, password));
                    sessions.add(Session.id(1, tree.zxid()));
                }
                case 1 -> {
                    if (!sessions.isEmpty()) {
                        long session = sessions.remove(random.nextInt(sessions.size()));
                        var ephemerals = tree.ephemerals(session);
                        apply(session, new Txn.CloseSession(ephemerals));
                        paths.removeAll(ephemerals);
                    }
                }
                case 2 -> {
                    var member =
                            new QuorumConfig.Server(
                                    1, "h" + i, 1, 2, QuorumConfig.Role.PARTICIPANT, null, i + 1);
                    apply(0, new Txn.Configure(new QuorumConfig("e", 0, Map.of(1, member))));
                }
                case 3, 4 -> {
                    if (!paths.isEmpty()) {
                        apply(0, new Txn.Delete(paths.remove(random.nextInt(paths.size()))));
                    }
                }
                default -> create(i);
            }
        }
    }

    private void create(int i) {
        String path = "/n" + tree.zxid() + "ü";
        boolean ephemeral = !sessions.isEmpty() && random.nextInt(3) == 0;
        long owner = ephemeral ? sessions.get(random.nextInt(sessions.size())) : 0;
        List<Acl> acl =
                random.nextBoolean() ? Acl.OPEN : List.of(new Acl(5, new Id("digest", "a" + i)));
        byte[] data = random.nextInt(5) == 0 ? null : new byte[random.nextInt(300)];
        apply(owner, new Txn.Create(path, data, acl, owner));
        if (ephemeral) {
            return;
        }
        apply(0, new Txn.SetData(path, new byte[] {1, 2}, 1));
        if (random.nextInt(4) == 0) {
            apply(0, new Txn.Create(path + "/child", null, Acl.OPEN, 0));
        } else {
            paths.add(path);
        }
    }

    private void install(Store store) throws Exception {
        SnapshotReceiver receiver = store.receiveSnapshot(tree.zxid());
        send(receiver);
        receiver.finish();
        store.diskOperations()
                .perform(
                        List.of(
                                new DiskOperations.MemberOp(1, new DiskOp.StoreEpochs(1, 1)),
                                new DiskOperations.MemberOp(
                                        2, new DiskOp.InstallSnapshot(tree.zxid()))),
                        _ -> {});
    }

    private static SnapshotReceiver.Limits limits(long batchBytes) {
        return new SnapshotReceiver.Limits(batchBytes, () -> Long.MAX_VALUE);
    }

    /// Receives the tree as a snapshot, and returns the bytes of keys and values in each ingest.
    private List<Long> ingestsOfSnapshot(long batchBytes) throws IOException {
        var ingests = new ArrayList<Long>();
        CheckpointEngine.Opener counting =
                name -> {
                    CheckpointEngine engine = opener().open(name);
                    return new CheckpointEngine() {
                        @Override
                        public void ingest(List<Change> sorted) throws IOException {
                            ingests.add(
                                    sorted.stream()
                                            .mapToLong(each ->
                                                    (long) each.key().length
                                                            + Objects.requireNonNull(each.value())
                                                                    .length)
                                            .sum());
                            engine.ingest(sorted);
                        }

                        @Override
                        public byte @Nullable [] get(byte[] key) throws IOException {
                            return engine.get(key);
                        }

                        @Override
                        public void forEach(Visitor visitor) throws IOException {
                            engine.forEach(visitor);
                        }

                        @Override
                        public void close() throws IOException {
                            engine.close();
                        }
                    };
                };
        CheckpointStore.create(FileSystemDisk.openReadOnly(directory), opener(), "state.1");
        try (CheckpointStore states =
                CheckpointStore.open(
                        FileSystemDisk.openReadOnly(directory),
                        counting,
                        "state.1",
                        HashKey.KNOWN)) {
            SnapshotReceiver receiver = states.receive(tree.zxid(), limits(batchBytes));
            send(receiver);
            receiver.finish();
        }
        return ingests;
    }

    @Test
    void manySmallZnodesOfASnapshotShareOneIngest() throws Exception {
        for (int i = 0; i < 20_000; i++) {
            apply(0, new Txn.Create("/" + i, null, Acl.OPEN, 0));
        }
        assertEquals(1, ingestsOfSnapshot(16 << 20).size());
    }

    @Test
    void batchesOfASnapshotCountNamesAndAcls() throws Exception {
        List<Acl> acl = List.of(new Acl(Acl.ALL, new Id("digest", "a".repeat(50_000))));
        for (int i = 0; i < 40; i++) {
            apply(0, new Txn.Create("/" + "n".repeat(50_000) + i, null, acl, 0));
        }
        List<Long> ingests = ingestsOfSnapshot(1 << 20);
        assertTrue(Collections.max(ingests) < (1 << 20) + 101_000, ingests.toString());
    }

    private void send(SnapshotReceiver receiver) throws IOException {
        var changes = new ArrayList<StateChange>();
        tree.diff(null, changes::add);
        for (StateChange change : changes) {
            receiver.accept(change);
        }
    }

    @Test
    void flushedDifferencesGiveTheWholeState() throws Exception {
        CheckpointStore.create(FileSystemDisk.openReadOnly(directory), opener(), "state.1");
        for (int round = 0; round < 8; round++) {
            try (CheckpointStore states = states()) {
                assertEquals(tree.zxid(), states.storedZxid());
                assertEquals(tree.digest(), states.storedTree().digest());
                assertEquals(tree.ensemble(), states.storedTree().ensemble());
                grow(60);
                assertEquals(tree.zxid(), states.flush(tree));
                grow(60);
                assertEquals(tree.zxid(), states.flush(tree));
                assertEquals(tree.zxid(), states.flush(Tree.initial()), "an older version");
            }
        }
        assertTrue(tree.znodeCount() > 50);
    }

    private CheckpointEngine.Opener opener() {
        return name -> RocksEngine.open(directory.resolve(name));
    }

    private CheckpointStore states() throws IOException {
        return CheckpointStore.open(
                FileSystemDisk.openReadOnly(directory), opener(), "state.1", HashKey.KNOWN);
    }

    @Test
    void onlyTheTreeThatWasStoredLastNeedsNoLoading() throws Exception {
        CheckpointStore.create(FileSystemDisk.openReadOnly(directory), opener(), "state.1");
        grow(60);
        try (CheckpointStore states = states()) {
            states.flush(tree);
        }
        Tree known = tree;
        try (CheckpointStore states = states(known)) {
            assertSame(known, states.storedTree());
            grow(60);
            states.flush(tree);
        }
        try (CheckpointStore states = states(known)) {
            assertEquals(tree.digest(), states.storedTree().digest());
        }
    }

    private CheckpointStore states(Tree known) throws IOException {
        return CheckpointStore.open(
                FileSystemDisk.openReadOnly(directory), opener(), "state.1", HashKey.KNOWN, known);
    }

    @Test
    void snapshotTakesThePlaceOfWhatWasThere() throws Exception {
        for (int round = 0; round < 3; round++) {
            grow(100);
            try (Store store = open()) {
                install(store);
                assertEquals(tree.zxid(), store.checkpointZxid());
            }
            try (Store store = open()) {
                RecoveredData found = store.recovered();
                assertEquals(tree.digest(), found.tree().digest());
                assertEquals(tree.zxid(), found.logEnd());
                assertEquals(tree.zxid(), found.committedZxid());
                assertEquals(tree.ensemble(), found.checkpoint().ensemble());
            }
        }
        try (var names = Files.list(directory)) {
            assertEquals(
                    List.of("CURRENT", "epochs", "identity", "lock", "log.4", "state.4"),
                    names.map(each -> each.getFileName().toString()).sorted().toList());
        }
    }

    /// The reserve is in the log directory, which is replaced when a snapshot is installed.
    @Test
    void reserveIsCreatedAgainAfterASnapshot() throws Exception {
        grow(20);
        try (Store store = open()) {
            var refill = List.of(new DiskOperations.FillReserve());
            store.diskOperations().perform(refill, _ -> {});
            assertTrue(store.isReserveComplete());
            install(store);
            assertFalse(store.isReserveComplete());
            store.diskOperations().perform(refill, _ -> {});
            assertTrue(store.isReserveComplete());
            assertTrue(Files.exists(directory.resolve("log.2/reserve.1")));
        }
    }

    /// `CURRENT` may already name its directory.
    @Test
    void snapshotThatIsBeingInstalledIsNotAbandoned() throws Exception {
        grow(20);
        CheckpointStore.create(FileSystemDisk.openReadOnly(directory), opener(), "state.1");
        try (CheckpointStore states = states()) {
            SnapshotReceiver received = states.receive(tree.zxid(), limits(1 << 20));
            send(received);
            received.finish();
            assertEquals(received, states.takeForInstall(tree.zxid()));
            states.abandon(received);
            SnapshotReceiver next = states.receive(tree.zxid(), limits(1 << 20));
            states.install(received);
            assertEquals(tree.zxid(), states.flush(tree));
            states.abandon(next);
        }
        try (var names = Files.list(directory)) {
            assertEquals(
                    List.of("state.2"), names.map(each -> each.getFileName().toString()).toList());
        }
    }

    /// The tree has the data in memory already.
    @Test
    void flushKeepsNoCopyOfTheData() throws Exception {
        grow(20);
        var ingested = new ArrayList<CheckpointEngine.Change>();
        CheckpointEngine.Opener watching =
                name -> {
                    CheckpointEngine engine = opener().open(name);
                    return new CheckpointEngine() {
                        @Override
                        public void ingest(List<Change> sorted) throws IOException {
                            ingested.addAll(sorted);
                            engine.ingest(sorted);
                        }

                        @Override
                        public byte @Nullable [] get(byte[] key) throws IOException {
                            return engine.get(key);
                        }

                        @Override
                        public void forEach(Visitor visitor) throws IOException {
                            engine.forEach(visitor);
                        }

                        @Override
                        public void close() throws IOException {
                            engine.close();
                        }
                    };
                };
        CheckpointStore.create(FileSystemDisk.openReadOnly(directory), opener(), "state.1");
        try (CheckpointStore states =
                CheckpointStore.open(
                        FileSystemDisk.openReadOnly(directory),
                        watching,
                        "state.1",
                        HashKey.KNOWN)) {
            states.flush(tree);
        }
        assertTrue(ingested.size() > 10);
        for (CheckpointEngine.Change change : ingested) {
            byte[] value = change.value();
            if (value != null) {
                assertNotSame(value, change.value());
            }
        }
    }

    @Test
    void snapshotThatDoesNotEndIsNotInstalled() throws Exception {
        grow(50);
        try (Store store = open()) {
            SnapshotReceiver early = store.receiveSnapshot(tree.zxid());
            early.accept(new StateChange.RemoveSession(5));
            assertThrows(IOException.class, early::finish);
            var install =
                    List.of(
                            new DiskOperations.MemberOp(
                                    1, new DiskOp.InstallSnapshot(tree.zxid())));
            assertThrows(
                    IllegalStateException.class,
                    () -> store.diskOperations().perform(install, _ -> {}));

            SnapshotReceiver other = store.receiveSnapshot(tree.zxid() + 1);
            assertThrows(IOException.class, () -> send(other));

            SnapshotReceiver abandoned = store.receiveSnapshot(tree.zxid());
            send(abandoned);
            abandoned.abandon();
            assertThrows(
                    IllegalStateException.class,
                    () -> abandoned.accept(new StateChange.RemoveSession(5)));
            assertThrows(
                    IllegalStateException.class,
                    () -> store.diskOperations().perform(install, _ -> {}));
        }
        try (Store store = open()) {
            assertEquals(0, store.recovered().logEnd());
        }
    }

    /// Members send each other the state change by change.
    @Test
    void everyChangeIsDecoded() {
        grow(300);
        var loader = new Tree.Loader(HashKey.KNOWN);
        tree.diff(
                null,
                change ->
                        loader.accept(
                                StateCodec.change(
                                        StateCodec.key(change), StateCodec.value(change))));
        assertEquals(tree.digest(), loader.finish().digest());
        for (StateChange gone :
                List.of(new StateChange.RemoveZnode("/a"), new StateChange.RemoveSession(-5))) {
            assertEquals(gone, StateCodec.change(StateCodec.key(gone), StateCodec.value(gone)));
        }
        assertThrows(IllegalArgumentException.class, () -> StateCodec.change(new byte[0], null));
        assertThrows(
                IllegalArgumentException.class, () -> StateCodec.change(new byte[] {'z'}, null));
        assertThrows(
                IllegalArgumentException.class,
                () -> StateCodec.change(new byte[] {'n', '/'}, new byte[] {1, 2, 3}));
        byte[] node = StateCodec.value(new StateChange.SetZxid(7));
        assertThrows(
                IllegalArgumentException.class,
                () -> StateCodec.change(new byte[] {'n', '/'}, node));
    }

    /// A later release may add fields. Its znodes must still be readable.
    @Test
    void storedZnodesAreReadInEveryForm() throws Exception {
        grow(300);
        List<StateChange> changes = new ArrayList<>();
        tree.diff(null, changes::add);
        var reader = new StoredZnodeReader();
        var usual = new Tree.Loader(HashKey.KNOWN);
        var later = new Tree.Loader(HashKey.KNOWN);
        UnknownFieldSet more =
                UnknownFieldSet.newBuilder()
                        .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
                        .build();
        for (StateChange change : changes) {
            byte[] key = StateCodec.key(change);
            byte[] value = Objects.requireNonNull(StateCodec.value(change));
            usual.accept(reader.read(key, value));
            var stored = StoreProto.StoredValue.parseFrom(value).toBuilder();
            if (stored.hasNode()) {
                stored.getNodeBuilder().setUnknownFields(more);
            }
            later.accept(reader.read(key, stored.build().toByteArray()));
        }
        assertEquals(tree.digest(), usual.finish().digest());
        assertEquals(tree.digest(), later.finish().digest());
        byte[] znode = {'n', '/'};
        for (byte[] damaged : new byte[][] {{}, {1, 2, 3}, {8, 1, 18, 5, 25}, {8, 99, 18, 0}}) {
            assertThrows(IllegalArgumentException.class, () -> reader.read(znode, damaged));
        }
    }

    @Test
    void aLargeTreeIsBuiltInOrder() {
        var whole = new Tree.Loader(HashKey.KNOWN);
        List<StateChange> changes = new ArrayList<>();
        for (int i = 0; i < 10_000; i++) {
            String path = i % 100 == 0 ? "/" + i : "/" + i / 100 * 100 + "/" + i;
            changes.add(
                    new StateChange.PutZnode(
                            path, new byte[i % 50], Acl.OPEN, i, i, i, 1, 1, 0, 0, 0, 0));
        }
        changes.forEach(whole::accept);
        try (var builder = new TreeBuilder(new SortedStateLoader(HashKey.KNOWN, 1000))) {
            changes.forEach(builder::accept);
            assertEquals(whole.finish().digest(), builder.finish().digest());
        }
        try (var builder = new TreeBuilder(new SortedStateLoader(HashKey.KNOWN, 1000))) {
            // The first znode is missing.
            changes.subList(1, changes.size()).forEach(builder::accept);
            assertThrows(IllegalArgumentException.class, builder::finish);
        }
    }
}
