package dev.ensemble.operator.resources;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;

import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.EnsembleSpec.SpreadPolicy;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.TlsStage;
import dev.ensemble.operator.api.VolumeKind;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerBuilder;
import io.fabric8.kubernetes.api.model.ContainerPort;
import io.fabric8.kubernetes.api.model.ContainerPortBuilder;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.EnvVarBuilder;
import io.fabric8.kubernetes.api.model.KubernetesResource;
import io.fabric8.kubernetes.api.model.LocalObjectReference;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.PodSecurityContext;
import io.fabric8.kubernetes.api.model.PodSecurityContextBuilder;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.PodTemplateSpec;
import io.fabric8.kubernetes.api.model.PodTemplateSpecBuilder;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.fabric8.kubernetes.api.model.TopologySpreadConstraint;
import io.fabric8.kubernetes.api.model.TopologySpreadConstraintBuilder;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSetBuilder;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// The StatefulSets of the voters and the observers. They create pods in parallel, because members
/// become ready only together with a quorum, and update with `OnDelete`, because the operator
/// decides which member restarts when.
///
/// The pod template contains nothing that depends on the membership, the bootstrap record or the
/// number of members: a change of the template restarts the members.
public final class StatefulSets {
    public static final String TERMINATION_LOG = "/dev/termination-log";

