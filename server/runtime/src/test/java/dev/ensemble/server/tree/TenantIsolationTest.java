package dev.ensemble.server.tree;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Request.CreateOp;
import dev.ensemble.server.model.WatchEvent;
import dev.ensemble.server.tree.SharedTree.Client;
import dev.ensemble.server.tree.request.TenantChange;
import dev.ensemble.server.tree.request.TxnPreparerTest;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// Tests the isolation guarantee of `docs/multi-tenancy.md` with random requests: two other
/// clients, one of them a tenant itself, write before and after a tenant is created.
///
/// `-Densemble.seeds=N` runs N seeds.
final class TenantIsolationTest {
    private static final String PATH = "/ns/app";
    private static final String OWNER = "ns/app";
    private static final String QUOTA = Paths.QUOTA + PATH;
    private static final TenantLimits LIMITS = new TenantLimits(12, 6000, 5, 6, 7, 8);

    /// The identities between which the operator switches the tenant.
    private static final List<Id> OWN =
            List.of(
                    new Id("digest", "app:1"),
                    new Id("digest", "app:2"),
                    new Id("x509", "CN=app"),
                    new Id("sasl", "app"));

    private static final Id NEIGHBOUR = new Id("digest", "other:1");

    /// The identity of a client that logs in with the tenant's user name and a wrong password.
    private static final Id WRONG_PASSWORD = new Id("digest", "app:3");

    /// An identity that the tenant invents, and keeps after it is revoked.
    private static final Id SPARE = new Id("digest", "spare:1");

    private static final List<String> OWN_PATHS =
            List.of(PATH, PATH + "/a", PATH + "/a/b", PATH + "/c", PATH + "/" + "n".repeat(5000));

    private static final List<String> QUOTA_PATHS =
            List.of(
                    Paths.QUOTA + "/ns",
                    QUOTA,
                    QuotaZnodes.limitsPath(PATH),
                    QuotaZnodes.usagePath(PATH));

    private static final List<String> OTHER_PATHS =
            List.of(
                    "/",
                    "/ns",
                    "/ns/other/x",
                    PATH + "/",
                    PATH + "//a",
                    "/ns/other/../app/a",
                    QuotaZnodes.limitsPath("/ns"),
                    QuotaZnodes.usagePath("/ns"),
                    QUOTA + "/a",
                    QuotaZnodes.limitsPath(PATH + "/a"));

    private Random random = new Random(0);
    private SharedTree shared = new SharedTree(false, false);

