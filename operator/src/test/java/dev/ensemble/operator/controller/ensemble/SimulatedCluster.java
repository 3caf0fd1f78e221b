package dev.ensemble.operator.controller.ensemble;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleMigration;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.TlsStage;
import dev.ensemble.operator.api.VolumeKind;
import dev.ensemble.operator.controller.ensemble.SimulatedEnsemble.Disk;
import dev.ensemble.operator.kube.ClusterReader;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.ClusterWriter;
import dev.ensemble.operator.kube.Drift;
import dev.ensemble.operator.kube.Migrations;
import dev.ensemble.operator.kube.RestoreJobs;
import dev.ensemble.operator.plan.CertificateFacts;
import dev.ensemble.operator.plan.JobState;
import dev.ensemble.operator.plan.RecoveryDecision;
import dev.ensemble.operator.resources.PodDefaults;
import dev.ensemble.operator.resources.ZooCfg;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ContainerStateBuilder;
import io.fabric8.kubernetes.api.model.ContainerStatusBuilder;
import io.fabric8.kubernetes.api.model.DeletionPropagation;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.OwnerReferenceBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimSpec;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimStatus;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodCondition;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.PodSpecBuilder;
import io.fabric8.kubernetes.api.model.PodStatus;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.VolumeResourceRequirements;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSetBuilder;
import io.fabric8.kubernetes.api.model.apps.StatefulSetStatus;
import io.fabric8.kubernetes.api.model.batch.v1.Job;

import org.jspecify.annotations.Nullable;

import java.net.URI;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Simulated Kubernetes cluster with one ensemble: an API server with stale reads, a StatefulSet
/// controller, a garbage collector, volumes, and nodes on which pods fail. Each write of the
/// operator is checked against the true state of the simulation, not against what the operator
/// knows.
final class SimulatedCluster implements ClusterReader, ClusterWriter {
    private static final String NAME = "orders";

    /// Added to an observer's ordinal where members are kept by number, so that the number is
    /// always myid - 1.
    private static final int FIRST_OBSERVER = 100;

    private static final int OLD_SNAPSHOTS = 4;

    // Finalizers of the garbage collector.
    static final String ORPHAN = "orphan";
    private static final String FOREGROUND = "foregroundDeletion";

    /// Simulates a crash of the operator.
    static final class Crash extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    /// A StatefulSet and the state of its controller.
    private static final class SimulatedSet {
        private final String name;
        private final int first;
        private @Nullable StatefulSet set;
        private String uid = "";
        private long generation;
        private long observed;
        private int deletionTurns;

        SimulatedSet(String name, int first) {
            this.name = name;
            this.first = first;
        }

        int size() {
            StatefulSet there = set;
            return there == null ? 0 : Objects.requireNonNull(there.getSpec().getReplicas());
        }

        String revision() {
            StatefulSet there = set;
            return there == null
                    ? ""
                    : Objects.requireNonNull(
                            there.getMetadata().getAnnotations().get(Labels.REVISION));
        }

        void setWhenDeleted(String policy) {
            set =
                    new StatefulSetBuilder(Objects.requireNonNull(set))
                            .editSpec()
                            .withNewPersistentVolumeClaimRetentionPolicy(policy, "Retain")
                            .endSpec()
                            .build();
            generation++;
        }

        /// Returns whether this is the current version of the StatefulSet.
        boolean isVersion(StatefulSet seen) {
            return set != null
                    && seen.getMetadata().getUid().equals(uid)
                    && seen.getMetadata().getResourceVersion().equals(Long.toString(generation));
        }

        @Nullable StatefulSet toStatefulSet(String now) {
            StatefulSet there = set;
            if (there == null) {
                return null;
            }
            StatefulSet shown = new StatefulSet();
            ObjectMeta meta = new ObjectMeta();
            meta.setName(name);
            meta.setNamespace("shop");
            meta.setUid(uid);
            meta.setAnnotations(there.getMetadata().getAnnotations());
            meta.setLabels(there.getMetadata().getLabels());
            meta.setOwnerReferences(there.getMetadata().getOwnerReferences());
            meta.setGeneration(generation);
            meta.setResourceVersion(Long.toString(generation));
            if (deletionTurns > 0) {
                meta.setDeletionTimestamp(now);
            }
            shown.setMetadata(meta);
            shown.setSpec(there.getSpec());
            StatefulSetStatus status = new StatefulSetStatus();
            status.setObservedGeneration(observed);
            shown.setStatus(status);
            return shown;
        }
    }

    private static final class PodState {
        private final String uid;
        private final String revision;

        /// Whether the server crashes at each start.
        private final boolean bad;

        /// Arguments of the server's container.
        private final List<String> arguments;

        private final PodSpec spec;

        private int startTurns;
        private int endTurns;
        private boolean runs;
        private String since;
        private boolean wasReady;

        /// Uid of the StatefulSet that owns the pod; null for an orphan.
        private @Nullable String owner;

        PodState(
                String uid,
                String revision,
                boolean bad,
                List<String> arguments,
                int startTurns,
                String since) {
            this.uid = uid;
            this.revision = revision;
            this.bad = bad;
            this.arguments = arguments;
            this.spec =
                    new PodSpecBuilder()
                            .addNewContainer()
                            .withName("server")
                            .withImage("ensemble-server:1")
                            .withArgs(arguments)
                            .endContainer()
                            .build();
            this.startTurns = startTurns;
            this.since = since;
        }
    }

    private static final class PvcState {
        private final String uid;
        private final Map<String, String> annotations;
        private long requested;
        private long capacity;
        private boolean deleting;
        private final @Nullable String storageClass;
        private Disk disk = new Disk();

        /// Uid of the StatefulSet that owns the PVC; null if none does.
        private @Nullable String owner;

        PvcState(
                String uid,
                Map<String, String> annotations,
                long requested,
                @Nullable String storageClass) {
            this.storageClass = storageClass;
            this.uid = uid;
            this.annotations = new HashMap<>(annotations);
            this.requested = requested;
        }
    }

    private static final Map<String, SimulatedEnsemble.LoadedConfig> LOADED_CONFIGS =
            new ConcurrentHashMap<>();

    private final Random random;
    private final SimulatedEnsemble servers;
    private final Map<String, HasMetadata> objects = new HashMap<>();
    private final Map<Integer, PodState> pods = new TreeMap<>();
    private final Map<String, PvcState> pvcs = new TreeMap<>();
    private final Deque<ClusterSnapshot> oldSnapshots = new ArrayDeque<>();
    private final Map<String, String> revisions = new HashMap<>();
    private final SimulatedSet voters = new SimulatedSet(NAME, 0);
    private final SimulatedSet observers = new SimulatedSet(Labels.observers(NAME), FIRST_OBSERVER);