    private static final ObjectMapper JSON =
            new ObjectMapper().enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS);
    private static final long NON_ROOT_ID = 65532;

    /// Time for the shutdown of a pod: 5 s in which it still serves while Services stop sending new
    /// clients, then time for pending requests and for the JVM to exit.
    private static final long TERMINATION_GRACE_SECONDS = 45;

    /// Without it, Cluster Autoscaler removes no node whose pods have an `emptyDir` on disk.
    private static final String SAFE_TO_EVICT =
            "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes";

    private static final int REVISION_LENGTH = 16;

    private StatefulSets() {}

    /// The properties in which the two StatefulSets differ.
    ///
    /// @param name name of the StatefulSet
    /// @param selector labels of its pods
    /// @param size number of members that should exist now

    private record MemberSet(
            String name,
            Map<String, String> selector,
            int firstMyid,
            int size,
            Map<VolumeKind, PvcTemplate> pvcTemplates) {
        static MemberSet voters(RenderContext context) {
            return new MemberSet(
                    context.name(),
                    Labels.selector(context.name()),
                    context.spec().firstMyid(),
                    context.size(),
                    context.pvcTemplates());
        }
    }

    /// Returns the StatefulSet of the voters.
    ///
    /// @throws InvalidSpecException if resources, affinity or tolerations in the spec are invalid
    ///   in a pod
    public static StatefulSet of(RenderContext context) throws InvalidSpecException {
        MemberSet voters = MemberSet.voters(context);
        PodTemplateSpec template = podTemplate(context, voters);
        return of(context, voters, template, contentHash(template));
    }

    /// Returns the StatefulSet of the observers, whose pods differ from the voters' only in names
    /// and labels.
    ///
    /// @param voters the StatefulSet of the voters. Both get the revision of its template: a change
    ///   that restarts voters restarts observers, too
    /// @throws InvalidSpecException if resources, affinity or tolerations in the spec are invalid
    ///   in a pod
    static StatefulSet observers(
            RenderContext context, RenderContext.ObserverSet observers, StatefulSet voters)
            throws InvalidSpecException {
        var set =
                new MemberSet(
                        Labels.observers(context.name()),
                        Labels.observersOf(context.name()),
                        context.spec().observers().firstMyid(),
                        observers.size(),
                        observers.pvcTemplates());
        return of(
                context,
                set,
                podTemplate(context, set),
                Objects.requireNonNull(voters.getMetadata().getAnnotations().get(Labels.REVISION)));
    }

    /// @param revision hash of the voters' pod template. Pods and StatefulSet carry it as an
    ///   annotation; a pod with another hash must restart
    private static StatefulSet of(
            RenderContext context, MemberSet set, PodTemplateSpec template, String revision) {
        EnsembleSpec spec = context.spec();
        Map<String, String> annotations = new LinkedHashMap<>(context.identityAnnotations());
        annotations.put(Labels.REVISION, revision);
        annotations.put(Labels.SIZE, Integer.toString(set.size()));
        return new StatefulSetBuilder()
                .withMetadata(context.metadata(set.name(), annotations))
                .editMetadata()
                .addToLabels(set.selector())
                .endMetadata()
                .withNewSpec()
                .withReplicas(spec.hibernate() ? 0 : set.size())
                .withServiceName(Labels.peers(context.name()))
                .withPodManagementPolicy("Parallel")
                .withNewUpdateStrategy()
                .withType("OnDelete")
                .endUpdateStrategy()
                .withRevisionHistoryLimit(10)
                .withNewPersistentVolumeClaimRetentionPolicy()
                // `spec.storage.retention` is not passed on. Kubernetes would also delete the PVCs
                // of a hibernating ensemble, or when somebody scales or deletes the StatefulSet.
                .withWhenDeleted("Retain")
                .withWhenScaled("Retain")
                .endPersistentVolumeClaimRetentionPolicy()
                .withNewSelector()
                .withMatchLabels(set.selector())
                .endSelector()
                .withTemplate(
                        new PodTemplateSpecBuilder(template)
                                .editMetadata()
                                .addToAnnotations(Labels.REVISION, revision)
                                .endMetadata()
                                .build())
                .withVolumeClaimTemplates(pvcTemplates(context, set))
                .endSpec()
                .build();
    }

    /// Returns whether a member's pod has the password of its private key.
    public static boolean hasKeyPassword(PodSpec pod) {
        return TlsFiles.hasPassword(pod);
    }

    static String contentHash(KubernetesResource made) {
        try {
            return ZooCfg.sha256(JSON.writeValueAsString(made)).substring(0, REVISION_LENGTH);
        } catch (JsonProcessingException e) {
            throw new AssertionError("what goes to the API server is always JSON", e);
        }
    }

    private static PodTemplateSpec podTemplate(RenderContext context, MemberSet set)
            throws InvalidSpecException {
        EnsembleSpec spec = context.spec();

        ExtraMetadata metadata = ExtraMetadata.ofPods(spec);
        Map<String, String> labels = new LinkedHashMap<>(metadata.labels());
        Map<String, String> annotations = new LinkedHashMap<>(metadata.annotations());
        if (context.defaults().podDefaults().templateVersion() > PodDefaults.FOURTH_TEMPLATE) {
            annotations.putIfAbsent(SAFE_TO_EVICT, MemberVolumes.disposable(spec));
        }
        labels.putAll(Labels.all(context.name()));
        labels.putAll(set.selector());
        annotations.put(Labels.CONFIG_HASH, context.restartHash());
        if (spec.restartedAt() != null) {
            annotations.put("ensemble.dev/restarted-at", spec.restartedAt());
        }
        PodTemplateSpec made =
                new PodTemplateSpecBuilder()
                        .withNewMetadata()
                        .withLabels(labels)
                        .withAnnotations(annotations)
                        .endMetadata()
                        .withNewSpec()
                        .withServiceAccountName(context.name())
                        .withAutomountServiceAccountToken(false)
                        .withEnableServiceLinks(false)
                        .withTerminationGracePeriodSeconds(TERMINATION_GRACE_SECONDS)
                        .withDnsPolicy("ClusterFirst")
                        .withSchedulerName("default-scheduler")
                        .withRestartPolicy("Always")
                        .withImagePullSecrets(pullSecrets(spec.image()))
                        .withSecurityContext(
                                securityContext(
                                        context,
                                        context.defaults().podDefaults().templateVersion()))
                        .withTopologySpreadConstraints(spreadConstraints(context, set))
                        .withContainers(container(context, set))
                        .withVolumes(MemberVolumes.of(context))
                        .endSpec()
                        .build();
        made.setSpec(PodOverrides.ofMember(spec, made.getSpec()));
        return made;
    }

    /// Returns the security context of a pod, without user ids where the cluster assigns them.
    public static PodSecurityContext securityContext(RenderContext context, int templateVersion) {
        boolean assigned =
                context.defaults().cluster().assignsUserIds()
                        && templateVersion > PodDefaults.SECOND_TEMPLATE;
        Long id = assigned ? null : NON_ROOT_ID;
        return new PodSecurityContextBuilder()
                .withRunAsNonRoot(true)
                .withRunAsUser(id)
                .withRunAsGroup(id)
                .withFsGroup(id)
                .withFsGroupChangePolicy("OnRootMismatch")
                .withNewSeccompProfile()
                .withType("RuntimeDefault")
                .endSeccompProfile()
                .build();
    }

    /// Returns an unprivileged container with the server's image, for a member or a Job.
    public static ContainerBuilder serverContainer(RenderContext context) {
        return new ContainerBuilder()
                .withImage(context.image())
                .withImagePullPolicy(context.pullPolicy())
                .withNewSecurityContext()
                .withAllowPrivilegeEscalation(false)
                .withReadOnlyRootFilesystem(true)
                .withRunAsNonRoot(true)
                .withNewCapabilities()
                .withDrop("ALL")
                .endCapabilities()
                .endSecurityContext()
                .withTerminationMessagePath(TERMINATION_LOG)
                .withTerminationMessagePolicy("FallbackToLogsOnError");
    }

    private static Container container(RenderContext context, MemberSet set)
            throws InvalidSpecException {
        int templateVersion = context.defaults().podDefaults().templateVersion();
        ResourceRequirements resources = ContainerResources.of(context.spec(), templateVersion);
        return serverContainer(context)
                .withName("server")
                .withArgs(arguments(context, set))
                .withEnv(
                        podIndex(),
                        jvmOptions(
                                context.spec().jvm(),
                                ContainerResources.heapOption(
                                        context.spec().jvm(), resources, templateVersion)))
                .withPorts(ports(context))
                .withStartupProbe(MemberProbes.startup(context.spec()))
                .withReadinessProbe(MemberProbes.readiness(context.spec()))
                .withLivenessProbe(MemberProbes.liveness(context.spec()))
                .withNewLifecycle()
                .withNewPreStop()
                .withNewExec()
                .withCommand(
                        "/opt/ensemble/bin/ensemble-server",
                        "drain",
                        "--config",
                        "/etc/ensemble/" + MemberConfigMap.ZOO_CFG)
                .endExec()
                .endPreStop()
                .endLifecycle()
                .withResources(resources)
                .withVolumeMounts(MemberVolumes.dataMounts(context.spec()))
                .addToVolumeMounts(
                        Volumes.readOnlyMount("config", "/etc/ensemble"),
                        Volumes.mount("run", "/run/ensemble"),
                        Volumes.mount("tmp", "/tmp"))
                .addAllToVolumeMounts(TlsFiles.mounts(context, set.name()))
                .addAllToVolumeMounts(SuperUserFiles.mounts(context.spec()))
                .addAllToVolumeMounts(KerberosFiles.mounts(context.spec()))
                .build();
    }

    private static List<ContainerPort> ports(RenderContext context) {
        TlsStage.Side clients = context.tls().stage().clients();
        List<ContainerPort> ports = new ArrayList<>();
        if (clients.mode() != TlsStage.Mode.Required) {
            ports.add(port("client", Labels.CLIENT_PORT));
        }
        ports.add(port("peer", Labels.PEER_PORT));
        ports.add(port("admin", Labels.ADMIN_PORT));
        ports.add(port("metrics", Labels.METRICS_PORT));
        if (clients.on()) {
            ports.add(port("secure-client", Labels.SECURE_PORT));
        }
        return ports;
    }

    /// Returns the arguments of the server. A quorum-loss recovery is an argument and not a line of
    /// `zoo.cfg`, because a pod may start while its node still has the old ConfigMap.
    private static List<String> arguments(RenderContext context, MemberSet set) {
        List<String> arguments =
                new ArrayList<>(
                        List.of(
                                "serve",
                                "/etc/ensemble/" + MemberConfigMap.ZOO_CFG,
                                "--first-myid",
                                Integer.toString(set.firstMyid()),
                                "--pod-index",
                                "$(POD_INDEX)"));
        String recovery = context.data().recovery();
        if (recovery != null) {
            arguments.addAll(List.of("--recovery", recovery));
        }
        return arguments;
    }

    private static EnvVar podIndex() {
        return new EnvVarBuilder()
                .withName("POD_INDEX")
                .withNewValueFrom()
                .withNewFieldRef()
                .withApiVersion("v1")
                .withFieldPath("metadata.labels['apps.kubernetes.io/pod-index']")
                .endFieldRef()
                .endValueFrom()
                .build();
    }

    /// Returns the environment variable with the JVM's options.
    ///
    /// @param heap the option that sets the heap size
    public static EnvVar jvmOptions(EnsembleSpec.Jvm jvm, String heap) {
        List<String> options = new ArrayList<>();
        options.add(heap);
        options.add("-XX:+ExitOnOutOfMemoryError");
        if (jvm.options() != null) {
            options.addAll(jvm.options());
        }
        return new EnvVarBuilder()
                .withName("JDK_JAVA_OPTIONS")
                .withValue(String.join(" ", options))
                .build();
    }

    private static ContainerPort port(String name, int number) {
        return new ContainerPortBuilder()
                .withName(name)
                .withContainerPort(number)
                .withProtocol("TCP")
                .build();
    }

    public static List<LocalObjectReference> pullSecrets(EnsembleSpec.@Nullable Image image) {
        return image == null || image.pullSecrets() == null
                ? List.of()
                : image.pullSecrets().stream().map(LocalObjectReference::new).toList();
    }

    private static List<TopologySpreadConstraint> spreadConstraints(
            RenderContext context, MemberSet set) {
        EnsembleSpec.Spread spread = context.spec().availability().spread();
        List<TopologySpreadConstraint> constraints = new ArrayList<>();
        addSpreadConstraint(constraints, set, "topology.kubernetes.io/zone", spread.zones());
        addSpreadConstraint(constraints, set, "kubernetes.io/hostname", spread.hosts());
        return constraints;
    }

    private static void addSpreadConstraint(
            List<TopologySpreadConstraint> constraints,
            MemberSet set,
            String key,
            SpreadPolicy policy) {
        if (policy == SpreadPolicy.Off) {
            return;
        }
        constraints.add(
                new TopologySpreadConstraintBuilder()
                        .withMaxSkew(1)
                        .withTopologyKey(key)
                        .withWhenUnsatisfiable(
                                policy == SpreadPolicy.Required
                                        ? "DoNotSchedule"
                                        : "ScheduleAnyway")
                        .withNewLabelSelector()
                        .withMatchLabels(set.selector())
                        .endLabelSelector()
                        .build());
    }

    /// Returns the templates of a voter's PVCs.
    public static List<PersistentVolumeClaim> pvcTemplates(RenderContext context) {
        return pvcTemplates(context, MemberSet.voters(context));
    }

    private static List<PersistentVolumeClaim> pvcTemplates(RenderContext context, MemberSet set) {
        return set.pvcTemplates().entrySet().stream()
                .map(each -> pvcTemplate(context, set, each.getKey(), each.getValue()))
                .toList();
    }

    /// Returns a PVC template. It records the id of the ensemble, which identifies the data even
    /// after the `Ensemble` was deleted.
    private static PersistentVolumeClaim pvcTemplate(
            RenderContext context, MemberSet set, VolumeKind kind, PvcTemplate template) {
        ObjectMeta metadata =
                new ObjectMetaBuilder()
                        .withName(kind.template())
                        .withLabels(Labels.all(context.name()))
                        .addToLabels(set.selector())
                        .withAnnotations(Map.of(Labels.ENSEMBLE_ID, context.ensembleId()))
                        .build();
        return new PersistentVolumeClaimBuilder()
                .withMetadata(template.metadata().tracked().addTo(metadata))
                .withNewSpec()
                .withAccessModes("ReadWriteOnce")
                .withStorageClassName(template.storageClass())
                .withVolumeMode("Filesystem")
                .withNewResources()
                .addToRequests("storage", new Quantity(template.size()))
                .endResources()
                .endSpec()
                .build();
    }
}
