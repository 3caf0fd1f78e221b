package dev.ensemble.operator.controller.ensemble;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.TestEffort;
import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.EnsembleSpec.Image;
import dev.ensemble.operator.api.EnsembleSpec.Keep;
import dev.ensemble.operator.api.EnsembleSpec.Leader;
import dev.ensemble.operator.api.EnsembleSpec.Retention;
import dev.ensemble.operator.api.EnsembleSpec.Storage;
import dev.ensemble.operator.api.EnsembleSpec.Strategy;
import dev.ensemble.operator.api.EnsembleSpec.Update;
import dev.ensemble.operator.api.EnsembleSpec.Volume;
import dev.ensemble.operator.api.EnsembleSpecBuilder;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.TlsStage;
import dev.ensemble.operator.api.VolumeKind;
import dev.ensemble.operator.certificates.CertificateIssuer;
import dev.ensemble.operator.controller.ManualClock;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.EventRecorder;
import dev.ensemble.operator.kube.RetryBackoff;
import dev.ensemble.operator.plan.Facts;
import dev.ensemble.operator.plan.Plan;
import dev.ensemble.operator.plan.Step;
import dev.ensemble.operator.resources.EnsembleObjects;
import dev.ensemble.operator.resources.InvalidSpecException;
import dev.ensemble.operator.resources.PodDefaults;
import dev.ensemble.operator.resources.PvcTemplate;
import dev.ensemble.operator.resources.RenderContext;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.DeletionPropagation;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.apps.StatefulSetBuilder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;

/// Simulates many random histories of one ensemble with the operator's own code, from reading the
/// cluster to writing it. Pods fail, volumes are lost, members fall behind or do not respond, a
/// former leader claims to lead, images are broken, nodes are full, reads are stale, the spec
/// changes, and the operator crashes at any write. Each write is checked against invariants. When
/// the faults stop, the cluster must reach the state in the spec. Other histories delete the
/// Ensemble and its StatefulSets, and recreate it. The controllers of migrations, recoveries,
/// backups and znodes run alongside the Ensemble's, each in a [SimulatedWorkflow].
///
/// Start at `History`. [SimulatedCluster] and [SimulatedEnsemble] contain the invariants.
final class SimulationTest {
    /// Number of histories in a normal build, in which every mutation must be detected.
    private static final int USUAL_HISTORIES = 75;

    /// Seeds that detect the mutations which the first histories miss. If a change to the
    /// simulation invalidates one, the test searches for another and prints it.
    private static final Map<Mutation, Long> DETECTING_SEEDS =
            Map.ofEntries(
                    Map.entry(Mutation.TRUSTS_UNCONFIRMED_LEADERS, 27L),
                    Map.entry(Mutation.REMOVES_ALL_VOTERS_AT_ONCE, 3L),
                    Map.entry(Mutation.DISRUPTS_AT_ANY_TIME, 3L),
                    Map.entry(Mutation.NEVER_GROWS_VOLUMES, 1L),
                    Map.entry(Mutation.GROWS_ONLY_LOG_VOLUMES, 15L),
                    Map.entry(Mutation.SKIPS_TLS_STAGES, 7L),
                    Map.entry(Mutation.DOES_NOT_WAIT_FOR_TLS_STAGE, 2L),
                    Map.entry(Mutation.REMOVES_OBSERVER_PODS_FIRST, 10L),
                    Map.entry(Mutation.REPLACES_VOLUMES_AT_ONCE, 12L),
                    Map.entry(Mutation.REPLACES_BROKEN_VOLUMES_AT_ONCE, 8L),
                    Map.entry(Mutation.RESTARTS_OBSERVERS_LAST, 2L));

    /// Number of histories. Use more after a change of the planner.
    private static final long HISTORIES =
            Long.getLong("ensemble.histories", TestEffort.times(USUAL_HISTORIES));

    private static final int FAULTY_TURNS = 70;
    private static final int CALM_TURNS = 1500;
    private static final int TURN_SECONDS = 5;
    private static final long GB = 1L << 30;
    private static final Instant BEGIN = Instant.parse("2026-01-01T00:00:00Z");

    /// Values of `spec.tls` that histories use.
    private static final List<EnsembleSpec.@Nullable Tls> TLS =
            Arrays.asList(
                    null,
                    peers("a", EnsembleSpec.PeerMode.Accept),
                    peers("a", EnsembleSpec.PeerMode.Prefer),
                    peers("a", EnsembleSpec.PeerMode.Required),
                    peers("b", EnsembleSpec.PeerMode.Required));

    private static EnsembleSpec.Tls peers(String secret, EnsembleSpec.PeerMode mode) {
        return new EnsembleSpec.Tls(new EnsembleSpec.PeerTls(secret, mode, null), null, null);
    }

    private static final PodDefaults EARLIER =
            new PodDefaults(PodDefaults.FIRST_TEMPLATE, "ensemble-server", "1", "IfNotPresent");
    private static final PodDefaults NEWEST =
            new PodDefaults(PodDefaults.NEWEST_TEMPLATE, "ensemble-server", "2", "Always");