    /// Number in the last uid.
    private int counter;

    private String now = "2026-01-01T00:00:00Z";

    /// True once the cluster injects no more faults.
    private boolean calm;

    private int crashAtWrite = -1;
    private int writes;

    /// Whether the spec allows restarts now. Set by the history.
    boolean mayDisrupt = true;

    /// Whether healthy members may get new volumes now. Set by the history.
    boolean windowOpen = true;

    /// The Ensemble; null once it is deleted. Set by the history.
    @Nullable Ensemble resource;

    /// How the Ensemble is being deleted; null if it is not.
    private @Nullable DeletionPropagation deletion;

    /// Whether the data is being deleted at a user's request.
    private boolean deletingData;

    /// Whether only the caches are stale, as in a real cluster. No operator could track a deletion
    /// with reads that may show any earlier state.
    boolean consistentReads;

    // What a faulty operator reads instead.
    UnaryOperator<Ensemble> misreadEnsemble = UnaryOperator.identity();
    UnaryOperator<ClusterSnapshot> misreadSnapshot = UnaryOperator.identity();

    /// Whether the operator's latest snapshot came from the caches.
    private boolean readCaches;

    /// The migration to the ensemble; null if there is none.
    @Nullable EnsembleMigration migration;

    boolean hibernate;
    int nodeCount = 9;
    String badRevision = "";

    SimulatedCluster(Random random, SimulatedEnsemble servers) {
        this.random = random;
        this.servers = servers;
    }

    void calm() {
        calm = true;
        crashAtWrite = -1;
        nodeCount = 9;
        servers.calm();
    }

    void crashAtWrite(int write) {
        crashAtWrite = write;
        writes = 0;
    }

    int writes() {
        return writes;
    }

    int size() {
        return voters.size();
    }

    String revision() {
        return voters.revision();
    }

    /// Returns the first difference between the cluster and the spec; empty if there is none.
    String difference(
            int replicas, int observing, Map<VolumeKind, Long> bytes, boolean mayHaveSpareVolumes) {
        if (size() != replicas || observers.size() != observing) {
            return "size %d and %d".formatted(size(), observers.size());
        }
        List<Integer> members =
                IntStream.concat(
                                IntStream.range(0, replicas),
                                IntStream.range(FIRST_OBSERVER, FIRST_OBSERVER + observing))
                        .boxed()
                        .toList();
        for (int i : members) {
            PodState pod = pods.get(i);
            if (pod == null
                    || !pod.revision.equals(revision())
                    || !(i < FIRST_OBSERVER
                            ? servers.isInSync(i + 1)
                            : servers.isServingObserver(i + 1))) {
                return "member " + i;
            }
            if (servers.lacksConfig(i + 1, started().hash())) {
                return "configuration of " + i;
            }
            for (Map.Entry<VolumeKind, Long> each : bytes.entrySet()) {
                String name = pvc(each.getKey(), i);
                PvcState pvc = Objects.requireNonNull(pvcs.get(name));
                if (pvc.requested < each.getValue() || pvc.capacity < each.getValue()) {
                    return "volume " + name;
                }
                if (needsReplacement(name, pvc) && (replicas >= 3 || i >= FIRST_OBSERVER)) {
                    return "replacement of " + name;
                }
            }
        }
        if (pods.size() != members.size()) {
            return "pods " + pods.keySet();
        }
        if (servers.voters().size() != replicas || servers.observers().size() != observing) {
            return "voters %s and observers %s".formatted(servers.voters(), servers.observers());
        }
        if (!servers.withClientPort().isEmpty()) {
            return "ports for clients in the configuration " + servers.withClientPort();
        }
        return mayHaveSpareVolumes || pvcs.size() == members.size() * bytes.size()
                ? ""
                : "spare volumes " + pvcs.keySet();
    }

    /// Returns the address of a member's admin server.
    @Nullable URI address(Pod pod) {
        int ordinal = ordinal(pod.getMetadata().getName());
        return URI.create("http://m" + (ordinal + 1) + "/");
    }

    private static int ordinal(String pod) {
        return ordinalOfPvc("data-" + pod);
    }

    private static int ordinalOfPvc(String pvc) {
        int voter = Labels.ordinal(NAME, pvc);
        return voter >= 0 ? voter : FIRST_OBSERVER + Labels.ordinal(Labels.observers(NAME), pvc);
    }

    private static String name(int ordinal) {
        return ordinal < FIRST_OBSERVER
                ? Labels.pod(NAME, ordinal)
                : Labels.pod(Labels.observers(NAME), ordinal - FIRST_OBSERVER);
    }

    private static String pvc(VolumeKind kind, int ordinal) {
        return kind.template() + "-" + name(ordinal);
    }

    private SimulatedSet setOf(int ordinal) {
        return ordinal < FIRST_OBSERVER ? voters : observers;
    }

    private boolean hasNoNode(int ordinal) {
        return ordinal % FIRST_OBSERVER >= nodeCount;
    }

    // Changes without the operator.

    void setTime(String instant) {
        now = instant;
    }

    void kill(int ordinal) {
        PodState pod = pods.get(ordinal);
        if (pod != null) {
            end(ordinal, pod);
        }
    }

    /// Deletes a PVC of one member, unless another member's data is missing too.
    void loseVolume(int ordinal, VolumeKind kind) {
        PvcState pvc = pvcs.get(pvc(kind, ordinal));
        if (pvc != null && servers.mayLoseDisk(ordinal + 1) && areOtherVolumesKept(ordinal)) {
            pvc.deleting = true;
            kill(ordinal);
        }
    }

    /// Asks the operator to replace the volumes of a member.
    void requestReplacement(int ordinal) {
        volumes(ordinal).stream()
                .limit(1)
                .forEach(each -> each.annotations.put(Labels.REPLACE, "true"));
    }

    /// Deletes the volumes of a member, even if the ensemble needs them.
    void destroyVolumes(int ordinal) {
        volumes(ordinal).forEach(pvc -> pvc.deleting = true);
        kill(ordinal);
    }

    void put(HasMetadata object) {
        objects.put(key(object), object);
    }

    void remove(HasMetadata object) {
        objects.remove(key(object));
    }

    boolean hasPods() {
        return !pods.isEmpty();
    }

    /// Returns the latest decision of a recovery on any PVC; empty if there is none.
    String latestDecision() {
        return Stream.of(Labels.RECOVERY, Labels.RESTORING)
                .flatMap(this::annotations)
                .max(String::compareTo)
                .orElse("");
    }

