package dev.ensemble.operator.controller.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleMigration;
import dev.ensemble.operator.api.EnsembleMigrationSpec;
import dev.ensemble.operator.api.EnsembleMigrationStatus;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.LocalEnsembleRef;
import dev.ensemble.operator.api.StatusCondition;
import dev.ensemble.operator.controller.TestContext;
import dev.ensemble.operator.controller.ensemble.MockApiServer;
import dev.ensemble.operator.controller.ensemble.OperatorOnMockServer;
import dev.ensemble.operator.kube.Migrations;
import dev.ensemble.operator.memberclient.Audience;
import dev.ensemble.operator.memberclient.EnsembleClient.RequestOutcome;
import dev.ensemble.operator.memberclient.MirrorClient;
import dev.ensemble.operator.memberclient.MirrorClient.MirrorAnswer;
import dev.ensemble.operator.memberclient.MirrorStatus;
import dev.ensemble.operator.resources.ZooCfg;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.discovery.v1.EndpointBuilder;
import io.fabric8.kubernetes.api.model.discovery.v1.EndpointSliceBuilder;
import io.fabric8.kubernetes.client.dsl.NonDeletingOperation;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import java.net.URI;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/// Runs [MigrationReconciler] against a mock API server and a mirror that records each cutover.
final class MigrationReconcilerTest extends MockApiServer {
    private static final Clock CLOCK =
            Clock.fixed(Instant.parse("2026-01-31T12:00:00Z"), ZoneOffset.UTC);
    private static final List<String> SERVERS = List.of("zk-0:2888:2181", "zk-1:2888:2181");
    private static final String MIGRATION = "from-zookeeper";

    private final FakeMirror mirror = new FakeMirror();

    private static final class FakeMirror implements MirrorClient {
        private MirrorAnswer answer = mirroring("equal", false);
        private RequestOutcome outcome =
                new RequestOutcome.Rejected("the ZooKeeper ensemble still has clients");
        private final List<String> cuts = new ArrayList<>();

        @Override
        public MirrorAnswer askMirror(URI member) {
            return answer;
        }

        @Override
        public RequestOutcome cutOver(URI member, Audience audience) {
            cuts.add(member + " " + audience.ensembleId());
            return outcome;
        }
    }

    private static MirrorClient.MirrorAnswer mirroring(String digest, boolean cutting) {
        return new MirrorClient.MirrorAnswer.Mirroring(
                new MirrorStatus("mirroring", "zk-1:2888", 7L, digest, cutting, null));
    }

    private void createEnsemble(String spec) {
        fixture.createResource(OperatorOnMockServer.spec(spec));
    }

    private void createMirror() {
        createEnsemble("bootstrap: {fromMigration: true}");
        fixture.createPod(0);
    }

    private void create(EnsembleMigrationSpec.From from) {
        EnsembleMigration resource = named(new EnsembleMigration(), MIGRATION);
        resource.setSpec(new EnsembleMigrationSpec(new LocalEnsembleRef(NAME), from, null));
        client.resource(resource).create();
    }

    private void createWithServers() {
        create(new EnsembleMigrationSpec.From(SERVERS, null, null));
    }

    private EnsembleMigration migration() {
        return object(EnsembleMigration.class, MIGRATION).require();
    }

    private void approve(@Nullable String plan) {
        EnsembleMigration resource = migration();
        EnsembleMigrationSpec spec = Objects.requireNonNull(resource.getSpec());
        resource.setSpec(new EnsembleMigrationSpec(spec.ensembleRef(), spec.from(), plan));
        client.resource(resource).update();
    }

    /// Reconciles once, then stores and returns the status.
    private EnsembleMigrationStatus reconcile() {
        var control =
                new MigrationReconciler(fixture.environment(CLOCK), mirror, client)
                        .reconcile(migration(), TestContext.of(client, migration()));
        control.getResource()
                .ifPresent(changed ->
                        object(EnsembleMigration.class, MIGRATION)
                                .editStatus(it -> {
                                    it.setStatus(changed.getStatus());
                                    return it;
                                }));
        return Objects.requireNonNull(migration().getStatus());
    }

    private static String ready(EnsembleMigrationStatus status) {
        StatusCondition ready = Objects.requireNonNull(status.conditions()).getFirst();
        return ready.status() + " " + ready.reason();
    }

