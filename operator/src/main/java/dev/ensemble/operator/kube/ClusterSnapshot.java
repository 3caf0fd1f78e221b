package dev.ensemble.operator.kube;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.TlsStage;
import dev.ensemble.operator.api.VolumeKind;
import dev.ensemble.operator.plan.RecoveryDecision;
import dev.ensemble.operator.resources.EnsembleObjects;
import dev.ensemble.operator.resources.PodDefaults;
import dev.ensemble.operator.resources.PvcTemplate;
import dev.ensemble.operator.resources.RenderContext;
import dev.ensemble.operator.resources.StatefulSets;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodTemplateSpec;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.KubernetesClient;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/// The Kubernetes objects of one ensemble that decisions are based on. Before each change they are
/// read from the API server: a stale cache could show a pod that no longer exists, or a volume that
/// belongs to another member. A read-only pass uses the caches.
///
/// @param members StatefulSet of the voters
/// @param observers StatefulSet of the observers
/// @param pods pods of voters and observers by name
/// @param pvcs PVCs of voters and observers by name
public record ClusterSnapshot(
        @Nullable StatefulSet members,
        @Nullable StatefulSet observers,
        @Nullable ConfigMap config,
        Map<String, Pod> pods,
        Map<String, PersistentVolumeClaim> pvcs) {

    /// A cluster without any object of the ensemble.
    public static final ClusterSnapshot EMPTY =
            new ClusterSnapshot(null, null, null, Map.of(), Map.of());

    public static ClusterSnapshot read(KubernetesClient client, String namespace, String name) {
        Map<String, String> selector = Labels.everybody(name);
        Map<String, Pod> pods =
                memberPods(
                        name,
                        client.pods()
                                .inNamespace(namespace)
                                .withLabels(selector)
                                .list()
                                .getItems());
        Map<String, PersistentVolumeClaim> pvcs =
                memberPvcs(
                        name,
                        client.persistentVolumeClaims()
                                .inNamespace(namespace)
                                .withLabels(selector)
                                .list()
                                .getItems());
        StatefulSet observers =
                client.apps()
                        .statefulSets()
                        .inNamespace(namespace)
                        .withName(Labels.observers(name))
                        .get();
        return new ClusterSnapshot(
                client.apps().statefulSets().inNamespace(namespace).withName(name).get(),
                belongsTo(observers, name) ? observers : null,
                client.configMaps().inNamespace(namespace).withName(Labels.config(name)).get(),
                pods,
                pvcs);
    }

    /// Returns the objects of an ensemble in the informers' caches.
    static ClusterSnapshot ofCaches(KubeReader.Caches caches, String name) {
        StatefulSet observers = named(caches.objects(StatefulSet.class), Labels.observers(name));
        return new ClusterSnapshot(
                named(caches.objects(StatefulSet.class), name),
                belongsTo(observers, name) ? observers : null,
                named(caches.objects(ConfigMap.class), Labels.config(name)),
                memberPods(name, caches.objects(Pod.class)),
                memberPvcs(name, caches.objects(PersistentVolumeClaim.class)));
    }

    /// Another workload may have the same labels. Its pods must be neither awaited nor deleted.
    private static Map<String, Pod> memberPods(String name, Collection<Pod> labelled) {
        Map<String, Pod> pods = byName(labelled);
        pods.keySet()
                .removeIf(each ->
                        Labels.podOrdinal(name, each) < 0
                                && Labels.podOrdinal(Labels.observers(name), each) < 0);
        return pods;
    }

    /// A copy of a member's PVC under another name may have the same labels and annotations.
    private static Map<String, PersistentVolumeClaim> memberPvcs(
            String name, Collection<PersistentVolumeClaim> labelled) {
        Map<String, PersistentVolumeClaim> pvcs = byName(labelled);
        pvcs.keySet().removeIf(each -> !Labels.isMemberClaim(name, each));
        return pvcs;
    }

    private static <T extends HasMetadata> @Nullable T named(Set<T> objects, String name) {
        return byName(objects).get(name);
    }

    private static <T extends HasMetadata> Map<String, T> byName(Collection<T> objects) {
        Map<String, T> byName = new TreeMap<>();
        objects.forEach(each -> byName.put(each.getMetadata().getName(), each));
        return byName;
    }

    /// Returns whether the StatefulSet belongs to this ensemble. Another Ensemble could be named
    /// `NAME-obs`, and so would its StatefulSet.
    private static boolean belongsTo(@Nullable StatefulSet observers, String name) {
        return observers != null
                && observers.getMetadata().getLabels() != null
                && observers
                        .getMetadata()
                        .getLabels()
                        .entrySet()
                        .containsAll(Labels.everybody(name).entrySet());
    }

    /// Returns the recorded ensemble ids: from the PVCs, or else the StatefulSet, the status, or
    /// the resource's uid. More than one id means that PVCs of different ensembles were mixed up.
    public List<String> ensembleIds(Ensemble resource) {
        TreeSet<String> ids = new TreeSet<>();
        pvcs.values().forEach(pvc -> addIfPresent(ids, annotation(pvc, Labels.ENSEMBLE_ID)));
        if (ids.isEmpty()) {
            addIfPresent(ids, annotation(members, Labels.ENSEMBLE_ID));
        }
        if (ids.isEmpty()) {
            addIfPresent(ids, recordedId(resource));
        }
        return new ArrayList<>(ids);
    }

    /// Returns the ensemble id in the status, or else the resource's uid.
    public static String recordedId(Ensemble resource) {
        EnsembleStatus status = resource.getStatus();
        return status == null || status.ensembleId() == null
                ? resource.getMetadata().getUid()
                : status.ensembleId();
    }

    /// Returns when the ensemble first formed, from any record of it; null if it never formed. One
    /// surviving record is enough, because a second formation would discard all data.
    public @Nullable String bootstrappedAt(Ensemble resource) {
        EnsembleStatus status = resource.getStatus();
        return Stream.concat(
                        Stream.of(
                                status == null ? "" : orEmpty(status.bootstrapped()),
                                orEmpty(annotation(members, Labels.BOOTSTRAPPED)),
                                orEmpty(annotation(config, Labels.BOOTSTRAPPED))),
                        pvcs.values().stream()
                                .map(pvc -> orEmpty(annotation(pvc, Labels.BOOTSTRAPPED))))
                .filter(each -> !each.isEmpty())
                .findFirst()
                .orElse(null);
    }

    /// Returns the latest quorum-loss recovery or restore that a user approved, from any record of
    /// it; null if there was none.
    public @Nullable String lastRecovery() {
        return Stream.concat(
                        Stream.of(
                                orEmpty(annotation(members, Labels.RECOVERY)),
                                orEmpty(annotation(config, Labels.RECOVERY))),
                        pvcs.values().stream()
                                .map(pvc -> orEmpty(annotation(pvc, Labels.RECOVERY))))
                .filter(each -> !each.isEmpty())
                .max(Comparator.naturalOrder()) // The record begins with its time.
                .orElse(null);
    }

    /// Returns the restore that is in progress, during which no member may run; null if there is
    /// none.
    public @Nullable String restoreInProgress() {
        return pvcs.values().stream()
                .map(pvc -> orEmpty(annotation(pvc, Labels.RESTORING)))
                .filter(each -> !each.isEmpty())
                .max(Comparator.naturalOrder())
                .orElse(null);
    }

    /// Returns the input for rendering objects of an ensemble that has formed.
    public RenderContext renderContext(
            Ensemble resource, String bootstrapped, RenderContext.OperatorDefaults defaults) {
        EnsembleSpec spec = resource.specOrDefaults();
        String name = resource.getMetadata().getName();
        RenderContext context =
                new RenderContext(
                        name,
                        resource.getMetadata().getNamespace(),
                        resource.getMetadata().getUid(),
                        spec,
                        ensembleIds(resource).getFirst(),
                        bootstrapped,
                        recordedSize(name, spec.replicas()),
                        PvcTemplate.of(spec),
                        defaults.withPodDefaults(podDefaults(spec, defaults.podDefaults())));
        RenderContext.ObserverSet recorded = recordedObservers(spec);
        return recorded == null ? context : context.withObservers(recorded.size());
    }

    /// Returns the defaults that the operator filled into the members' pods; `now` if there are no
    /// members. They are recorded, so that a new operator release restarts no member.
    public PodDefaults podDefaults(EnsembleSpec spec, PodDefaults now) {
        for (HasMetadata each : new HasMetadata[] {members, config}) {
            PodDefaults recorded = PodDefaults.parse(annotation(each, Labels.POD_DEFAULTS));
            if (recorded != null) {
                return withHashKey(recorded);
            }
        }
        return Stream.concat(
                        Stream.ofNullable(members)
                                .map(each -> each.getSpec().getTemplate())
                                .filter(Objects::nonNull)
                                .map(PodTemplateSpec::getSpec),
                        pods.values().stream()
                                .filter(each -> !each.isMarkedForDeletion())
                                .map(Pod::getSpec))
                .filter(each -> each != null && !each.getContainers().isEmpty())
                .findFirst()
                .map(each -> now.inferredFrom(each.getContainers().getFirst(), spec))
                .orElse(withHashKey(now));
    }

    /// Returns the same values with this ensemble's hash key, which is the uid of the ConfigMap. It
    /// is random, and anyone who can read it can see the settings anyway.
    public PodDefaults withHashKey(PodDefaults defaults) {
        return defaults.withHashKey(config == null ? null : config.getMetadata().getUid());
    }

    /// Returns whether the desired pods differ from the existing ones in a way that needs a
    /// restart. A recovery restarts members too, but must not change the image at the same time.
    public boolean changesPods(EnsembleObjects desired) {
        return members != null
                && orEmpty(lastRecovery()).equals(orEmpty(annotation(members, Labels.RECOVERY)))
                && !Objects.equals(
                        annotation(desired.voterSet(), Labels.REVISION),
                        annotation(members, Labels.REVISION));
    }

    /// Returns the myid of the member that a recovery chose and whose pod does not have the
    /// decision yet; 0 if there is none.
    public int uninformedSurvivor(String name, int firstMyid) {
        RecoveryDecision decision = RecoveryDecision.parse(lastRecovery());
        if (decision == null) {
            return 0;
        }
        int myid = decision.myid();
        Pod pod = pods.get(Labels.pod(name, myid - firstMyid));
        boolean informed =
                pod == null
                        || pod.getSpec() == null
                        || pod.getSpec().getContainers().stream()
                                .anyMatch(each -> each.getArgs().contains(decision.text()));
        return informed ? 0 : myid;
    }

    /// Returns the TLS stage that the members have reached; without members, the stage that the
    /// spec asks for.
    public TlsStage tlsStage(String name, EnsembleSpec spec, boolean peersByDefault) {
        for (HasMetadata each : new HasMetadata[] {members, config}) {
            TlsStage stage = TlsStage.parse(orEmpty(annotation(each, Labels.TLS)));
            if (stage != null) {
                return stage;
            }
        }
        if (members == null || config == null) {
            return TlsStage.target(name, spec, peersByDefault);
        }
        Map<String, String> secrets = new TreeMap<>();
        List<Volume> volumes = members.getSpec().getTemplate().getSpec().getVolumes();
        for (Volume volume : volumes == null ? List.<Volume>of() : volumes) {
            if (volume.getSecret() != null) {
                secrets.put(volume.getName(), volume.getSecret().getSecretName());
            }
        }
        Map<String, String> data = config.getData() == null ? Map.of() : config.getData();
        return TlsStage.found("\n" + data.getOrDefault("zoo.cfg", ""), secrets);
    }

    /// Returns whether neither members nor their configuration exist, so that nothing has been
    /// decided yet. The pods of a deleted Ensemble may still be terminating.
    public boolean isNew() {
        return members == null
                && config == null
                && pods.values().stream().allMatch(Pod::isMarkedForDeletion);
    }

    /// Returns whether the objects record that peer TLS is this ensemble's default.
    public boolean hasPeerTlsByDefault() {
        return annotation(members, Labels.PEER_TLS) != null
                || annotation(config, Labels.PEER_TLS) != null;
    }

    /// Returns whether `ruok`, `mntr` and `conf` are allowed by default: in a new ensemble, and in
    /// one whose objects record that.
    public boolean allowsMonitoringCommands() {
        return isNew()
                || annotation(members, RenderContext.MONITORING_COMMANDS) != null
                || annotation(config, RenderContext.MONITORING_COMMANDS) != null;
    }

    /// Returns whether any pod still has a port for plaintext clients.
    public boolean hasPlaintextPods() {
        return pods.values().stream()
                .filter(each -> each.getSpec() != null && each.getSpec().getContainers() != null)
                .flatMap(each -> each.getSpec().getContainers().stream())
                .filter(each -> each.getPorts() != null)
                .flatMap(each -> each.getPorts().stream())
                .anyMatch(each -> "client".equals(each.getName()));
    }

    /// Returns whether any pod has no password for its private key, so that the keys must not be
    /// encrypted yet.
    public boolean hasPodsWithoutPassword() {
        return pods.values().stream()
                .map(Pod::getSpec)
                .anyMatch(each -> each != null && !StatefulSets.hasKeyPassword(each));
    }

    /// Returns whether the pods that the StatefulSet creates have a password for their private key.
    public boolean createsPodsWithPassword() {
        return members != null
                && StatefulSets.hasKeyPassword(members.getSpec().getTemplate().getSpec());
    }

    /// Returns the number of voters that the StatefulSet should have now, as it was last recorded.
    ///
    /// Without StatefulSet and ConfigMap this is a new resource over retained volumes. Each PVC may
    /// hold the data of a voter, so every PVC gets a member. Example: with PVCs 0 to 4 and
    /// `replicas: 3`, five members start, and a committed configuration change later removes two of
    /// them.
    public int recordedSize(String name, int replicas) {
        for (HasMetadata each : new HasMetadata[] {members, config}) {
            String size = annotation(each, Labels.SIZE);
            if (size != null && size.matches("[1-9][0-9]{0,2}")) {
                return Integer.parseInt(size);
            }
        }
        if (members != null && members.getSpec().getReplicas() > 0) {
            return members.getSpec().getReplicas();
        }
        return pvcs.values().stream()
                .filter(each -> annotation(each, Labels.BOOTSTRAPPED) != null)
                .mapToInt(each -> Labels.ordinal(name, each.getMetadata().getName()) + 1)
                .reduce(replicas, Math::max);
    }

    /// Returns the existing PVCs of one member.
    public List<PersistentVolumeClaim> pvcs(String name, int ordinal) {
        return Arrays.stream(VolumeKind.values())
                .map(each -> pvcs.get(each.claim(name, ordinal)))
                .filter(Objects::nonNull)
                .toList();
    }

    /// Checks that the spec has the same volume layout as the existing data: log and snapshots on
    /// one volume, or on two. With another layout every member would find its snapshots missing and
    /// discard its data.
    ///
    /// @return the problem; null if the layouts agree or there is no data
    public @Nullable String storageLayoutProblem(EnsembleSpec.Storage storage) {
        Set<VolumeKind> templates = PvcTemplate.in(members).keySet();
        if (storage.type() == EnsembleSpec.StorageType.Ephemeral) {
            return templates.isEmpty() && pvcs.isEmpty()
                    ? null
                    : "spec.storage.type: must be Persistent: PVCs of an Ensemble with this name"
                            + " exist; choose another name, or delete them, which loses all znodes"
                            + " of that ensemble";
        }
        if (templates.isEmpty()
                && pvcs.values().stream()
                        .allMatch(each -> annotation(each, Labels.BOOTSTRAPPED) == null)) {
            return null;
        }
        boolean separate =
                templates.contains(VolumeKind.SNAPSHOTS)
                        || (templates.isEmpty()
                                && pvcs.keySet().stream()
                                        .anyMatch(each ->
                                                VolumeKind.of(each) == VolumeKind.SNAPSHOTS));
        if (separate == (storage.snapshots() != null)) {
            return null;
        }
        return separate
                ? "spec.storage.snapshots: must be set, such as {size: 8Gi}: this ensemble has"
                        + " separate volumes for snapshots"
                : "spec.storage.snapshots: must not be set: this ensemble has log and snapshots on"
                        + " the same volumes";
    }

    /// Returns the recorded number of observers and their volume sizes; null if there never were
    /// observers.
    public RenderContext.@Nullable ObserverSet recordedObservers(EnsembleSpec spec) {
        String size = annotation(observers, Labels.SIZE);
        if (size == null) {
            size = annotation(config, Labels.OBSERVERS);
        }
        if (size == null || !size.matches("[0-9]{1,3}")) {
            return null;
        }

        return new RenderContext.ObserverSet(
                Integer.parseInt(size), PvcTemplate.toApply(spec, observers));
    }

    Stream<StatefulSet> statefulSets() {
        return Stream.of(Optional.ofNullable(members), Optional.ofNullable(observers))
                .flatMap(Optional::stream);
    }

    /// Returns whether a StatefulSet is being deleted.
    public boolean isStatefulSetDeleting() {
        return statefulSets().anyMatch(each -> each.getMetadata().getDeletionTimestamp() != null);
    }

    /// Returns whether all StatefulSets are scaled to zero.
    public boolean isScaledToZero() {
        return statefulSets().allMatch(each -> each.getSpec().getReplicas() == 0);
    }

    /// Returns whether a StatefulSet has fewer pods than replicas.
    public boolean lacksPods(StatefulSet set) {
        int podCount = 0;
        for (String pod : pods.keySet()) {
            podCount += Labels.podOrdinal(set.getMetadata().getName(), pod) < 0 ? 0 : 1;
        }
        return podCount < Objects.requireNonNullElse(set.getSpec().getReplicas(), 0);
    }

    public static @Nullable String annotation(@Nullable HasMetadata object, String key) {
        if (object == null || object.getMetadata().getAnnotations() == null) {
            return null;
        }
        return object.getMetadata().getAnnotations().get(key);
    }

    private static String orEmpty(@Nullable String value) {
        return value == null ? "" : value;
    }

    private static void addIfPresent(TreeSet<String> ids, @Nullable String id) {
        if (id != null && !id.isEmpty()) {
            ids.add(id);
        }
    }

    /// Returns whether the StatefulSet controller has seen the current templates.
    public boolean isControllerCurrent(String revision) {
        return members != null
                && isControllerCurrent(members, revision)
                && (observers == null || isControllerCurrent(observers, revision));
    }

    private static boolean isControllerCurrent(StatefulSet set, String revision) {
        return set.getStatus() != null
                && Objects.equals(
                        set.getStatus().getObservedGeneration(), set.getMetadata().getGeneration())
                && revision.equals(annotation(set, Labels.REVISION));
    }
}