    private Stream<String> annotations(String key) {
        return pvcs.values().stream().map(each -> each.annotations.getOrDefault(key, ""));
    }

    /// Deletes every volume.
    void loseAllVolumes() {
        pvcs.values().forEach(pvc -> pvc.deleting = true);
        List.copyOf(pods.keySet()).forEach(this::kill);
    }

    /// Returns whether a PVC has been deleted together with the Ensemble.
    boolean isDeletingData() {
        return deletingData;
    }

    boolean hasVoterSet() {
        return voters.set != null;
    }

    /// Does what `kubectl delete ens --cascade` does.
    void deleteEnsemble(DeletionPropagation cascade) {
        Ensemble deleted = Objects.requireNonNull(resource);
        deletion = cascade;
        deleted.getMetadata().setDeletionTimestamp(now);
        switch (cascade) {
            case ORPHAN -> deleted.getMetadata().getFinalizers().add(ORPHAN);
            case FOREGROUND -> deleted.getMetadata().getFinalizers().add(FOREGROUND);
            case BACKGROUND -> {}
        }
        removeFinalizedEnsemble();
    }

    /// Does what `kubectl delete sts --cascade` does.
    void deleteSet(boolean ofObservers, boolean orphan) {
        SimulatedSet simulated = ofObservers ? observers : voters;
        if (simulated.set == null || simulated.deletionTurns > 0) {
            return;
        }
        if (orphan) {
            simulated.deletionTurns = 1 + random.nextInt(3);
        } else {
            simulated.set = null;
        }
    }

    /// Leaves the objects as an operator did that passed `whenDeleted: Delete` on to the
    /// StatefulSets. If the spec has changed to `Retain` since, the PVCs without a pod still have
    /// their owner.
    void runEarlierRelease(Ensemble ensemble) {
        ensemble.getMetadata().getFinalizers().remove(Labels.DELETE_VOLUMES);
        for (SimulatedSet simulated : List.of(voters, observers)) {
            if (simulated.set != null && simulated.deletionTurns == 0) {
                simulated.setWhenDeleted(whenDeleted().name());
                pvcs.forEach((name, pvc) -> {
                    if (setOf(ordinalOfPvc(name)) == simulated) {
                        pvc.owner = simulated.uid;
                    }
                });
            }
        }
    }

    /// Deletes the Ensemble under that release, if the garbage collector will delete all its PVCs.
    void deleteUnderEarlierRelease(Ensemble ensemble) {
        if (whenDeleted() == EnsembleSpec.Keep.Delete
                && pvcs.keySet().stream()
                        .map(each -> setOf(ordinalOfPvc(each)))
                        .allMatch(each -> each.set != null && each.deletionTurns == 0)
                && pods.values().stream().allMatch(each -> each.owner != null)
                && dependents().noneMatch(each -> owner(each) == null)) {
            runEarlierRelease(ensemble);
            // The StatefulSet controller must not create a PVC that the collector misses.
            Stream.of(voters, observers).forEach(each -> each.set = null);
            deletingData = true;
            deleteEnsemble(DeletionPropagation.BACKGROUND);
        }
    }

    private EnsembleSpec.Keep whenDeleted() {
        return Objects.requireNonNull(resource).getSpec().storage().retention().whenDeleted();
    }

    // The garbage collector. It takes a random time for each object.

    private void collectGarbage() {
        Ensemble current = resource;
        List<String> finalizers =
                current == null ? List.of() : current.getMetadata().getFinalizers();
        if (finalizers.contains(ORPHAN)) {
            orphanDependents(finalizers);
        }
        String liveOwner =
                current == null || finalizers.contains(FOREGROUND)
                        ? null
                        : current.getMetadata().getUid();
        objects.values()
                .removeIf(each -> belongsToEnsemble(each) && isCollected(owner(each), liveOwner));
        for (SimulatedSet simulated : List.of(voters, observers)) {
            StatefulSet set = simulated.set;
            if (set != null && simulated.deletionTurns == 0 && isCollected(owner(set), liveOwner)) {
                simulated.set = null;
            }
        }
        pods.forEach((ordinal, pod) -> {
            if (isCollected(pod.owner, liveUid(setOf(ordinal)))) {
                end(ordinal, pod);
            }
        });
        pvcs.forEach((name, pvc) -> {
            if (isCollected(pvc.owner, liveUid(setOf(ordinalOfPvc(name))))) {
                assertTrue(deletingData, () -> "safety 22: the garbage collector deletes " + name);
                pvc.deleting = true;
            }
        });
        // The owner references of the operator do not block a foreground deletion.
        if (finalizers.contains(FOREGROUND) && random.nextBoolean()) {
            finalizers.remove(FOREGROUND);
        }
        removeFinalizedEnsemble();
    }

    private static boolean belongsToEnsemble(HasMetadata object) {
        return object.getMetadata().getOwnerReferences().stream()
                .allMatch(each -> each.getKind().equals("Ensemble"));
    }

    private boolean isCollected(@Nullable String owner, @Nullable String liveOwner) {
        return owner != null && !owner.equals(liveOwner) && random.nextInt(3) == 0;
    }

    private static @Nullable String liveUid(SimulatedSet simulated) {
        return simulated.set == null ? null : simulated.uid;
    }

    private void orphanDependents(List<String> finalizers) {
        objects.replaceAll((_, each) -> random.nextBoolean() ? orphaned(each) : each);
        for (SimulatedSet simulated : List.of(voters, observers)) {
            StatefulSet set = simulated.set;
            if (set != null && isOwned(set) && random.nextBoolean()) {
                simulated.set = orphaned(set);
                simulated.generation++;
            }
        }
        if (dependents().noneMatch(this::isOwned)) {
            finalizers.remove(ORPHAN);
        }
    }

    private <T extends HasMetadata> T orphaned(T object) {
        if (!isOwned(object)) {
            return object;
        }
        T copy = SharedSerialization.SHARED.clone(object);
        copy.getMetadata().setOwnerReferences(List.of());
        return copy;
    }

    private Stream<HasMetadata> dependents() {
        return Stream.concat(
                objects.values().stream(),
                Stream.of(voters, observers).flatMap(each -> Stream.ofNullable(each.set)));
    }

    private boolean isOwned(HasMetadata object) {
        return Objects.requireNonNull(resource).getMetadata().getUid().equals(owner(object));
    }

    private static @Nullable String owner(HasMetadata object) {
        List<OwnerReference> owners = object.getMetadata().getOwnerReferences();
        return owners.isEmpty() ? null : owners.getFirst().getUid();
    }