    /// Returns the plan, after the mirror has begun.
    private String planned() {
        createMirror();
        createWithServers();
        assertEquals(SERVERS, reconcile().servers());
        return Objects.requireNonNull(reconcile().plan());
    }

    @Test
    void planIsShownAndChangesNothing() {
        String plan = planned();
        String basis = "id\nzk-0:2888:2181\nzk-1:2888:2181\n" + migration().getMetadata().getUid();
        assertEquals(
                ZooCfg.sha256(basis).substring(0, 12), plan, "the id that earlier releases show");
        EnsembleMigrationStatus status = reconcile();
        assertEquals("Mirroring", status.phase());
        assertEquals("False Mirroring", ready(status));
        assertEquals(
                "zk-1:2888 <1000 equal",
                "%s %s %s".formatted(status.leader(), status.lag(), status.digest()));
        assertTrue(String.valueOf(status.message()).contains("approve"), status::message);
        approve("000000000000");
        assertEquals("Mirroring", reconcile().phase());
        assertEquals(List.of(), mirror.cuts);
        assertFalse(migration().hasFinalizer(Migrations.FINALIZER));
    }

    @Test
    void approvedPlanIsCarriedOutOnceZooKeeperHasNoClients() {
        String plan = planned();
        approve(plan);
        assertEquals("Cutting", reconcile().phase());
        assertEquals(List.of(), mirror.cuts, "the phase is stored first");
        assertTrue(migration().hasFinalizer(Migrations.FINALIZER));
        String waits = String.valueOf(reconcile().message());
        assertTrue(waits.contains("still has clients"), waits);
        mirror.outcome = new RequestOutcome.Done();
        assertEquals("Cutting", reconcile().phase());
        assertEquals(List.of("http://127.0.0.1:1 id", "http://127.0.0.1:1 id"), mirror.cuts);

        mirror.answer = new MirrorClient.MirrorAnswer.NoMirror();
        assertEquals("Cutting", reconcile().phase());
        fixture.createPvc(Labels.claim(NAME, 0), Labels.all(NAME));
        EnsembleMigrationStatus moved = reconcile();
        assertEquals("Moved", moved.phase());
        assertEquals("True Moved", ready(moved));
        reconcile();
        assertFalse(migration().hasFinalizer(Migrations.FINALIZER));
        assertEquals(2, mirror.cuts.size());
        assertEquals(
                List.of("MigrationApproved", "MigrationComplete", "MigrationPlanned"),
                list(Event.class).stream().map(Event::getReason).sorted().toList());
    }

    /// Without a ZooKeeper quorum the mirror cannot know that it has everything.
    @Test
    void whoStopsZooKeeperTooEarlyIsToldToStartItAgain() {
        approve(planned());
        assertEquals("Cutting", reconcile().phase());
        mirror.answer =
                new MirrorClient.MirrorAnswer.Mirroring(
                        new MirrorStatus(
                                "connecting", null, null, "equal", false, "Connection refused"));
        EnsembleMigrationStatus status = reconcile();
        assertEquals("Cutting", status.phase());
        assertEquals(
                "the cutover is not done, and the mirror is not in sync. If"
                        + " ZooKeeper was stopped, start it again: Connection refused",
                status.message());
        assertEquals(List.of(), mirror.cuts);
    }

    @Test
    void aMirrorThatCannotGoOnIsReportedWithWhatToDo() {
        planned();
        mirror.answer = mirroring("different", false);
        assertEquals("Failed", reconcile().phase());
        assertTrue(String.valueOf(reconcile().message()).contains("spec.bootstrap.fromZooKeeper"));
        mirror.answer =
                new MirrorClient.MirrorAnswer.Mirroring(
                        new MirrorStatus("stopped", null, null, "unknown", false, "another epoch"));
        EnsembleMigrationStatus status = reconcile();
        assertEquals("False Failed", ready(status));
        assertEquals(
                "another epoch. If ZooKeeper has the right data, delete the Ensemble and its PVC"
                    + " data-orders-0, and create it again. That loses the mirror's copy, with any"
                    + " writes that ZooKeeper no longer has",
                status.message());
    }

