package dev.ensemble.e2e.harness;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.e2e.client.FaultyApiProxy;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.readiness.Readiness;
import io.fabric8.kubernetes.client.utils.Serialization;

import org.opentest4j.TestAbortedException;

import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Everything that one scenario uses: a namespace of its own, the shared operator, ensembles,
/// clients and a report. [ScenarioExtension] creates it, saves diagnostics after a failure, and
/// closes it.
public final class Scenario implements AutoCloseable {
    /// JUnit resource lock for scenarios that make nodes unschedulable. Scenarios with other faults
    /// on nodes, DNS or the operator run isolated.
    public static final String NODES = "nodes";

    /// Limit for any wait, far above what a busy machine needs.
    public static final Duration TIMEOUT = Duration.ofMinutes(6);

    /// Limit for a change that restarts or adds members one by one. On a busy machine each can take
    /// a minute and a half.
    public static final Duration ROLLOUT_TIMEOUT = TIMEOUT.multipliedBy(2);

    /// [#TIMEOUT] as an option of `kubectl` and Helm.
    public static final String TIMEOUT_OPTION = "--timeout=" + TIMEOUT.toSeconds() + "s";

    /// Value of `spec.jvm` for members that live only minutes. Without the C2 compiler a member
    /// needs three fifths of the CPU time to start, and without the failover warm-up one second
    /// less.
    public static final String FAST_START_JVM =
            "{\"options\": [\"-XX:TieredStopAtLevel=1\", \"-Dzookeeper.failoverWarmup=false\"]}";

    private final Cluster cluster;
    private final Settings settings;
    private final Operator operator;
    private final Path directory;
    private final Report report;
    private final String id = Long.toString(System.nanoTime() & 0xffffff, 36);
    private final String namespace;
    private int clientRuns;
    private boolean hasNodeFaults;

    Scenario(Cluster cluster, Settings settings, Operator operator, String name) {
        this.cluster = cluster;
        this.settings = settings;
        this.operator = operator;
        this.directory = settings.home().resolve("e2e/target/" + name);
        this.namespace = name + "-" + id;
        this.report = new Report(directory.resolve("report.txt"));
    }

    void open() {
        report.say("cluster: " + cluster.name());
        restartLostNodes();
        operator.install();
        operator.images().forEach(report::say);
        report.say("operator installed by its chart");
        operator.namespaces().create(namespace);
    }

    /// Restarts nodes whose kubelet has exited, since a test cluster may have nothing that does.
    private void restartLostNodes() {
        List<String> lost = lostNodes();
        if (lost.isEmpty()) {
            return;
        }
        report.say("nodes that are not ready: " + lost);
        if (settings.node().isEmpty()) {
            return;
        }
        for (String node : lost) {
            cluster.controlNode(node, Cluster.NodeAction.STOP);
            cluster.controlNode(node, Cluster.NodeAction.START);
        }
        Await.until("the restarted nodes", () -> String.join(", ", lostNodes()));
        operator.markChanged();
    }

    private List<String> lostNodes() {
        return client().nodes().list().getItems().stream()
                .filter(node -> !Readiness.isNodeReady(node))
                .map(node -> node.getMetadata().getName())
                .toList();
    }

    /// Changes the power or network of a node.
    ///
    /// @throws TestAbortedException if the cluster does not support this
    public void controlNode(String node, Cluster.NodeAction action) {
        hasNodeFaults = true;
        cluster.controlNode(node, action);
    }

    public Cluster cluster() {
        return cluster;
    }

    /// Returns a client with cluster-admin permissions.
    public KubernetesClient client() {
        return cluster.client();
    }

    public Settings settings() {
        return settings;
    }

    /// Returns the operator, which is installed when the scenario starts.
    public Operator operator() {
        return operator;
    }

    /// Returns the directory for reports and diagnostics.
    public Path directory() {
        return directory;
    }

    public Report report() {
        return report;
    }

    /// Adds a line to the report.
    public void say(String line) {
        report.say(line);
    }

    public String namespace() {
        return namespace;
    }

    public Faults faults() {
        return new Faults(client(), namespace);
    }