    private static List<OwnerReference> ownedBySet(@Nullable String uid) {
        return uid == null
                ? List.of()
                : List.of(
                        new OwnerReferenceBuilder()
                                .withApiVersion("apps/v1")
                                .withKind("StatefulSet")
                                .withUid(uid)
                                .build());
    }

    private void removeFinalizedEnsemble() {
        if (deletion != null && Objects.requireNonNull(resource).getFinalizers().isEmpty()) {
            resource = null;
            deletion = null;
        }
    }

    /// Safety rule 22: the operator may destroy the data only while the spec of the deleted
    /// Ensemble asks for that.
    private void checkMayDestroy(String object) {
        assertNotEquals(
                DeletionPropagation.ORPHAN, deletion, () -> "safety 22: orphan deleted: " + object);
        assertEquals(
                EnsembleSpec.Keep.Delete,
                whenDeleted(),
                () -> "safety 22: deleted in spite of Retain: " + object);
    }

    /// Returns the PVCs that are not being deleted.
    List<String> keptPvcs() {
        return pvcs.entrySet().stream()
                .filter(each -> !each.getValue().deleting)
                .map(Map.Entry::getKey)
                .toList();
    }

    private boolean areOtherVolumesKept(int ordinal) {
        return pvcs.entrySet().stream()
                .noneMatch(
                        each -> ordinalOfPvc(each.getKey()) != ordinal && each.getValue().deleting);
    }

    private void end(int ordinal, PodState pod) {
        if (pod.endTurns == 0) {
            pod.endTurns = 1 + random.nextInt(3);
            // The server stops during the pod's grace period.
            servers.stop(ordinal + 1);
            pod.runs = false;
        }
    }

    void turn() {
        for (SimulatedSet simulated : List.of(voters, observers)) {
            if (simulated.deletionTurns > 0 && --simulated.deletionTurns == 0) {
                simulated.set = null;
                String uid = simulated.uid;
                pods.values().stream()
                        .filter(each -> uid.equals(each.owner))
                        .forEach(each -> each.owner = null);
                pvcs.values().stream()
                        .filter(each -> uid.equals(each.owner))
                        .forEach(each -> each.owner = null);
            }
        }
        collectGarbage();
        endPods();
        pvcs.entrySet()
                .removeIf(each ->
                        each.getValue().deleting && !pods.containsKey(ordinalOfPvc(each.getKey())));
        if (deletingData && pvcs.isEmpty()) {
            deletingData = false;
            servers.forget();
        }
        for (SimulatedSet simulated : List.of(voters, observers)) {
            StatefulSet set = simulated.set;
            if (set != null && simulated.deletionTurns == 0 && (calm || random.nextInt(5) != 0)) {
                reconcileSet(simulated, set);
            }
        }
        startPods();
        for (PvcState pvc : pvcs.values()) {
            if (pvc.capacity < pvc.requested && random.nextInt(3) == 0) {
                pvc.capacity = pvc.requested;
            }
        }
        servers.turn(
                configuredSize(),
                configContains("bootstrap=unanimous"),
                configContains(";0.0.0.0:2181"),
                objects.get("ConfigMap") == null ? null : started());
        for (Map.Entry<Integer, PodState> each : pods.entrySet()) {
            boolean ready = ready(each.getKey(), each.getValue());
            if (ready != each.getValue().wasReady) {
                each.getValue().wasReady = ready;
                each.getValue().since = now;
            }
        }
    }

    private List<PvcState> volumes(int ordinal) {
        return Arrays.stream(VolumeKind.values())
                .map(each -> pvcs.get(pvc(each, ordinal)))
                .filter(Objects::nonNull)
                .toList();
    }

    /// Returns the data that a member finds at its start. If one of its two volumes was lost, the
    /// other one is useless, and the disk counts as empty.
    Disk disk(int ordinal) {
        List<PvcState> volumes = volumes(ordinal);
        Disk found = volumes.getFirst().disk;
        if (volumes.stream().allMatch(each -> each.disk.equals(found))) {
            return found;
        }
        Disk blank = new Disk();
        volumes.forEach(each -> each.disk = blank);
        return blank;
    }

    private boolean ready(int ordinal, PodState pod) {
        return pod.runs && pod.endTurns == 0 && servers.isReady(ordinal + 1);
    }

    private void endPods() {
        List<Integer> gone = new ArrayList<>();
        pods.forEach((ordinal, pod) -> {
            if (pod.endTurns > 0 && --pod.endTurns == 0) {
                gone.add(ordinal);
            }
        });
        gone.forEach(pods::remove);
    }

    private void startPods() {
        if (!objects.containsKey("ConfigMap")) {
            return;
        }
        pods.forEach((ordinal, pod) -> {
            if (pod.endTurns > 0 || pod.runs || pod.bad || hasNoNode(ordinal)) {
                return;
            }
            if (pod.startTurns > 0) {
                pod.startTurns--;
                return;
            }
            pod.runs = true;
            servers.recover(ordinal + 1, disk(ordinal), recovery(pod.arguments));
            servers.start(
                    ordinal + 1,
                    disk(ordinal),
                    pod.arguments.getFirst().equals("mirror"),
                    started());
        });
    }

    private void reconcileSet(SimulatedSet simulated, StatefulSet there) {
        simulated.observed = simulated.generation;
        int end = simulated.first + simulated.size();
        for (int i = simulated.first; i < end; i++) {
            boolean complete = true;
            for (PersistentVolumeClaim template : there.getSpec().getVolumeClaimTemplates()) {
                String name = pvc(VolumeKind.of(template.getMetadata().getName()), i);
                PvcState pvc = pvcs.get(name);
                complete &= pvc != null && !pvc.deleting;
                if (pvc == null) {
                    pvcs.put(name, newPvc(template));
                }
            }
            if (complete && !pods.containsKey(i)) {
                pods.put(
                        i,
                        new PodState(
                                "pod-" + ++counter,
                                simulated.revision(),
                                simulated.revision().equals(badRevision),
                                arguments(there),
                                1 + random.nextInt(4),
                                now));
            }
        }
        updateOwners(simulated, there);
        boolean deletes =
                "Delete"
                        .equals(
                                there.getSpec()
                                        .getPersistentVolumeClaimRetentionPolicy()
                                        .getWhenScaled());
        pods.forEach((ordinal, pod) -> {
            if (setOf(ordinal) == simulated && ordinal >= end) {
                end(ordinal, pod);
                if (deletes) {
                    checkVolumeUnused(ordinal);
                    volumes(ordinal).forEach(each -> each.deleting = true);
                }
            }
        });
    }