    /// An Ensemble that was created again begins another migration.
    @Test
    void aCompleteMigrationIsNotInChargeAnyMore() {
        createWithServers();
        assertNotNull(Migrations.active(client, NAMESPACE, NAME));
        object(EnsembleMigration.class, MIGRATION)
                .editStatus(it -> {
                    it.setStatus(parse(EnsembleMigrationStatus.class, "phase: Moved"));
                    return it;
                });
        assertNull(Migrations.active(client, NAMESPACE, NAME));
    }

    /// An Ensemble of this name that was created without `fromMigration` while the mirror ran.
    @Test
    void anEnsembleThatBeganEmptyHasNotTakenZooKeepersPlace() {
        planned();
        object(Ensemble.class, NAME).delete();
        createEnsemble("replicas: 3");
        fixture.createPvc(Labels.claim(NAME, 0), Labels.all(NAME));
        EnsembleMigrationStatus status = reconcile();
        assertEquals("Failed", status.phase());
        assertTrue(String.valueOf(status.message()).contains("has data of its own"));
    }

    @Test
    void approvalDoesNotCarryOverToARecreatedResource() {
        String approved = planned();
        client.resource(migration()).delete();
        createWithServers();
        approve(approved);
        reconcile();
        reconcile();
        assertEquals("Mirroring", reconcile().phase());
        assertEquals(List.of(), mirror.cuts);
    }

    @Test
    void anApprovalCanBeWithdrawnBeforeTheCut() {
        approve(planned());
        assertEquals("Cutting", reconcile().phase());
        approve(null);
        assertEquals("Mirroring", reconcile().phase());
        assertFalse(migration().hasFinalizer(Migrations.FINALIZER));
        assertEquals(List.of(), mirror.cuts);
    }

    /// A mirror that was stopped during a cutover would finish it at its next start.
    @Test
    void deletionWaitsForTheOutcomeOfACut() {
        approve(planned());
        reconcile();
        client.resource(migration()).delete();
        mirror.answer = mirroring("equal", true);
        assertTrue(String.valueOf(reconcile().message()).contains("in progress"));
        mirror.answer = new MirrorClient.MirrorAnswer.Unknown("does not respond");
        assertTrue(String.valueOf(reconcile().message()).contains("does not respond"));
        mirror.answer = mirroring("equal", false);
        new MigrationReconciler(fixture.environment(CLOCK), mirror, client)
                .reconcile(migration(), TestContext.of(client, migration()));
        assertNull(object(EnsembleMigration.class, MIGRATION).get());
        assertEquals(List.of(), mirror.cuts);
    }

    @Test
    void differentDataIsNotTaken() {
        approve(planned());
        mirror.answer = mirroring("different", false);
        EnsembleMigrationStatus status = reconcile();
        assertEquals("False Failed", ready(status));
        assertNull(status.plan());
        assertEquals(List.of(), mirror.cuts);
    }

    /// Creates a ready member.
    private void createMember(int ordinal, String address) {
        client.resource(
                        new PodBuilder()
                                .withNewMetadata()
                                .withName(Labels.pod(NAME, ordinal))
                                .withNamespace(NAMESPACE)
                                .withLabels(Labels.all(NAME))
                                .endMetadata()
                                .withNewStatus()
                                .withPodIP(address)
                                .addNewCondition()
                                .withType("Ready")
                                .withStatus("True")
                                .endCondition()
                                .endStatus()
                                .build())
                .create();
    }

    /// Writes the slice that Kubernetes keeps for ZooKeeper's headless Service.
    ///
    /// @param pods pods that run
    private void runZooKeeperPods(String... pods) {
        client.resource(
                        new EndpointSliceBuilder()
                                .withNewMetadata()
                                .withName("zk-abcde")
                                .withNamespace(NAMESPACE)
                                .addToLabels("kubernetes.io/service-name", "zk")
                                .endMetadata()
                                .withAddressType("IPv4")
                                .withEndpoints(
                                        Arrays.stream(pods)
                                                .map(each ->
                                                        new EndpointBuilder()
                                                                .withAddresses("10.0.0.9")
                                                                .withHostname(each)
                                                                .build())
                                                .toList())
                                .build())
                .createOr(NonDeletingOperation::update);
    }