    /// Returns the current sizes of all volumes in the namespace.
    public List<Quantity> volumeSizes() {
        return client().persistentVolumeClaims().inNamespace(namespace).list().getItems().stream()
                .map(pvc -> pvc.getStatus().getCapacity().get("storage"))
                .toList();
    }

    /// Waits until the volumes in the namespace have these sizes.
    public void awaitVolumeSizes(List<Quantity> wanted, Duration atMost) {
        Await.until(
                "volumes of " + wanted,
                atMost,
                () -> {
                    List<Quantity> sizes = volumeSizes();
                    return sizes.equals(wanted) ? "" : sizes.toString();
                });
    }

    public List<String> nodeNames() {
        return client().nodes().list().getItems().stream()
                .map(node -> node.getMetadata().getName())
                .toList();
    }

    /// Returns the objects of one kind in the scenario's namespace.
    public <T extends HasMetadata> List<T> list(Class<T> kind) {
        return client().resources(kind).inNamespace(namespace).list().getItems();
    }

    /// Returns a handle for an object in the scenario's namespace.
    public <T extends HasMetadata> Resource<T> object(Class<T> kind, String name) {
        return client().resources(kind).inNamespace(namespace).withName(name);
    }

    /// Returns fields of an object, such as `ens/orders`, by a JSONPath template.
    public String field(String object, String template) {
        return kubectl("get", object, "-o", "jsonpath=" + template);
    }

    /// Applies an `Ensemble` without waiting for it.
    ///
    /// @param spec spec in YAML; missing fields get the version under test, small volumes, small
    ///   pods and the JVM options for short-lived members
    public EnsembleView apply(String name, String spec) {
        Map<String, Object> all = fields(spec);
        all.putIfAbsent("version", settings.version());
        all.putIfAbsent("jvm", fields(FAST_START_JVM));
        all.putIfAbsent("storage", Map.of("log", Map.of("size", "1Gi")));
        all.putIfAbsent(
                "podTemplate",
                Map.of(
                        "spec",
                        Map.of(
                                "resources",
                                Map.of(
                                        "requests",
                                        Map.of("cpu", "100m", "memory", "512Mi"),
                                        "limits",
                                        Map.of("memory", "512Mi")))));
        applyYaml(
                Serialization.asYaml(
                        Map.of(
                                "apiVersion",
                                "ensemble.dev/v1alpha1",
                                "kind",
                                "Ensemble",
                                "metadata",
                                Map.of("name", name, "namespace", namespace),
                                "spec",
                                all)));
        return new EnsembleView(client(), namespace, name);
    }

    @SuppressWarnings("unchecked")
    private static Map<String, Object> fields(String yaml) {
        // Without this line the library parses text that starts with { as JSON.
        return Serialization.unmarshal("---\n" + yaml, LinkedHashMap.class);
    }

    /// Applies the usual `Ensemble` under the name `orders`.
    public EnsembleView orders(int replicas) {
        return apply("orders", replicas);
    }

    /// Applies the usual `Ensemble` without waiting for it. Its heartbeat timeout is longer than
    /// the default, for busy machines.
    public EnsembleView apply(String name, int replicas) {
        return apply(
                name,
                """
                replicas: %d
                config: {heartbeatTimeoutMillis: "2000"}
                update: {minReadySeconds: 2}
                """
                        .formatted(replicas));
    }

    /// Deletes an `Ensemble` and waits until its pods are gone.
    public void delete(EnsembleView ensemble) {
        kubectl("delete", "ens", ensemble.name(), "--wait=false");
        ensemble.awaitNoPods();
    }

    /// Applies YAML in the scenario's namespace.
    public void applyYaml(String yaml) {
        client().load(new ByteArrayInputStream(yaml.getBytes(StandardCharsets.UTF_8)))
                .inNamespace(namespace)
                .serverSideApply();
    }

    /// Runs kubectl in the scenario's namespace.
    ///
    /// @return its output and errors
    /// @throws IllegalStateException if it fails; the message contains the output
    public String kubectl(String... arguments) {
        return cluster.runLocally(
                Commands.append(
                        Commands.append(settings.kubectl(), "--namespace", namespace), arguments));
    }