    static LongStream seeds() {
        return LongStream.range(0, Long.getLong("ensemble.seeds", 40));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void othersNeverReachATenantAndItStaysWithinItsShare(long seed) {
        random = new Random(seed * 0x9e37_79b9_7f4a_7c15L);
        boolean tenantsOnly = seed % 4 == 3;
        shared = new SharedTree(random.nextBoolean(), tenantsOnly);
        shared.change(registration("/ns/other", "ns/other", List.of(NEIGHBOUR), TenantLimits.NONE));
        // The parent is open, as if a client had created it.
        shared.write(superuser(), new Request.SetAcl("/ns", Acl.OPEN, -1));
        List<Client> others = List.of(shared.connect(NEIGHBOUR), shared.connect(WRONG_PASSWORD));
        for (int i = random.nextInt(120); i > 0; i--) {
            shared.write(pick(others), foreignWrite());
        }
        for (String path : QUOTA_PATHS) {
            shared.write(pick(others), write(path, Acl.OPEN));
        }
        createTenant();
        Client own = shared.connect();
        int accepted = 0;
        for (int i = 0; i < 300; i++) {
            int choice = random.nextInt(100);
            if (choice < 45) {
                foreignStep(pick(others), tenantsOnly);
            } else if (choice < 94) {
                own.identities = List.of(pick(tenant().identities()), SPARE);
                accepted += shared.write(own, ownWrite()).events().size();
            } else if (choice < 98) {
                changeIdentities();
            } else {
                revokeAndRestore(own);
            }
            shared.reap();
            others.forEach(this::assertReadsNothing);
            assertWithinShare();
        }
        assertTrue(accepted > 0, "the tenant can use its znode");
        assertSurvivesARestart();
    }

    /// Others can occupy the path, which the leader reports. The superuser then clears it, but
    /// leaves the quota znodes that the leader has to replace itself.
    private void createTenant() {
        TenantChange registration = registration(PATH, OWNER, List.of(pick(OWN)), LIMITS);
        if (registration.decide(shared.tree) instanceof TenantChange.Decision.Reject) {
            for (String each : List.of(PATH, QUOTA)) {
                Subtree.paths(shared.tree, each)
                        .filter(path -> !QUOTA_PATHS.contains(path))
                        .forEach(path -> shared.write(superuser(), new Request.Delete(path, -1)));
            }
        }
        shared.change(registration);
    }

    private void foreignStep(Client other, boolean tenantsOnly) {
        String before = describe(PATH) + describe(QUOTA);
        AppliedTxn applied = shared.write(other, foreignWrite());
        assertEquals(before, describe(PATH) + describe(QUOTA), applied.txn()::toString);
        for (WatchEvent event : applied.events()) {
            assertTrue(!tenantsOnly || event.path().startsWith("/ns/other"), event::toString);
        }
    }

    /// Afterwards the former identities have no access, and the new ones keep all of it.
    private void changeIdentities() {
        List<String> readable = readablePaths(tenant().identities().getFirst());
        List<Id> next = Stream.of(pick(OWN), pick(OWN)).distinct().toList();
        shared.change(registration(PATH, OWNER, next, LIMITS));
        shared.correctAcls(PATH, OWNER);
        for (Id id : OWN) {
            assertEquals(next.contains(id) ? readable : List.of(), readablePaths(id), id::toString);
        }
    }

    private void revokeAndRestore(Client own) {
        List<Id> identities = tenant().identities();
        List<String> readable = readablePaths(identities.getFirst());
        shared.change(new TenantChange.Revoke(PATH, OWNER));
        own.identities = List.of(identities.getFirst(), SPARE);
        assertReadsNothing(own);
        String before = describe(PATH);
        for (int i = 0; i < 10; i++) {
            shared.write(own, write(pick(OWN_PATHS), ownAcl()));
        }
        assertEquals(before, describe(PATH));
        shared.correctAcls(PATH, OWNER);
        shared.change(registration(PATH, OWNER, identities, LIMITS));
        shared.correctAcls(PATH, OWNER);
        assertEquals(readable, readablePaths(identities.getFirst()));
    }

    private void assertReadsNothing(Client client) {
        for (String path : paths(PATH)) {
            for (Request.Read read :
                    List.of(
                            new Request.GetData(path, true),
                            new Request.Exists(path, true),
                            new Request.GetAcl(path),
                            new Request.GetChildren(path, true, true),
                            new Request.GetAllChildrenNumber(path))) {
                assertEquals(new Reply.Failed(Code.NO_AUTH), shared.read(client.identities, read));
            }
        }
    }

    /// Counts the tenant's znodes one by one, and measures their heap by removing them from the
    /// tree.
    private void assertWithinShare() {
        Tree tree = shared.tree;
        assertEquals(LIMITS, tenant().limits());
        var counted = new TenantZnodes.Usage(0, 0, 0);
        for (String path : paths(PATH)) {
            StateChange.PutZnode znode = tree.storedZnode(path);
            long metadata = TenantZnodes.metadataBytes(path, znode.acl(), znode.owner());
            int data = Objects.requireNonNull(tree.stat(path)).dataLength();
            counted = counted.plus(1, data, path.equals(PATH) ? 0 : metadata);
        }
        assertEquals(counted, TenantZnodes.usage(tenant(), tree));
        assertTrue(counted.znodes() <= LIMITS.znodes(), counted::toString);
        assertTrue(counted.dataBytes() <= LIMITS.bytes(), counted::toString);
        var without = new Tree.Loader(tree);
        without.removeSubtree(PATH);
        long heap = tree.heapBytes() - without.finish().heapBytes();
        assertTrue(heap <= LIMITS.bytes() + 2048 * LIMITS.znodes(), heap + " bytes of heap");
    }

    private void assertSurvivesARestart() {
        var loader = new SortedStateLoader(HashKey.KNOWN, 1000);
        shared.tree.forEachChange(loader::accept);
        Tree loaded = loader.finish();
        assertEquals(shared.tree.tenants().all(), loaded.tenants().all());
        assertEquals(
                TenantZnodes.usage(tenant(), shared.tree), TenantZnodes.usage(tenant(), loaded));
    }

    private Request.Write foreignWrite() {
        if (random.nextInt(25) == 0) {
            return new Request.CloseSession();
        }
        List<Acl> acl =
                pick(
                        List.of(
                                Acl.OPEN,
                                Acl.OPEN,
                                Acl.OPEN,
                                List.of(new Acl(Acl.ALL, new Id("auth", ""))),
                                List.of(
                                        new Acl(Acl.ALL, NEIGHBOUR),
                                        new Acl(0, new Id("owner", OWNER)))));
        return inMulti(() ->
                write(pick(pick(List.of(OWN_PATHS, QUOTA_PATHS, QUOTA_PATHS, OTHER_PATHS))), acl));
    }

    private Request.Write ownWrite() {
        return random.nextInt(40) == 0
                ? new Request.CloseSession()
                : inMulti(() -> write(pick(OWN_PATHS), ownAcl()));
    }

    /// The tenant shares nothing with the other two, but its ACLs may be large.
    private List<Acl> ownAcl() {
        return switch (random.nextInt(5)) {
            case 0 -> List.of(new Acl(Acl.ALL, new Id("auth", "")));
            case 1 -> List.of(new Acl(Acl.READ, Id.ANYONE), new Acl(Acl.ALL, SPARE));
            case 2 ->
                    IntStream.range(0, random.nextInt(1, 130))
                            .mapToObj(i ->
                                    i == 0
                                            ? Id.ANYONE
                                            : new Id("digest", i + ":" + random.nextLong()))
                            .map(id -> new Acl(Acl.ALL, id))
                            .toList();
            default -> Acl.OPEN;
        };
    }

    private Request.Write inMulti(Supplier<Request.Write> part) {
        return random.nextInt(5) > 0
                ? part.get()
                : new Request.Multi(Stream.generate(part).limit(random.nextInt(1, 5)).toList());
    }

    private Request.Write write(String path, List<Acl> acl) {
        byte[] data =
                random.nextBoolean()
                        ? new byte[random.nextInt(2500)]
                        : TreeEditor.utf8("count=-9999,bytes=-999999=;countHardLimit=1");
        return switch (random.nextInt(12)) {
            case 0 -> new Request.Delete(path, -1);
            case 1, 2 -> new Request.SetData(path, data, -1);
            case 3 -> new Request.SetAcl(path, acl, -1);
            case 4 -> new Request.Create(CreateOp.CONTAINER, path, data, acl, 4, 0);
            case 5 -> new Request.Create(CreateOp.TTL, path, data, acl, 5, random.nextInt(1, 300));
            case 6, 7 -> new Request.Create(CreateOp.CREATE, path, data, acl, 1, 0);
            case 8 -> new Request.Create(CreateOp.CREATE, path + "/s", null, acl, 2, 0);
            default -> new Request.Create(CreateOp.CREATE, path, data, acl, 0, 0);
        };
    }

    private List<String> readablePaths(Id identity) {
        return paths(PATH).stream()
                .filter(path ->
                        shared.read(List.of(identity), new Request.Exists(path, false))
                                instanceof Reply.Stats)
                .toList();
    }

    /// Returns everything that is stored about a subtree.
    private String describe(String top) {
        var text = new StringBuilder();
        for (String path : paths(top)) {
            Tree tree = shared.tree;
            text.append(List.of(path.hashCode(), Arrays.hashCode(tree.data(path))))
                    .append(tree.stat(path))
                    .append(Objects.hashCode(tree.acl(path)));
        }
        return text.toString();
    }

    private List<String> paths(String top) {
        return Subtree.paths(shared.tree, top).sorted().toList();
    }

    private Tenant tenant() {
        return Objects.requireNonNull(shared.tree.tenants().at(PATH));
    }

    private Client superuser() {
        return shared.connect(TxnPreparerTest.SUPER);
    }

    private static TenantChange registration(
            String path, String owner, List<Id> ids, TenantLimits limits) {
        return new TenantChange.Register(path, owner, ids, false, limits, -1);
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