    /// Returns the names that resolve to members, with their addresses.
    private List<String> oldNames() {
        return client
                .discovery()
                .v1()
                .endpointSlices()
                .inNamespace(NAMESPACE)
                .withLabel("endpointslice.kubernetes.io/managed-by", "ensemble-operator")
                .list()
                .getItems()
                .stream()
                .flatMap(each -> each.getEndpoints().stream())
                .map(each -> each.getHostname() + " " + each.getAddresses().getFirst())
                .toList();
    }

    /// ZooKeeper's servers find each other by these names, so the names are redirected only while
    /// no server runs.
    @Test
    void namesOfStoppedZooKeeperPodsLeadToTheMembers() {
        createEnsemble("bootstrap: {fromMigration: true}");
        create(
                new EnsembleMigrationSpec.From(
                        List.of("zk-0.zk:2888:2181", "zk-1.zk.shop.svc:2888:2181", "zk-2.zk:1:2"),
                        null,
                        null));
        reconcile();
        fixture.createPvc(Labels.claim(NAME, 0), Labels.all(NAME));
        createMember(0, "10.0.0.1");
        createMember(1, "10.0.0.2");
        assertEquals("Moved", reconcile().phase());
        reconcile();
        assertEquals(List.of(), oldNames(), "there is no such Service");

        store(Service.class, "zk", "spec: {clusterIP: None}");
        runZooKeeperPods("zk-0");
        assertTrue(String.valueOf(reconcile().message()).contains("stop its servers"));
        assertEquals(List.of(), oldNames());

        runZooKeeperPods();
        assertTrue(String.valueOf(reconcile().message()).contains("resolve to its members"));
        assertEquals(List.of("zk-0 10.0.0.1", "zk-1 10.0.0.2", "zk-2 10.0.0.1"), oldNames());

        object(Pod.class, Labels.pod(NAME, 1)).delete();
        createMember(1, "10.0.0.3");
        reconcile();
        assertEquals(List.of("zk-0 10.0.0.1", "zk-1 10.0.0.3", "zk-2 10.0.0.1"), oldNames());

        runZooKeeperPods("zk-0", "zk-1", "zk-2");
        assertTrue(String.valueOf(reconcile().message()).contains("stop its servers"));
        assertEquals(List.of(), oldNames());
    }

    /// A wrong password, for example, stops the mirror at each start.
    @Test
    void whyThePodDoesNotRunIsShown() {
        planned();
        mirror.answer = new MirrorClient.MirrorAnswer.Unknown("does not respond");
        object(Ensemble.class, NAME)
                .editStatus(it -> {
                    it.setStatus(
                            parse(
                                    EnsembleStatus.class,
                                    "conditions: [{type: Ready, status: 'False', reason:"
                                            + " CrashLooping, message: the password is wrong}]"));
                    return it;
                });
        assertEquals("orders-0 does not respond: the password is wrong", reconcile().message());
    }

    @Test
    void serversOfAStatefulSetAreFoundOnce() {
        createMirror();
        create(new EnsembleMigrationSpec.From(null, "zookeeper", null));
        assertEquals("there is no StatefulSet zookeeper in this namespace", reconcile().message());
        store(
                StatefulSet.class,
                "zookeeper",
                "spec: {replicas: 2, serviceName: zookeeper-headless}");
        List<String> servers =
                List.of(
                        "zookeeper-0.zookeeper-headless.shop.svc:2888:2181",
                        "zookeeper-1.zookeeper-headless.shop.svc:2888:2181");
        assertEquals(servers, reconcile().servers());
        client.apps().statefulSets().inNamespace(NAMESPACE).withName("zookeeper").scale(0);
        assertEquals(servers, reconcile().servers());
    }

    @Test
    void onlyAnEnsembleThatWasCreatedForItIsUsed() {
        createWithServers();
        assertTrue(String.valueOf(reconcile().message()).contains("there is no Ensemble orders"));
        createEnsemble("replicas: 3");
        EnsembleMigrationStatus begun = reconcile();
        assertEquals("Failed", begun.phase());
        assertNull(begun.servers(), "no mirror may start");
        fixture.createPvc(Labels.claim(NAME, 0), Labels.all(NAME));
        String formed = String.valueOf(reconcile().message());
        assertTrue(formed.contains("has data of its own"), formed);
    }
}