    /// Runs a line of bash in which `kubectl` is that of the cluster. A port-forward uses a free
    /// local port and is stopped as soon as it works.
    ///
    /// @return its output and errors
    /// @throws IllegalStateException if it fails; the message contains the output
    public String shell(String line) {
        String kubectl =
                settings.kubectl().stream()
                        .map(word -> "'" + word + "'")
                        .collect(Collectors.joining(" "));
        String script = "kubectl() { command " + kubectl + " \"$@\"; }\n";
        if (line.contains(" port-forward ")) {
            // Job control gives the background job its own process group, which is killed as a
            // whole.
            script +=
                    """
                    set -m
                    coproc { %s
                    }
                    read -r answer <&"${COPROC[0]}"
                    kill -- -"$COPROC_PID"
                    echo "$answer"
                    [[ $answer == "Forwarding from "* ]]
                    """
                            .formatted(line.replaceFirst(" (\\d+)( |$)", " :$1$2"));
        } else {
            script += line;
        }
        return cluster.runLocally(List.of("bash", "-c", script));
    }

    /// Runs `kubectl ensemble` in the scenario's namespace. The first call may build the plugin.
    ///
    /// @return its output and errors
    /// @throws IllegalStateException if it fails; the message contains the output
    public String plugin(String... arguments) {
        return cluster.runLocally(
                Commands.append(
                        List.of(
                                settings.home().resolve("kubectl-ensemble").toString(),
                                "--namespace",
                                namespace),
                        arguments));
    }

    /// Waits until an ensemble is `Ready` and all its members are healthy.
    ///
    /// @return how long that took
    public Duration awaitHealthy(EnsembleView ensemble, int members) {
        return Await.until(
                "%s to be healthy with %d members".formatted(ensemble.name(), members),
                () -> ensemble.missingForReadiness(members));
    }

    /// Starts clients without TLS.
    public Clients clients(EnsembleView ensemble) {
        return clients(ensemble, Clients.Options.PLAIN);
    }

    public Clients clients(EnsembleView ensemble, Clients.Options how) {
        return clients(
                how.trusted() == null ? ensemble.connectString() : ensemble.secureConnectString(),
                how);
    }

    /// Starts clients of certain members.
    ///
    /// @param servers connect string
    public Clients clients(String servers, Clients.Options how) {
        return new Clients(cluster, report, directory, servers, id + "-" + clientRuns++, how);
    }

    /// Runs new clients until they have made progress, and checks their history.
    public void checkClients(EnsembleView ensemble) {
        checkClients(ensemble.connectString());
    }

    /// @param servers connect string
    public void checkClients(String servers) {
        try (Clients clients = clients(servers, Clients.Options.PLAIN)) {
            clients.awaitProgress();
            clients.finishAndCheck();
        }
    }

    /// Transfers leadership with the plugin, and waits until the status shows the new leader.
    ///
    /// @return the plugin's output
    public String transferLeadership(EnsembleView ensemble, String pod) {
        String ordinal = pod.substring(pod.lastIndexOf('-') + 1);
        String output =
                plugin(
                        "transfer-leader",
                        "--operator-namespace",
                        Operator.NAMESPACE,
                        ensemble.name(),
                        ordinal);
        ensemble.awaitLeader(pod);
        return output;
    }

    /// Starts an operator with a faulty connection to the API server. The installed operator must
    /// have no pod at that time.
    public OperatorWithFaultyApi operatorWithFaultyApi(String name, FaultyApiProxy.Faults faults) {
        return new OperatorWithFaultyApi(cluster, settings, report, directory, name, faults);
    }

    /// Starts an S3 store with a bucket for backups.
    public Bucket bucket() {
        return new Bucket(cluster, directory, namespace, null);
    }

    /// Starts an S3 store with a bucket that contains files.
    ///
    /// @param content directory whose subdirectory [Bucket#NAME] holds the objects
    public Bucket bucket(Path content) {
        return new Bucket(cluster, directory, namespace, content);
    }