    /// The StatefulSet controller adopts orphaned pods. It updates the owner of a PVC only while
    /// the PVC has a pod, and never replaces a reference to an earlier StatefulSet.
    private void updateOwners(SimulatedSet simulated, StatefulSet set) {
        boolean ownsPvcs =
                "Delete"
                        .equals(
                                set.getSpec()
                                        .getPersistentVolumeClaimRetentionPolicy()
                                        .getWhenDeleted());
        pods.forEach((ordinal, pod) -> {
            if (setOf(ordinal) != simulated) {
                return;
            }
            pod.owner = Objects.requireNonNullElse(pod.owner, simulated.uid);
            for (PvcState pvc : volumes(ordinal)) {
                if (pvc.owner == null || pvc.owner.equals(simulated.uid)) {
                    pvc.owner = ownsPvcs ? simulated.uid : null;
                }
            }
        });
    }

    /// Returns the arguments of the server in pods that the StatefulSet creates.
    private static List<String> arguments(StatefulSet set) {
        return set.getSpec().getTemplate().getSpec().getContainers().getFirst().getArgs();
    }

    private static @Nullable RecoveryDecision recovery(List<String> arguments) {
        int option = arguments.indexOf("--recovery");
        return option < 0 ? null : RecoveryDecision.parse(arguments.get(option + 1));
    }

    private PvcState newPvc(PersistentVolumeClaim template) {
        return new PvcState(
                "claim-" + ++counter,
                template.getMetadata().getAnnotations(),
                bytes(template),
                template.getSpec().getStorageClassName());
    }

    private static long bytes(PersistentVolumeClaim pvc) {
        return FactsReader.bytes(
                String.valueOf(pvc.getSpec().getResources().getRequests().get("storage")));
    }

    /// Returns the configuration that a server loads if it starts now.
    private SimulatedEnsemble.LoadedConfig started() {
        return started(Objects.requireNonNull((ConfigMap) objects.get("ConfigMap")));
    }

    private static SimulatedEnsemble.LoadedConfig started(ConfigMap config) {
        String stage =
                Objects.requireNonNull(config.getMetadata().getAnnotations().get(Labels.TLS));
        String text = Objects.requireNonNull(config.getData().get("zoo.cfg"));
        return LOADED_CONFIGS.computeIfAbsent(stage + "\n" + text, _ -> started(stage, text));
    }

    private static SimulatedEnsemble.LoadedConfig started(String stage, String text) {
        Map<String, String> lines = new LinkedHashMap<>();
        text.lines().map(each -> each.split("=", 2)).forEach(each -> lines.put(each[0], each[1]));
        ZooCfg file = new ZooCfg(lines);
        return new SimulatedEnsemble.LoadedConfig(
                file.restartHash(),
                Objects.requireNonNull(lines.get("maxClientCnxns")),
                file.hash(),
                Objects.requireNonNull(TlsStage.parse(stage)).peers());
    }

    /// Verifies that every member has really loaded this configuration.
    void checkLoaded(ConfigMap wanted) {
        String hash = started(wanted).hash();
        pods.forEach((ordinal, pod) ->
                assertFalse(
                        ordinal < setOf(ordinal).first + setOf(ordinal).size()
                                && pod.revision.equals(revision())
                                && servers.lacksConfig(ordinal + 1, hash),
                        () -> "up to date without member " + ordinal));
    }

    /// A change that members load without a restart must not change the pod template.
    private void checkTemplate(StatefulSet next) {
        String image = next.getSpec().getTemplate().getSpec().getContainers().getFirst().getImage();
        String revision = next.getMetadata().getAnnotations().get(Labels.REVISION);
        String made = image + " " + next.getMetadata().getAnnotations().get(Labels.TLS);
        String before = revisions.putIfAbsent(made, revision);
        assertTrue(
                before == null || before.equals(revision),
                () -> "another template of the same " + made);
    }

    /// Returns the TLS stage recorded on the StatefulSet; null if there is none.
    @Nullable TlsStage stage() {
        StatefulSet there = voters.set;
        return there == null
                ? null
                : TlsStage.parse(
                        Objects.requireNonNull(
                                there.getMetadata().getAnnotations().get(Labels.TLS)));
    }

    /// Returns the recorded defaults of the members' pods.
    @Nullable PodDefaults podDefaults() {
        return PodDefaults.parse(ClusterSnapshot.annotation(voters.set, Labels.POD_DEFAULTS));
    }

    @Override
    public String zoneOf(String node) {
        throw new AssertionError("these histories prefer no zone");
    }

    @Override
    public @Nullable Secret secret(String namespace, String name) {
        assertTrue(name.endsWith("-znode"), "the keys of these histories are somebody else's");
        return get(Secret.class, namespace, name);
    }

    @Override
    public boolean writeSecret(Secret wanted, @Nullable Secret there) {
        throw new AssertionError("the keys of these histories are somebody else's");
    }

    private int configuredSize() {
        ConfigMap config = (ConfigMap) objects.get("ConfigMap");
        return config == null
                ? 0
                : Integer.parseInt(config.getMetadata().getAnnotations().get(Labels.SIZE));
    }

    private boolean configContains(String text) {
        ConfigMap config = (ConfigMap) objects.get("ConfigMap");
        return config != null && String.valueOf(config.getData().get("zoo.cfg")).contains(text);
    }

    // The API server.

    @Override
    public @Nullable Ensemble ensemble(String namespace, String name) {
        return resource == null ? null : misreadEnsemble.apply(resource);
    }

    @Override
    public ClusterSnapshot snapshot(String namespace, String name) {
        readCaches = false;
        return read();
    }

    @Override
    public ClusterSnapshot cachedSnapshot(String name) {
        readCaches = true;
        return read();
    }

    /// Begins the reconciliation of a controller that has no caches.
    void forgetCachedReads() {
        readCaches = false;
    }

    private ClusterSnapshot read() {
        ClusterSnapshot fresh = misreadSnapshot.apply(fresh());
        oldSnapshots.addFirst(fresh);
        if (oldSnapshots.size() > OLD_SNAPSHOTS) {
            oldSnapshots.removeLast();
        }
        boolean stale = !calm && (readCaches || !consistentReads) && random.nextInt(8) == 0;
        return stale
                ? new ArrayList<>(oldSnapshots).get(random.nextInt(oldSnapshots.size()))
                : fresh;
    }