    /// Rendered objects, shared by all histories, since rendering takes most of the time.
    private static final Map<Key, EnsembleObjects> RENDERED = new ConcurrentHashMap<>();

    /// Everything that changes the rendered objects.
    private record Key(
            String uid,
            String ensembleId,
            String tag,
            int live,
            boolean hibernate,
            boolean formed,
            @Nullable String recovery,
            int size,
            RenderContext.@Nullable ObserverSet observers,
            Map<VolumeKind, PvcTemplate> template,
            TlsStage stage,
            PodDefaults pods) {
        Key plain() {
            return new Key(
                    uid,
                    ensembleId,
                    tag,
                    0,
                    hibernate,
                    formed,
                    recovery,
                    size,
                    observers,
                    template,
                    stage,
                    pods);
        }
    }

    @Test
    void everyHistoryKeepsTheInvariantsAndReachesTheSpec() {
        assertNoViolation(HISTORIES, History::findViolation);
    }

    /// Deliberate faults in the operator. The invariants must detect each of them.
    enum Mutation {
        NONE,
        /// Treats every voter as in sync, so it restarts members although others are out.
        TREATS_ALL_AS_IN_SYNC,
        /// Deletes pods that it should evict.
        DELETES_INSTEAD_OF_EVICTING,
        /// Restarts the leader first.
        LEADER_FIRST,
        /// Trusts every member that claims to lead.
        TRUSTS_UNCONFIRMED_LEADERS,
        /// Removes pods of voters before their votes.
        REMOVES_PODS_BEFORE_VOTES,
        /// Gives votes to members that are not in sync.
        DOES_NOT_WAIT_FOR_LEARNERS,
        /// Removes more than two voters in one change.
        REMOVES_ALL_VOTERS_AT_ONCE,
        /// Restarts members outside of maintenance windows and without approval.
        DISRUPTS_AT_ANY_TIME,
        /// Deletes volumes of members that the spec no longer asks for, before they are removed.
        DELETES_VOLUMES_EARLY,
        /// Restarts pods that have the new revision.
        RESTARTS_CURRENT_PODS,
        /// Lets the StatefulSet controller delete volumes on scale-down, which a hibernation causes
        /// too.
        STATEFUL_SET_DELETES_VOLUMES,
        /// Renders the configuration of an ensemble that has never formed.
        DOES_NOT_RECORD_FORMATION,
        /// Ignores that a change of the configuration is pending.
        IGNORES_PENDING_CHANGES,
        /// Never replaces a pod that cannot start.
        NEVER_REPLACES_STUCK_PODS,
        /// Never grows volumes.
        NEVER_GROWS_VOLUMES,
        /// Grows the log's volumes and not those for snapshots.
        GROWS_ONLY_LOG_VOLUMES,
        /// Changes from plaintext to TLS in one stage.
        SKIPS_TLS_STAGES,
        /// Starts a TLS stage before all members have reached the previous one.
        DOES_NOT_WAIT_FOR_TLS_STAGE,
        /// Restarts members for settings that they reload at run time.
        RESTARTS_FOR_LIVE_KEYS,
        /// Removes observers' pods before they have left the committed configuration.
        REMOVES_OBSERVER_PODS_FIRST,
        /// Replaces the volumes of a voter without waiting for the other voters.
        REPLACES_VOLUMES_AT_ONCE,
        /// Replaces the volumes of a broken member although another voter is out too.
        REPLACES_BROKEN_VOLUMES_AT_ONCE,
        /// Never replaces volumes.
        NEVER_REPLACES_VOLUMES,
        /// Restarts voters before observers.
        RESTARTS_OBSERVERS_LAST
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"NONE", "DOES_NOT_RECORD_FORMATION"})
    void everyMutationIsDetected(Mutation mutation) {
        assertDetected(
                mutation,
                DETECTING_SEEDS.getOrDefault(mutation, 0L),
                seed -> !new History(seed, mutation).findViolation().isEmpty());
    }

    /// Safety rule 22: data is deleted only with an Ensemble whose spec asks for that, and an
    /// Ensemble that is created again always forms.
    @Test
    void dataFollowsTheRetentionOfTheEnsemble() {
        assertNoViolation(HISTORIES, history -> history.findViolation(null));
    }

    @ParameterizedTest
    @EnumSource
    void everyRetentionMutationIsDetected(RetentionMutation mutation) {
        assertTrue(
                LongStream.range(0, USUAL_HISTORIES)
                        .mapToObj(seed -> new History(seed, Mutation.NONE).findViolation(mutation))
                        .anyMatch(each -> each.contains(mutation.violation())),
                () -> mutation + " went unnoticed");
    }

    /// Safety rule 16: a recovery discards data only as approved, and always ends with a working
    /// ensemble. Backups and tenants are served meanwhile.
    @Test
    void workflowsKeepTheirInvariantsAndFinish() {
        assertNoViolation(HISTORIES / 5, history -> history.findWorkflowViolation(null));
    }

    @ParameterizedTest
    @EnumSource
    void everyWorkflowMutationIsDetected(WorkflowMutation mutation) {
        assertDetected(
                mutation,
                mutation.seed(),
                seed ->
                        new History(seed, Mutation.NONE)
                                .findWorkflowViolation(mutation)
                                .contains(mutation.violation()));
    }

    private static void assertDetected(Enum<?> mutation, long first, LongPredicate detects) {
        OptionalLong found =
                LongStream.concat(LongStream.of(first), LongStream.range(0, USUAL_HISTORIES))
                        .filter(detects)
                        .findFirst();
        assertTrue(found.isPresent(), () -> mutation + " went unnoticed");
        if (found.getAsLong() != first) {
            System.out.printf("%s is detected by history %d%n", mutation, found.getAsLong());
        }
    }

    private static void assertNoViolation(long histories, Function<History, String> run) {
        List<String> broken =
                LongStream.range(0, histories)
                        .parallel()
                        .mapToObj(seed -> run.apply(new History(seed, Mutation.NONE)))
                        .filter(each -> !each.isEmpty())
                        .toList();
        assertEquals(List.of(), broken.stream().limit(2).toList(), broken.size() + " histories");
    }

    /// With every volume lost, the ensemble must wait for a user instead of forming again without
    /// data.
    @Test
    void anEnsembleNeverFormsAgainAfterLosingAllVolumes() {
        for (long seed = 0; seed < 50; seed++) {
            long number = seed;
            assertEquals(
                    1,
                    new History(seed, Mutation.NONE).formationsWithAllVolumesLost(),
                    () -> "seed " + number);
        }
        assertTrue(
                LongStream.range(0, 50)
                        .anyMatch(seed ->
                                new History(seed, Mutation.DOES_NOT_RECORD_FORMATION)
                                                .formationsWithAllVolumesLost()
                                        > 1),
                "a record that is forgotten went unnoticed");
    }

    private static final class History {
        private final long seed;
        private final Random random;
        private final Mutation mutation;
        private final ManualClock clock = new ManualClock(BEGIN);
        private final SimulatedEnsemble servers;
        private final SimulatedCluster cluster;
        private Ensemble resource = new Ensemble();
        private final Deque<String> diary = new ArrayDeque<>();
        private final Map<Integer, Integer> silences = new HashMap<>();
        private final List<SimulatedWorkflow<?, ?>> workflows = new ArrayList<>();
        private Dependencies tools;

        /// Defaults of the operator's release. A new release must restart no member, so the pod
        /// template may depend only on image and TLS.
        private PodDefaults pods;

        private int replicas;
        private int observers;
        private int build = 1;
        private boolean bad;
        private boolean hibernate;
        private boolean manual;
        private boolean approved;
        private boolean window;
        private boolean deleteVolumes;
        private boolean transfer = true;
        private boolean paused;
        private long gigabytes = 1;
        private boolean replaceVolumes;
        private @Nullable String storageClass;

        /// Size of the volumes for snapshots in GiB; 0 if snapshots are on the log's volumes.
        private long snapshots;

        private int tls;
        private int live;
        private boolean steady;

        /// Whether the ensemble begins as a mirror of ZooKeeper.
        private boolean migrates;

        /// Whether this history deletes the Ensemble and creates it again.
        private boolean recreates;

        private Keep whenDeleted = Keep.Retain;
        private int recreations;

        /// Number of turns until an operator runs again.
        private int operatorDownTurns;

        History(long seed, Mutation mutation) {
            this.seed = seed;
            this.random = new Random(seed * 7919 + 13);
            this.mutation = mutation;
            this.servers = new SimulatedEnsemble(random);
            this.cluster = new SimulatedCluster(random, servers);
            this.pods = random.nextBoolean() ? EARLIER : NEWEST;
            this.tools = start();
            create("uid");
            replicas = randomSize();
            snapshots = seed % 3 == 0 ? 1 : 0;
            observers = random.nextInt(3);
            migrates = seed % 5 == 4;
            edit();
        }

        private void create(String uid) {
            resource = new Ensemble();
            resource.getMetadata().setName("orders");
            resource.getMetadata().setNamespace("shop");
            resource.getMetadata().setUid(uid);
            resource.getMetadata().setGeneration(1L);
            resource.getMetadata().setFinalizers(new ArrayList<>());
            cluster.resource = resource;
        }

        /// Returns the violation with the latest turns; empty if there is none.
        String findViolation() {
            return violation(() -> run(null));
        }

        /// Returns the same for a history of deletions.
        String findViolation(@Nullable RetentionMutation fault) {
            if (fault != null) {
                cluster.misreadEnsemble = fault::ensemble;
                cluster.misreadSnapshot = each -> fault.snapshot(resource, each);
            }
            return violation(this::runDeletions);
        }

        String findWorkflowViolation(@Nullable WorkflowMutation fault) {
            migrates = fault != null && fault.concernsMigration();
            edit();
            return violation(migrates ? () -> run(fault) : () -> runWorkflows(fault));
        }

        private String violation(Runnable history) {
            try {
                history.run();
                return "";
            } catch (AssertionError | RuntimeException e) {
                return "seed %d, %s: %s%n%s"
                        .formatted(
                                seed,
                                mutation,
                                e instanceof AssertionError ? e.getMessage() : trace(e),
                                String.join(System.lineSeparator(), diary));
            }
        }

        private static String trace(Throwable e) {
            return e + " at " + List.of(e.getStackTrace()).stream().limit(6).toList();
        }

        private int randomSize() {
            return 1 + 2 * (random.nextInt(3) == 0 ? random.nextInt(5) : random.nextInt(3));
        }

        private Dependencies start() {
            return new Dependencies(
                    new FactsReader(servers, cluster::address),
                    new EventRecorder(clock),
                    new EnsembleMetrics(new SimpleMeterRegistry(), new AtomicLong()),
                    new RetryBackoff(),
                    new CachePolicy(),
                    clock,
                    new RenderContext.OperatorDefaults(pods, "PEM", ""),
                    new CertificateIssuer(),
                    this::render,
                    planner());
        }

        private SimulatedWorkflow.World world(@Nullable WorkflowMutation fault) {
            return new SimulatedWorkflow.World(random, cluster, servers, clock, fault, this::log);
        }

        private void run(@Nullable WorkflowMutation fault) {
            if (migrates) {
                workflows.add(new SimulatedMigration(world(fault)));
            }
            for (int turn = 0; turn < FAULTY_TURNS; turn++) {
                randomFault();
                turn();
            }
            reachSpec();
        }

        /// The spec stays the same, while members fail and the operator crashes.
        private void runWorkflows(@Nullable WorkflowMutation fault) {
            recreates = true;
            cluster.consistentReads = true;
            replicas = random.nextBoolean() ? 3 : 5;
            create("id"); // The id that the members report.
            edit();
            for (int turn = 0; !steady; turn++) {
                assertTrue(turn < CALM_TURNS, "the ensemble does not form");
                turn();
            }
            workflows.add(new SimulatedRecovery(world(fault)));
            workflows.add(new SimulatedBackup(world(fault)));
            workflows.add(new SimulatedTenant(world(fault)));
            for (int turn = 0; turn < FAULTY_TURNS; turn++) {
                switch (random.nextInt(16)) {
                    case 0 -> cluster.kill(random.nextInt(replicas));
                    case 1, 2, 3 -> servers.fallBehind(1 + random.nextInt(replicas));
                    case 4, 5, 6, 7 -> cluster.crashAtWrite(random.nextInt(6));
                    default -> {}
                }
                turn();
            }
            reachSpec();
        }

        private void runDeletions() {
            recreates = true;
            migrates = false;
            pods = NEWEST;
            tools = start();
            cluster.consistentReads = true;
            edit();
            for (int turn = 0; turn < 2 * FAULTY_TURNS; turn++) {
                randomDeletion();
                turn();
            }
            operatorDownTurns = 0;
            awaitDeletion();
            if (cluster.resource == null) {
                recreate();
            }
            reachSpec();

            List<String> kept = whenDeleted == Keep.Retain ? cluster.keptPvcs() : List.of();
            cluster.deleteEnsemble(DeletionPropagation.BACKGROUND);
            awaitDeletion();
            assertEquals(kept, cluster.keptPvcs(), "PVCs after the deletion");
        }

        private void awaitDeletion() {
            for (int turn = 0; cluster.resource != null && resource.isMarkedForDeletion(); turn++) {
                assertTrue(turn < CALM_TURNS, "the deletion does not end");
                turn();
            }
        }

        private void recreate() {
            log("the Ensemble is created again");
            create("uid-" + ++recreations);
            edit();
        }

        /// Does what users do to an ensemble, several things before the operator sees the first.
        private void randomDeletion() {
            do {
                if (cluster.resource == null) {
                    if (random.nextInt(3) != 0) {
                        recreate();
                    }
                } else if (!resource.isMarkedForDeletion()) {
                    changeOrDelete();
                } else if (!cluster.isDeletingData() && random.nextInt(8) == 0) {
                    whenDeleted = Keep.Retain;
                    edit();
                }
            } while (random.nextInt(3) == 0);
        }

        private void changeOrDelete() {
            // A formation that nobody has recorded can continue only with the same replicas.
            boolean mayDelete =
                    (!cluster.hasVoterSet() && cluster.keptPvcs().isEmpty())
                            || (resource.getStatus() != null
                                    && resource.getStatus().bootstrapped() != null);
            switch (random.nextInt(60)) {
                case 0, 1 -> replicas = 1 + 2 * random.nextInt(3);
                case 2 -> observers = random.nextInt(2);
                case 3, 4, 5 -> hibernate = !hibernate && random.nextBoolean();
                case 6, 7 -> paused = !paused && random.nextInt(3) == 0;
                case 8 -> deleteVolumes = !deleteVolumes;
                case 9, 10, 11 -> whenDeleted = random.nextInt(3) == 0 ? Keep.Retain : Keep.Delete;
                case 12 -> operatorDownTurns = random.nextInt(10);
                case 13, 14 -> cluster.crashAtWrite(random.nextInt(4));
                case 15, 16 -> {
                    log("a StatefulSet is deleted");
                    cluster.deleteSet(random.nextInt(4) == 0, random.nextInt(3) == 0);
                }
                case 17 -> upgrade();
                case 18 -> {
                    if (mayDelete && !cluster.isDeletingData()) {
                        log("deletion under the earlier release");
                        cluster.deleteUnderEarlierRelease(resource);
                    }
                }
                case 19, 20, 21 -> {
                    if (mayDelete) {
                        whenDeleted = random.nextInt(4) == 0 ? Keep.Retain : whenDeleted;
                        edit();
                        DeletionPropagation cascade =
                                List.of(DeletionPropagation.values()).get(random.nextInt(3));
                        log("the Ensemble is deleted: " + cascade);
                        cluster.deleteEnsemble(cascade);
                    }
                }
                default -> {
                    return;
                }
            }
            edit();
        }

        /// Nothing protects the data of an earlier release until the new operator has run once.
        private void upgrade() {
            EnsembleStatus status = resource.getStatus();
            if (status == null || status.bootstrapped() == null) {
                return;
            }
            log("upgrade from the earlier release");
            cluster.runEarlierRelease(resource);
            cluster.crashAtWrite(-1);
            operatorDownTurns = 0;
            tools = start();
            turn();
        }

        private void reachSpec() {
            stopFaults();
            String missing = "";
            for (int turn = 0; turn < CALM_TURNS; turn++) {

                turn();
                missing =
                        steady && workflows.stream().allMatch(SimulatedWorkflow::isDone)
                                ? cluster.difference(replicas, observers, bytes(), !deleteVolumes)
                                : "work";
                if (missing.isEmpty()) {
                    break;
                }
            }
            assertEquals("", missing, "it does not arrive");
            assertEquals(1, servers.formations(), "it formed once");
            workflows.clear(); // A tenant's request is resent after each change of the Ensemble.

            cluster.crashAtWrite(-1);
            turn();
            assertEquals(0, cluster.writes(), "a pass with nothing to do writes nothing");
        }

        private Map<VolumeKind, Long> bytes() {
            return snapshots == 0
                    ? Map.of(VolumeKind.LOG, gigabytes * GB)
                    : Map.of(VolumeKind.LOG, gigabytes * GB, VolumeKind.SNAPSHOTS, snapshots * GB);
        }

        int formationsWithAllVolumesLost() {
            migrates = false;
            edit();
            for (int turn = 0; turn < 60; turn++) {
                turn();
            }
            cluster.loseAllVolumes();
            for (int turn = 0; turn < 60; turn++) {
                turn();
            }
            return servers.formations();
        }

        private void stopFaults() {
            hibernate = false;
            manual = false;
            window = false;
            paused = false;
            if (bad) {
                build++;
                bad = false;
            }
            edit();
            cluster.calm();
            log("calm");
            workflows.forEach(each -> each.calm = true);
        }

        private void randomFault() {
            int any = random.nextInt(5) == 0 ? 100 + random.nextInt(3) : random.nextInt(9);
            if ((hibernate || paused || window) && random.nextInt(8) == 0) {
                hibernate = false;
                paused = false;
                window = false;
                edit();
            }
            switch (random.nextInt(58)) {
                case 0, 1 -> {
                    replicas = randomSize();
                    edit();
                }
                case 2, 3, 4 -> {
                    build++;
                    bad = random.nextInt(4) == 0;
                    edit();
                }
                case 5 -> {
                    hibernate = !hibernate && random.nextInt(2) == 0;
                    edit();
                }
                case 6 -> {
                    manual = !manual;
                    edit();
                }
                case 7 -> {
                    approved = !approved;
                    edit();
                }
                case 8 -> {
                    deleteVolumes = !deleteVolumes;
                    edit();
                }
                case 9 -> {
                    if (snapshots > 0 && random.nextBoolean()) {
                        snapshots = Math.min(3, snapshots + 1);
                    } else {
                        gigabytes = Math.min(3, gigabytes + 1);
                    }
                    edit();
                }
                case 10 -> {
                    window = !window;
                    edit();
                }
                case 11 -> {
                    transfer = !transfer;
                    edit();
                }
                case 12 -> {
                    paused = !paused && random.nextInt(3) == 0;
                    edit();
                }
                case 13, 14 -> {
                    log("kill " + any);
                    cluster.kill(any);
                }
                case 15, 16 -> {
                    VolumeKind kind =
                            snapshots > 0 && random.nextBoolean()
                                    ? VolumeKind.SNAPSHOTS
                                    : VolumeKind.LOG;
                    log("lose the volume of %d for %s".formatted(any, kind.field()));
                    cluster.loseVolume(any, kind);
                }
                case 17, 18, 19 -> {
                    int myid = random.nextBoolean() ? servers.leader() : any + 1;
                    log("fall " + myid);
                    servers.fallBehind(myid);
                }
                case 20, 21 -> {
                    log("silent " + (any + 1));
                    servers.setSilent(any + 1, true);
                    silences.put(any + 1, 1 + random.nextInt(8));
                }
                case 22, 23, 24, 25, 26 -> {
                    log("the operator ends soon");
                    cluster.crashAtWrite(random.nextInt(4));
                }
                case 27 -> cluster.nodeCount = 1 + random.nextInt(9);
                case 28 -> cluster.nodeCount = 9;
                case 29, 30 -> {
                    tls = random.nextInt(TLS.size());
                    edit();
                }
                case 31, 32, 33 -> {
                    live = random.nextInt(3);
                    edit();
                }
                case 34, 35 -> {
                    observers = random.nextInt(4);
                    edit();
                }
                case 36 -> {
                    log("another release of the operator");
                    pods = NEWEST;
                    tools = start();
                }
                case 37 -> {
                    log("replace the volumes of " + any);
                    cluster.requestReplacement(any);
                }
                case 38 -> {
                    replaceVolumes = random.nextInt(4) != 0;
                    if (replaceVolumes && random.nextBoolean()) {
                        gigabytes = 1;
                    } else if (replaceVolumes) {
                        storageClass = "fast".equals(storageClass) ? "slow" : "fast";
                    }
                    log("allowReplacement %s, class %s".formatted(replaceVolumes, storageClass));
                    edit();
                }
                default -> {}
            }
            silences.replaceAll((_, left) -> left - 1);
            silences.forEach((myid, left) -> {
                if (left <= 0) {
                    servers.setSilent(myid, false);
                }
            });
            silences.values().removeIf(left -> left <= 0);
        }

        private void edit() {
            var storage =
                    new Storage(
                            EnsembleSpec.StorageType.Persistent,
                            new Volume(gigabytes + "Gi", storageClass),
                            snapshots == 0 ? null : new Volume(snapshots + "Gi", null),
                            new Retention(whenDeleted, deleteVolumes ? Keep.Delete : Keep.Retain),
                            replaceVolumes);
            var update =
                    new Update(
                            manual ? Strategy.Manual : Strategy.Automatic,
                            transfer ? Leader.TransferFirst : Leader.RestartLast,
                            10,
                            "10m",
                            window ? List.of(closedWindow()) : null);
            var spec =
                    new EnsembleSpecBuilder()
                            .withReplicas(replicas)
                            .withImage(new Image(null, Integer.toString(build), null, null, null))
                            .withObservers(new EnsembleSpec.Observers(observers, 101))
                            .withConfig(config(live))
                            .withStorage(storage)
                            .withUpdate(update)
                            .withPaused(paused)
                            .withHibernate(hibernate);
            Optional.ofNullable(TLS.get(tls)).ifPresent(spec::withTls);
            if (migrates) {
                spec.withBootstrap(new EnsembleSpec.Bootstrap(null, null, true));
            }
            resource.setSpec(spec.build());
            resource.getMetadata().setGeneration(resource.getMetadata().getGeneration() + 1);
            log(
                    "spec: replicas %d observers %d live %d build %d%s hibernate %s manual %s window %s %d Gi %d Gi paused %s tls %s %s"
                            .formatted(
                                    replicas,
                                    observers,
                                    live,
                                    build,
                                    bad ? " (bad)" : "",
                                    hibernate,
                                    manual,
                                    window,
                                    gigabytes,
                                    snapshots,
                                    paused,
                                    TlsStage.target("orders", resource.getSpec()).text(),
                                    whenDeleted));
        }

        private static Map<String, String> config(int live) {
            return Map.of("maxClientCnxns", Integer.toString(live));
        }

        /// Returns a window that opens only on the last day of a year.
        private static EnsembleSpec.MaintenanceWindow closedWindow() {
            return new EnsembleSpec.MaintenanceWindow("0 0 31 12 *", "1h", "UTC");
        }

        private void turn() {
            clock.advance(Duration.ofSeconds(TURN_SECONDS));
            cluster.setTime(clock.instant().toString());
            cluster.hibernate = hibernate || cluster.size() == 0;
            cluster.mayDisrupt = !(manual && !approved) && !window;
            cluster.windowOpen = !window;
            cluster.turn();
            approve();
            steady = false;
            if (cluster.resource == null || operatorDownTurns-- > 0) {
                return;
            }
            try {
                workflows.forEach(SimulatedWorkflow::turn);
                int before = cluster.writes();
                Reconciliation.Result result =
                        new Reconciliation(tools, cluster, cluster).run(resource);
                if (result == null) {
                    assertTrue(resource.isMarkedForDeletion(), "no status");
                    return;
                }
                EnsembleStatus status = result.status();
                steady = result.settled();
                resource.setStatus(status);
                log(status);
                if (!paused && !recreates && upToDate(status)) {
                    cluster.checkLoaded((ConfigMap) desired().config());
                }
                assertTrue(
                        !paused || recreates || cluster.writes() == before,
                        "it writes although it is paused");
            } catch (SimulatedCluster.Crash e) {
                log("the operator has ended");
                workflows.forEach(SimulatedWorkflow::restartController);
                cluster.crashAtWrite(-1);
                tools = start();
            }
            if (bad) {
                cluster.badRevision = revision();
            }
        }

        private static boolean upToDate(EnsembleStatus status) {
            return StatusEvents.conditions(status)
                    .anyMatch(each ->
                            each.getType().equals("UpToDate") && each.getStatus().equals("True"));
        }

        private String revision() {
            return ClusterSnapshot.annotation(desired().voterSet(), Labels.REVISION) + "";
        }

        private void approve() {
            resource.getMetadata()
                    .setAnnotations(approved ? Map.of(Labels.APPROVED, revision()) : Map.of());
            if (bad) {
                cluster.badRevision = revision();
            }
        }

        private EnsembleObjects desired() {
            try {
                RenderContext wanted =
                        new RenderContext(
                                "orders",
                                "shop",
                                "uid",
                                resource.getSpec(),
                                "uid",
                                null,
                                3,
                                PvcTemplate.of(resource.getSpec()),
                                tools.defaults());
                TlsStage stage = cluster.stage();
                RenderContext now = stage == null ? wanted : wanted.withStage(stage);
                PodDefaults recorded = cluster.podDefaults();
                if (recorded != null) {
                    EnsembleObjects kept = render(now.withPodDefaults(recorded));
                    if (cluster.revision()
                            .equals(ClusterSnapshot.annotation(kept.voterSet(), Labels.REVISION))) {
                        return kept;
                    }
                }
                return render(now);
            } catch (InvalidSpecException e) {
                throw new AssertionError(e);
            }
        }

        private void log(EnsembleStatus status) {
            EnsembleStatus.Operation operation = status.operation();
            log(
                    "  %s, size %d, voters %s, observers %s, leader %d: %s"
                            .formatted(
                                    status.phase(),
                                    cluster.size(),
                                    servers.voters(),
                                    servers.observers(),
                                    servers.leader(),
                                    operation == null
                                            ? ""
                                            : operation.step() + " " + operation.waitingFor()));
        }

        private void log(String line) {
            diary.addLast(clock.instant().toString().substring(11, 19) + " " + line);
            if (diary.size() > 60) {
                diary.removeFirst();
            }
        }

        /// Renders the objects from a spec that keeps only what [Key] contains, so that histories
        /// share them.
        private EnsembleObjects render(RenderContext wanted) throws InvalidSpecException {
            EnsembleSpec spec = wanted.spec();
            Image image = Objects.requireNonNull(spec.image());
            Key key =
                    new Key(
                            wanted.uid(),
                            wanted.ensembleId(),
                            String.valueOf(image.tag()),
                            Integer.parseInt(spec.settings().get("maxClientCnxns")),
                            spec.hibernate(),
                            wanted.bootstrappedAt() != null,
                            wanted.data().recovery(),
                            wanted.size(),
                            wanted.observerSet(),
                            wanted.pvcTemplates(),
                            wanted.tls().stage(),
                            wanted.defaults().podDefaults());
            EnsembleObjects desired = RENDERED.get(key);
            if (desired == null) {
                desired = EnsembleObjects.of(canonical(key, wanted, image));
                if (key.live() > 0) {
                    desired = reuseEqualSets(desired, plain(key.plain(), wanted, image));
                }
                RENDERED.put(key, desired);
            }
            return mutate(desired);
        }

        private static EnsembleObjects plain(Key key, RenderContext wanted, Image image)
                throws InvalidSpecException {
            EnsembleObjects there = RENDERED.get(key);
            if (there == null) {
                there = EnsembleObjects.of(canonical(key, wanted, image));
                EnsembleObjects first = RENDERED.putIfAbsent(key, there);
                return first == null ? there : first;
            }
            return there;
        }

        /// Reuses equal StatefulSets, so that comparing them is fast.
        private static EnsembleObjects reuseEqualSets(
                EnsembleObjects desired, EnsembleObjects plain) {
            return plain.voterSet().equals(desired.voterSet())
                    ? new EnsembleObjects(
                            desired.prerequisites(), plain.voterSet(), plain.observerSet())
                    : desired;
        }

        private static RenderContext canonical(Key key, RenderContext wanted, Image image) {
            Storage usual = EnsembleSpec.defaults().storage();
            Volume snapshots =
                    key.template().containsKey(VolumeKind.SNAPSHOTS) ? usual.log() : null;
            var storage = new Storage(usual.type(), usual.log(), snapshots, usual.retention());
            return new RenderContext(
                    "orders",
                    "shop",
                    key.uid(),
                    new EnsembleSpecBuilder()
                            .withImage(image)
                            .withConfig(config(key.live()))
                            .withStorage(storage)
                            .withHibernate(key.hibernate())
                            .build(),
                    new RenderContext.DataRecord(
                            key.ensembleId(),
                            key.formed() ? BEGIN.toString() : null,
                            key.recovery()),
                    new RenderContext.VoterSet(key.size(), key.template()),
                    new RenderContext.TlsState(key.stage(), false),
                    key.observers(),
                    wanted.defaults(),
                    RenderContext.ClientAccess.NONE);
        }

        private final IdentityHashMap<EnsembleObjects, EnsembleObjects> mutants =
                new IdentityHashMap<>();

        private EnsembleObjects mutate(EnsembleObjects desired) {
            return switch (mutation) {
                case STATEFUL_SET_DELETES_VOLUMES,
                        DOES_NOT_RECORD_FORMATION,
                        RESTARTS_FOR_LIVE_KEYS ->
                        mutants.computeIfAbsent(desired, this::mutant);
                default -> desired;
            };
        }

        private EnsembleObjects mutant(EnsembleObjects desired) {
            StatefulSetBuilder members = new StatefulSetBuilder(desired.voterSet());
            List<HasMetadata> base = new ArrayList<>(desired.prerequisites());
            switch (mutation) {
                case STATEFUL_SET_DELETES_VOLUMES ->
                        members.editSpec()
                                .editPersistentVolumeClaimRetentionPolicy()
                                .withWhenScaled("Delete")
                                .endPersistentVolumeClaimRetentionPolicy()
                                .endSpec();
                case RESTARTS_FOR_LIVE_KEYS -> {
                    String revision =
                            ClusterSnapshot.annotation(desired.voterSet(), Labels.REVISION)
                                    + "-"
                                    + live;
                    members.editMetadata()
                            .addToAnnotations(Labels.REVISION, revision)
                            .endMetadata()
                            .editSpec()
                            .editTemplate()
                            .editMetadata()
                            .addToAnnotations(Labels.REVISION, revision)
                            .endMetadata()
                            .endTemplate()
                            .endSpec();
                }
                default ->
                        base.replaceAll(each ->
                                each instanceof ConfigMap config
                                        ? new ConfigMapBuilder(config)
                                                .withData(
                                                        Map.of(
                                                                "zoo.cfg",
                                                                "bootstrap=unanimous\n"
                                                                        + "maxClientCnxns=0"))
                                                .build()
                                        : each);
            }
            return new EnsembleObjects(base, members.build(), desired.observerSet());
        }

        private Function<Facts, Step> planner() {
            UnaryOperator<Facts> seen = facts();
            UnaryOperator<Step> done = steps();
            return observed -> {
                Facts mutated = seen.apply(observed);
                Step other = instead(mutated);
                return other != null ? other : done.apply(Plan.next(mutated));
            };
        }

        private UnaryOperator<Facts> facts() {
            return switch (mutation) {
                case TREATS_ALL_AS_IN_SYNC -> PlannerMutations::allInSync;
                case TRUSTS_UNCONFIRMED_LEADERS -> PlannerMutations::leaderConfirmed;
                case DOES_NOT_WAIT_FOR_LEARNERS -> PlannerMutations::learnersInSync;
                case IGNORES_PENDING_CHANGES -> PlannerMutations::noPendingChange;
                case DISRUPTS_AT_ANY_TIME -> PlannerMutations::disruptionsAllowed;
                case NEVER_REPLACES_STUCK_PODS -> PlannerMutations::noPodStuck;
                case NEVER_GROWS_VOLUMES ->
                        seen -> PlannerMutations.onlyVolumesGrow(seen, Set.of());
                case GROWS_ONLY_LOG_VOLUMES ->
                        seen -> PlannerMutations.onlyVolumesGrow(seen, Set.of(VolumeKind.LOG));
                case RESTARTS_OBSERVERS_LAST -> PlannerMutations::observersLast;
                default -> UnaryOperator.identity();
            };
        }

        private UnaryOperator<Step> steps() {
            return switch (mutation) {
                case DELETES_INSTEAD_OF_EVICTING ->
                        step ->
                                step instanceof Step.Restart it
                                        ? new Step.Restart(
                                                it.myid(),
                                                it.pod(),
                                                it.uid(),
                                                Step.RestartMethod.DELETE,
                                                it.reason())
                                        : step;
                case NEVER_REPLACES_VOLUMES ->
                        step -> step instanceof Step.ReplaceVolumes ? new Step.Nothing() : step;
                case SKIPS_TLS_STAGES ->
                        step ->
                                step instanceof Step.AdvanceTls
                                        ? new Step.AdvanceTls(
                                                TlsStage.target("orders", resource.getSpec()))
                                        : step;
                default -> UnaryOperator.identity();
            };
        }

        private @Nullable Step instead(Facts seen) {
            return switch (mutation) {
                case LEADER_FIRST -> PlannerMutations.leaderFirst(seen);
                case REMOVES_PODS_BEFORE_VOTES ->
                        seen.bootstrapped() && seen.size() > seen.goal().replicas()
                                ? new Step.ScaleVoterPods(seen.size(), seen.goal().replicas())
                                : null;
                case REMOVES_OBSERVER_PODS_FIRST ->
                        seen.observers().size() > seen.observers().goalCount()
                                ? new Step.ScaleObserverPods(
                                        seen.observers().size(), seen.observers().goalCount())
                                : null;
                case REMOVES_ALL_VOTERS_AT_ONCE -> PlannerMutations.removeAllVotersAtOnce(seen);
                case DELETES_VOLUMES_EARLY -> PlannerMutations.deleteVolumesEarly(seen);
                case DOES_NOT_WAIT_FOR_TLS_STAGE ->
                        seen.bootstrapped() && !seen.tls().current().equals(seen.tls().target())
                                ? new Step.AdvanceTls(
                                        seen.tls().current().next(seen.tls().target()))
                                : null;
                case REPLACES_VOLUMES_AT_ONCE -> PlannerMutations.replaceAtOnce(seen, true);
                case REPLACES_BROKEN_VOLUMES_AT_ONCE -> PlannerMutations.replaceAtOnce(seen, false);
                case RESTARTS_CURRENT_PODS -> PlannerMutations.restartCurrent(seen);
                default -> null;
            };
        }
    }
}