    /// Starts a real ZooKeeper ensemble: the StatefulSet `zookeeper` with three servers, whose
    /// clients connect to the Service of that name. The servers use quorum TLS.
    ///
    /// @param secret name of a Secret with `tls.pem` (a private key and its certificate) and
    ///   `ca.crt`
    public void startZooKeeper(String secret) {
        Path archive = directory.resolve("zookeeper.tar");
        ZooKeeperImage.write(settings.image("ensemble-server"), archive);
        cluster.loadImage(archive);
        String command = Serialization.asJson(ZooKeeperImage.COMMAND);
        applyYaml(
                """
                apiVersion: v1
                kind: Service
                metadata: {name: zookeeper}
                spec:
                  selector: {app: zookeeper}
                  ports: [{name: client, port: 2181, targetPort: client}]
                ---
                apiVersion: v1
                kind: Service
                metadata: {name: zookeeper-headless}
                spec:
                  clusterIP: None
                  publishNotReadyAddresses: true
                  selector: {app: zookeeper}
                  ports: [{name: client, port: 2181}]
                ---
                apiVersion: apps/v1
                kind: StatefulSet
                metadata: {name: zookeeper}
                spec:
                  replicas: 3
                  serviceName: zookeeper-headless
                  podManagementPolicy: Parallel
                  selector: {matchLabels: {app: zookeeper}}
                  template:
                    metadata: {labels: {app: zookeeper}}
                    spec:
                      securityContext: {runAsNonRoot: true, runAsUser: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
                      containers:
                        - name: zookeeper
                          image: %s
                          imagePullPolicy: Never
                          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
                          command: %s
                          args: [$(POD), zookeeper-headless, "3"]
                          env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
                          ports: [{name: client, containerPort: 2181}]
                          readinessProbe:
                            exec: {command: %s}
                            periodSeconds: 3
                            timeoutSeconds: 10
                          volumeMounts:
                            - {name: data, mountPath: /data}
                            - {name: tls, mountPath: /tls}
                      volumes: [{name: tls, secret: {secretName: %s}}]
                  volumeClaimTemplates:
                    - metadata: {name: data}
                      spec:
                        accessModes: [ReadWriteOnce]
                        resources: {requests: {storage: 1Gi}}
                """
                        .formatted(
                                ZooKeeperImage.NAME,
                                command,
                                Serialization.asJson(
                                        Commands.append(ZooKeeperImage.COMMAND, "ready")),
                                secret));
        kubectl("rollout", "status", "statefulset/zookeeper", TIMEOUT_OPTION);
        report.say("three ZooKeeper servers run");
    }

    /// Checks the end state of a scenario: the ensemble is healthy, all members have the same data,
    /// and no container restarted unexpectedly.
    ///
    /// @param restarts expected container restarts of the existing pods
    public void assertHealthy(EnsembleView ensemble, int members, int restarts) {
        awaitHealthy(ensemble, members);
        String digest = ensemble.awaitSameDigest();
        assertEquals(restarts, restarts(ensemble.allPods()), "restarts of containers");
        report.say(
                "%s is healthy, all members have the digest %s".formatted(ensemble.name(), digest));
    }

    private static int restarts(List<Pod> pods) {
        return pods.stream()
                .flatMap(pod -> pod.getStatus().getContainerStatuses().stream())
                .mapToInt(status -> status.getRestartCount())
                .sum();
    }

    /// Adds the state of the ensembles to a failure. If the cluster has lost a node that the
    /// scenario relied on, the product is not at fault, and the test is aborted.
    Throwable explained(Throwable failure) {
        try {
            List<String> lost = hasNodeFaults ? List.of() : lostNodes();
            if (!lost.isEmpty()) {
                String reason = "the test cluster has lost %s, before: %s".formatted(lost, failure);
                report.say("ABORTED: " + reason);
                return new TestAbortedException(reason, failure);
            }
            return new AssertionError(
                    failure + System.lineSeparator() + Diagnostics.summary(client(), namespace),
                    failure);
        } catch (RuntimeException e) {
            failure.addSuppressed(e);
            return failure;
        }
    }

    void saveDiagnostics(Throwable failure) {
        report.say("FAILED " + failure);
        try {
            Diagnostics.save(client(), namespace, directory.resolve("remains"));
            Diagnostics.save(client(), Operator.NAMESPACE, directory.resolve("remains-operator"));
        } catch (RuntimeException e) {
            failure.addSuppressed(e);
        }
    }

    @Override
    public void close() {
        operator.namespaces().delete(namespace);
        report.say("the end");
    }
}