    private ClusterSnapshot fresh() {
        Map<String, Pod> seen = new TreeMap<>();
        pods.forEach((ordinal, pod) -> seen.put(name(ordinal), pod(ordinal, pod)));
        Map<String, PersistentVolumeClaim> bound = new TreeMap<>();
        pvcs.forEach((name, pvc) -> bound.put(name, pvc(name, pvc)));
        return new ClusterSnapshot(
                voters.toStatefulSet(now),
                observers.toStatefulSet(now),
                (ConfigMap) objects.get("ConfigMap"),
                seen,
                bound);
    }

    private Pod pod(int ordinal, PodState state) {
        Pod pod = new Pod();
        ObjectMeta meta = new ObjectMeta();
        meta.setName(name(ordinal));
        meta.setUid(state.uid);
        meta.setOwnerReferences(ownedBySet(state.owner));
        meta.setCreationTimestamp(state.since);
        meta.setAnnotations(Map.of(Labels.REVISION, state.revision));
        if (state.endTurns > 0) {
            meta.setDeletionTimestamp(now);
        }
        pod.setMetadata(meta);
        pod.setSpec(state.spec);
        PodStatus status = new PodStatus();
        PodCondition ready = new PodCondition();
        ready.setType("Ready");
        ready.setStatus(ready(ordinal, state) ? "True" : "False");
        ready.setLastTransitionTime(state.since);
        List<PodCondition> conditions = new ArrayList<>(List.of(ready));
        if (hasNoNode(ordinal) && !state.runs) {
            PodCondition unschedulable = new PodCondition();
            unschedulable.setType("PodScheduled");
            unschedulable.setStatus("False");
            unschedulable.setReason("Unschedulable");
            conditions.add(unschedulable);
        }
        status.setConditions(conditions);
        if (state.bad && state.startTurns == 0) {
            status.setContainerStatuses(
                    List.of(
                            new ContainerStatusBuilder()
                                    .withName("server")
                                    .withRestartCount(1)
                                    .withState(
                                            new ContainerStateBuilder()
                                                    .withNewWaiting()
                                                    .withReason("CrashLoopBackOff")
                                                    .endWaiting()
                                                    .build())
                                    .build()));
        } else if (state.bad) {
            state.startTurns--;
        }
        pod.setStatus(status);
        return pod;
    }

    private static PersistentVolumeClaim pvc(String name, PvcState state) {
        PersistentVolumeClaim pvc = new PersistentVolumeClaim();
        ObjectMeta meta = new ObjectMeta();
        meta.setName(name);
        meta.setUid(state.uid);
        meta.setOwnerReferences(ownedBySet(state.owner));
        meta.setAnnotations(new HashMap<>(state.annotations));
        if (state.deleting) {
            meta.setDeletionTimestamp("2026-01-01T00:00:00Z");
        }
        pvc.setMetadata(meta);
        PersistentVolumeClaimSpec spec = new PersistentVolumeClaimSpec();
        VolumeResourceRequirements resources = new VolumeResourceRequirements();
        resources.setRequests(Map.of("storage", new Quantity(Long.toString(state.requested))));
        spec.setResources(resources);
        spec.setStorageClassName(state.storageClass);
        pvc.setSpec(spec);
        PersistentVolumeClaimStatus status = new PersistentVolumeClaimStatus();
        status.setCapacity(Map.of("storage", new Quantity(Long.toString(state.capacity))));
        pvc.setStatus(status);
        return pvc;
    }

    /// Writes, unless the operator crashes at this write. It crashes right before or right after
    /// it.
    void write(Runnable effect) {
        assertFalse(readCaches, "it acts on caches");
        if (writes++ == crashAtWrite) {
            if (random.nextBoolean()) {
                effect.run();
            }
            throw new Crash();
        }
        effect.run();
    }

    @Override
    public @Nullable EnsembleMigration migration(String namespace, String ensemble) {
        return migration == null || Migrations.isMoved(migration.getStatus()) ? null : migration;
    }

    @Override
    public <T extends HasMetadata> Set<T> cached(Class<T> type) {
        // Hashing a whole object would take longer than the rest of a turn.
        Set<T> found = Collections.newSetFromMap(new IdentityHashMap<>());
        objects.values().stream().filter(type::isInstance).map(type::cast).forEach(found::add);
        return found;
    }

    @Override
    public @Nullable HasMetadata current(HasMetadata like) {
        if (like instanceof Pod) {
            int ordinal = ordinal(like.getMetadata().getName());
            PodState pod = pods.get(ordinal);
            return pod == null ? null : pod(ordinal, pod);
        }
        return objects.get(key(like));
    }

    /// There is only one Ensemble in the simulation.
    @Override
    public @Nullable Ensemble cachedOtherWithId(String ensembleId, Ensemble self) {
        return null;
    }

    private static String key(HasMetadata object) {
        return object instanceof ConfigMap
                ? "ConfigMap"
                : object.getKind() + object.getMetadata().getName();
    }

    /// Rendered objects are cached, so an unchanged object is the same instance. Only the
    /// StatefulSet of a mirror is rendered anew each time.
    @Override
    @SuppressWarnings("ReferenceEquality")
    public boolean isApplied(HasMetadata wanted, @Nullable HasMetadata there) {
        if (there instanceof StatefulSet set && wanted instanceof StatefulSet next) {
            return (set.getSpec() == next.getSpec() && Objects.equals(owner(set), owner(next)))
                    || (isMirror(next)
                            && set.getSpec().equals(next.getSpec())
                            && set.getMetadata()
                                    .getAnnotations()
                                    .equals(next.getMetadata().getAnnotations()));
        }
        return there == wanted;
    }

    private static boolean isMirror(StatefulSet set) {
        return arguments(set).getFirst().equals("mirror");
    }

    @Override
    public Drift drift(HasMetadata wanted, @Nullable HasMetadata there) {
        if (there != null && owner(there) != null && !isOwned(there)) {
            return Drift.LEFTOVER;
        }
        return isApplied(wanted, there) ? Drift.NONE : Drift.DIFFERS;
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public void apply(HasMetadata wanted, @Nullable HasMetadata there) {
        if (wanted instanceof StatefulSet next) {
            applySet(next, (StatefulSet) there);
        } else if (!(wanted instanceof ConfigMap) || there == objects.get(key(wanted))) {
            write(() -> objects.put(key(wanted), wanted));
        }
    }

    private void applySet(StatefulSet next, @Nullable StatefulSet there) {
        SimulatedSet simulated = simulated(next);
        StatefulSet live = simulated.set;
        if (there == null ? live != null : !simulated.isVersion(there)) {
            return;
        }
        if (!consistentReads) {
            checkTemplate(next); // A new Ensemble may choose other defaults.
        }
        write(() -> {
            simulated.uid = live == null ? "set-" + ++counter : simulated.uid;
            simulated.set = next;
            simulated.generation++;
        });
        checkSize(simulated);
    }

    /// Every member of the configuration must have a pod.
    private void checkSize(SimulatedSet simulated) {
        Set<Integer> members = simulated == voters ? servers.voters() : servers.observers();
        int highest = members.stream().mapToInt(each -> each).max().orElse(0);
        assertTrue(
                hibernate
                        || simulated.first + simulated.size() >= highest
                        || annotations(Labels.RESTORING).anyMatch(each -> !each.isEmpty()),
                () ->
                        "%s has %d pods for members %s"
                                .formatted(simulated.name, simulated.size(), members));
    }

    @Override
    public boolean deleteObject(HasMetadata there) {
        assertTrue(deletion != null && there instanceof StatefulSet, "deletes a needed object");
        checkMayDestroy(there.getMetadata().getName());
        SimulatedSet simulated = simulated(there);
        write(() -> simulated.set = null);
        return true;
    }

    private SimulatedSet simulated(HasMetadata set) {
        return set.getMetadata().getName().equals(NAME) ? voters : observers;
    }

    @Override
    public boolean retainPvcs(StatefulSet there) {
        SimulatedSet simulated = simulated(there);
        boolean current = simulated.isVersion(there);
        if (current) {
            write(() -> simulated.setWhenDeleted("Retain"));
        }
        return current;
    }

    @Override
    public boolean releasePvc(PersistentVolumeClaim pvc) {
        PvcState live = Objects.requireNonNull(pvcs.get(pvc.getMetadata().getName()));
        write(() -> live.owner = null);
        return true;
    }

    @Override
    public void setFinalizer(Ensemble seen, boolean present) {
        List<String> finalizers = Objects.requireNonNull(resource).getMetadata().getFinalizers();
        if (deletion != null) {
            assertFalse(present, "the API server rejects a new finalizer on a deleted object");
            assertTrue(
                    !deletingData || keptPvcs().isEmpty(),
                    () -> "only a part of the data is deleted: " + keptPvcs());
        }
        write(() -> {
            finalizers.remove(Labels.DELETE_VOLUMES);
            if (present) {
                finalizers.add(Labels.DELETE_VOLUMES);
            }
            removeFinalizedEnsemble();
        });
    }

    @Override
    public boolean isUnchanged(StatefulSet there) {
        return voters.isVersion(there);
    }

    @Override
    public void retryPods(StatefulSet set, String time) {
        throw new AssertionError("no quota refuses pods here");
    }

    @Override
    public void annotatePvc(PersistentVolumeClaim pvc, Map<String, String> annotations) {
        PvcState live = pvcs.get(pvc.getMetadata().getName());
        write(() -> {
            if (live != null) {
                live.annotations.putAll(annotations);
            }
        });
    }

    @Override
    public @Nullable String growPvc(PersistentVolumeClaim pvc, long bytes) {
        if (!calm && random.nextInt(10) == 0) {
            return "the StorageClass does not allow it";
        }
        PvcState live = pvcs.get(pvc.getMetadata().getName());
        if (live != null && live.requested > bytes && live.requested != bytes(pvc)) {
            return "a stale read: the PVC is larger by now";
        }
        write(() -> {
            if (live != null) {
                assertTrue(live.requested <= bytes, "a volume never shrinks");
                live.requested = bytes;
            }
        });
        return null;
    }

    @Override
    public boolean deleteKeepingPods(StatefulSet there) {
        SimulatedSet simulated = simulated(there);
        if (simulated.deletionTurns > 0 || !simulated.isVersion(there)) {
            return false;
        }
        write(() -> simulated.deletionTurns = 1 + random.nextInt(3));
        return true;
    }

    @Override
    public @Nullable String evictPod(String namespace, String name, String uid) {
        int ordinal = ordinal(name);
        PodState pod = pods.get(ordinal);
        if (pod == null || !pod.uid.equals(uid)) {
            return null;
        }
        int healthy = 0;
        for (Map.Entry<Integer, PodState> each : pods.entrySet()) {
            boolean counts =
                    each.getKey() < FIRST_OBSERVER && ready(each.getKey(), each.getValue());
            healthy += counts ? 1 : 0;
        }
        int least = size() - 1;
        if (ordinal >= FIRST_OBSERVER) {
            healthy = pods.size(); // The budget selects voters only.
        }
        if (ready(ordinal, pod) ? healthy - 1 < least : healthy < least) {
            return "the budget";
        }
        checkRestart(ordinal, pod, true);
        write(() -> end(ordinal, pod));
        return null;
    }

    @Override
    public boolean deletePod(String namespace, String name, String uid) {
        int ordinal = ordinal(name);
        PodState pod = pods.get(ordinal);
        if (pod == null || !pod.uid.equals(uid)) {
            return false;
        }
        if (deletion != null) {
            checkMayDestroy(name);
        } else {
            checkRestart(ordinal, pod, false);
        }
        write(() -> end(ordinal, pod));
        return true;
    }

    private void checkRestart(int ordinal, PodState pod, boolean asked) {
        int myid = ordinal + 1;
        StatefulSet set = Objects.requireNonNull(setOf(ordinal).set);
        if (servers.formations() == 0 && pod.arguments.getFirst().equals("mirror")) {
            assertFalse(
                    pod.revision.equals(revision()) && pod.arguments.equals(arguments(set)),
                    "the mirror was up to date");
            return;
        }
        if (pod.revision.equals(revision()) && hasVolumeToReplace(ordinal)) {
            boolean healthy = servers.isInSync(myid) || servers.isServingObserver(myid);
            assertTrue(
                    !healthy || (asked && windowOpen),
                    () -> myid + " serves, and is stopped without budget or window");
            checkMayLoseData(ordinal);
            return;
        }
        assertFalse(pod.revision.equals(revision()), () -> myid + " was up to date");
        boolean serves = servers.isInSync(myid) || servers.isServingObserver(myid);
        assertTrue(mayDisrupt || !serves, "outside of a window or without approval");
        assertTrue(asked || !serves, () -> myid + " serves, and the budget is not asked");
        RecoveryDecision recovery = recovery(arguments(set));
        boolean survivor =
                recovery != null
                        && recovery.myid() == myid
                        && !recovery.equals(recovery(pod.arguments));
        if (!servers.hasVoteAndData(myid) || (survivor && servers.leader() == 0)) {
            return;
        }
        assertTrue(servers.leader() != 0, () -> myid + " is well, and nobody leads");
        assertTrue(asked, () -> myid + " has a vote and is in sync, and the budget is not asked");
        List<Integer> out =
                servers.voters().stream().filter(each -> !servers.isInSync(each)).toList();
        assertEquals(List.of(), out, () -> myid + " is in sync, and these are out");
        for (int observer : servers.observers()) {
            PodState first = pods.get(observer - 1);
            assertTrue(
                    first == null || first.revision.equals(revision()),
                    () -> myid + " has a vote, and is restarted before observer " + observer);
        }
        if (servers.leader() == myid) {
            for (int voter : servers.voters()) {
                assertTrue(
                        voter == myid
                                || Objects.requireNonNull(pods.get(voter - 1))
                                        .revision
                                        .equals(revision()),
                        "the leader is the last");
            }
        }
    }

    @Override
    public boolean deletePvc(String namespace, String name, String uid) {
        int ordinal = ordinalOfPvc(name);
        PvcState pvc = pvcs.get(name);
        if (pvc == null || !pvc.uid.equals(uid)) {
            return false;
        }
        if (deletion != null) {
            checkMayDestroy(name);
            write(() -> {
                deletingData = true;
                pvc.deleting = true;
            });
            return true;
        }
        if (hasVolumeToReplace(ordinal)) {
            assertFalse(servers.isInSync(ordinal + 1), "the volume of a voter that is in sync");
            checkMayLoseData(ordinal);
        } else {
            checkVolumeUnused(ordinal);
            assertEquals(
                    EnsembleSpec.Keep.Delete,
                    Objects.requireNonNull(resource).getSpec().storage().retention().whenScaled(),
                    () -> "safety 22: deleted in spite of Retain: " + name);
            assertFalse(pods.containsKey(ordinal), "the volume of a pod that is there");
        }
        write(() -> pvc.deleting = true);
        return true;
    }

    private boolean needsReplacement(String name, PvcState pvc) {
        EnsembleSpec.Storage storage = Objects.requireNonNull(resource).getSpec().storage();
        EnsembleSpec.Volume wanted =
                Objects.requireNonNull(storage.volumes().get(VolumeKind.of(name)));
        boolean otherClass =
                wanted.storageClassName() != null
                        && !wanted.storageClassName().equals(pvc.storageClass);
        return pvc.annotations.containsKey(Labels.REPLACE)
                || (Boolean.TRUE.equals(storage.allowReplacement())
                        && (otherClass || pvc.requested > wanted.bytes()));
    }

    private boolean hasVolumeToReplace(int ordinal) {
        return pvcs.entrySet().stream()
                .anyMatch(each ->
                        ordinalOfPvc(each.getKey()) == ordinal
                                && needsReplacement(each.getKey(), each.getValue()));
    }

    private boolean isRequested(int ordinal) {
        return volumes(ordinal).stream()
                .anyMatch(each -> each.annotations.containsKey(Labels.REPLACE));
    }

    /// A voter may lose its data only while a quorum of the others has all of it and keeps it. No
    /// other voter may be out of sync, unless a user has marked both disks as bad.
    private void checkMayLoseData(int ordinal) {
        int myid = ordinal + 1;
        if (!servers.voters().contains(myid)) {
            return;
        }
        int intact = 0;
        for (int other : servers.voters()) {
            if (other == myid) {
                continue;
            }
            boolean hasData =
                    servers.hasVoteAndData(other)
                            && volumes(other - 1).stream().noneMatch(each -> each.deleting);
            assertTrue(
                    hasData || (isRequested(ordinal) && isRequested(other - 1)),
                    () -> "%d loses its data while %d is out".formatted(myid, other));
            intact += hasData ? 1 : 0;
        }
        assertTrue(
                intact > servers.voters().size() / 2,
                () -> "no quorum has the data without " + myid);
    }

    @Override
    public void patchPvcMetadata(
            PersistentVolumeClaim pvc,
            Map<String, @Nullable String> labels,
            Map<String, @Nullable String> annotations) {
        throw new AssertionError("no ensemble here has inherited metadata");
    }

    @Override
    public List<Job> completeRestoreJobs(String namespace, String ensemble) {
        return List.of();
    }

    private void checkVolumeUnused(int ordinal) {
        assertFalse(
                servers.voters().contains(ordinal + 1) || servers.observers().contains(ordinal + 1),
                () -> "the volume of a member is deleted: " + ordinal);
    }

    @Override
    public JobState job(Job job) {
        return RestoreJobs.state(this, job);
    }

    @Override
    public void startJob(List<PersistentVolumeClaim> needed, Job job) {
        for (PersistentVolumeClaim pvc : needed) {
            pvcs.computeIfAbsent(pvc.getMetadata().getName(), _ -> newPvc(pvc));
        }
        if (current(job) == null) {
            create(job);
        }
    }

    @Override
    public @Nullable String sourceInUse(Job job) {
        throw new AssertionError("no ensemble here begins with data of ZooKeeper");
    }

    @Override
    public void deleteJob(String namespace, String name) {
        throw new AssertionError("no ensemble here begins with data of ZooKeeper");
    }

    @Override
    public CertificateFacts.IssueState certificate(GenericKubernetesResource certificate) {
        throw new AssertionError("no ensemble here asks for an issuer");
    }

    @Override
    public void requestCertificate(GenericKubernetesResource certificate) {
        throw new AssertionError("no ensemble here asks for an issuer");
    }

    @Override
    public List<Event> events(HasMetadata about) {
        return List.of();
    }

    @Override
    public void writeEvent(Event event) {}

    @Override
    public <T extends HasMetadata> @Nullable T get(
            Class<T> type, @Nullable String namespace, String name) {
        return type.cast(objects.get(HasMetadata.getKind(type) + name));
    }

    @Override
    public <T extends HasMetadata> List<T> list(
            Class<T> type, String namespace, Map<String, String> labels) {
        if (type == Pod.class && labels.equals(Labels.selector(NAME))) {
            return fresh().pods().values().stream().map(type::cast).toList();
        }
        return cached(type).stream()
                .filter(each ->
                        each.getMetadata().getLabels().entrySet().containsAll(labels.entrySet()))
                .toList();
    }

    @Override
    public <T extends HasMetadata> T create(T object) {
        assertFalse(objects.containsKey(key(object)), () -> key(object) + " exists");
        return update(object);
    }

    @Override
    public <T extends HasMetadata> T update(T object) {
        object.getMetadata().setResourceVersion(Integer.toString(++counter));
        write(() -> put(object));
        return object;
    }
}
