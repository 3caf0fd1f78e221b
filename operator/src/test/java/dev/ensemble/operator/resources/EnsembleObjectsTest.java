package dev.ensemble.operator.resources;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;

import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Labels;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.LoadBalancerIngress;
import io.fabric8.kubernetes.api.model.LoadBalancerIngressBuilder;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServiceBuilder;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Map.Entry;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Compares the objects of an ensemble with golden files. After an intended change, copy the file
/// that the failure message names over the golden file and review the difference before you commit
/// it.
final class EnsembleObjectsTest {
    private static final Path GOLDEN = Path.of("src/test/resources/golden");
    private static final Path ACTUAL = Path.of("target/golden");

    private static final String CUSTOM =
            """
            replicas: 5
            firstMyid: 11
            version: 1.2.0
            image: {repository: example.org/server, pullPolicy: Always, pullSecrets: [registry]}
            config: {tickTime: "1000", maxClientCnxns: "0"}
            auth: {superUser: {secretName: orders-super}}
            jvm: {maxRAMPercentage: 50, options: [-Xlog:gc]}
            tls:
              peer: {secretName: orders-peer, mode: Prefer}
              client: {secretName: orders-client, clientAuth: Want}
            networkPolicy: {clientsFrom: [{podSelector: {matchLabels: {team: shop}}}]}
            storage:
              log: {size: 20Gi, storageClassName: fast}
              retention: {whenDeleted: Delete}
            availability: {spread: {zones: Required, hosts: "Off"}}
            restartedAt: "2026-01-01T00:00:00Z"
            podTemplate:
              metadata: {labels: {team: shop}, annotations: {note: "1"}}
              spec:
                resources: {requests: {cpu: 1000m, memory: 2Gi}, limits: {memory: 2Gi}}
                nodeSelector: {disk: ssd}
                tolerations: [{key: dedicated, operator: Exists}]
                affinity:
                  podAntiAffinity:
                    requiredDuringSchedulingIgnoredDuringExecution:
                      - topologyKey: kubernetes.io/hostname
                        labelSelector: {matchLabels: {app.kubernetes.io/instance: orders}}
                priorityClassName: high
            """;

    /// A spec with two volumes for each member and clients outside the cluster.
    private static final String VOLUMES =
            """
            storage:
              log: {size: 4Gi, storageClassName: fast}
              snapshots: {size: 16Gi}
            listeners:
              external: {type: LoadBalancer, annotations: {lb: x}, sourceRanges: [10.0.0.0/8]}
            networkPolicy:
              clientsFrom: [{podSelector: {matchLabels: {app: shop}}}]
            """;

    private static RenderContext wanted(String spec, @Nullable String bootstrapped)
            throws JsonProcessingException {
        EnsembleSpec read = new ObjectMapper(new YAMLFactory()).readValue(spec, EnsembleSpec.class);
        return new RenderContext(
                "orders",
                "shop",
                "uid-of-the-resource",
                read,
                "id-of-the-ensemble",
                bootstrapped,
                read.replicas(),
                PvcTemplate.of(read),
                new RenderContext.OperatorDefaults(
                        "ensemble-server", "0.1.0", null, "PEM\n", "ensemble-system"));
    }

    static Stream<Arguments> goldens() {
        return Stream.of(
                arguments("default", "{}", null),
                arguments("custom", CUSTOM, "2026-01-01T00:00:00Z"),
                arguments("tls", "tls: {peer: {}, client: {mode: Required}}", null),
                arguments("volumes", VOLUMES, "2026-01-01T00:00:00Z"));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("goldens")
    void objectsEqualTheGoldenFiles(String name, String spec, @Nullable String bootstrapped)
            throws IOException, InvalidSpecException {
        EnsembleObjects desired = EnsembleObjects.of(wanted(spec, bootstrapped));
        List<HasMetadata> all = new ArrayList<>(desired.prerequisites());
        all.add(desired.voterSet());
        StringBuilder text = new StringBuilder();
        for (HasMetadata each : all) {
            text.append("---\n")
                    .append(new KubernetesSerialization().asYaml(each).replace("---\n", ""));
        }
        Path golden = GOLDEN.resolve(name + ".yaml");
        Path actual = ACTUAL.resolve(name + ".yaml");
        Files.createDirectories(ACTUAL);
        Files.writeString(actual, text);
        assertEquals(
                Files.exists(golden) ? Files.readString(golden) : "",
                text.toString(),
                "differs from %s; what was rendered is in %s".formatted(golden, actual));
    }

    /// The observers' pods differ from the voters' only in names and labels.
    @Test
    void observersHaveAStatefulSetOfTheirOwn()
            throws JsonProcessingException, InvalidSpecException {
        RenderContext context = wanted("{tls: {peer: {}}}", "2026-01-01T00:00:00Z");
        assertNull(EnsembleObjects.of(context).observerSet());
        EnsembleObjects desired = EnsembleObjects.of(context.withObservers(2));
        List<String> voters = lines(desired.voterSet());
        List<String> observers = lines(Objects.requireNonNull(desired.observerSet()));
        assertEquals(voters.size(), observers.size());
        List<String> differ =
                IntStream.range(0, voters.size())
                        .filter(i -> !voters.get(i).equals(observers.get(i)))
                        .mapToObj(i -> voters.get(i) + " | " + observers.get(i))
                        .toList();
        String component =
                "app.kubernetes.io/component: \"server\""
                        + " | app.kubernetes.io/component: \"observer\"";
        assertEquals(
                List.of(
                        "ensemble.dev/size: \"3\" | ensemble.dev/size: \"2\"",
                        component,
                        "name: \"orders\" | name: \"orders-obs\"",
                        "replicas: 3 | replicas: 2",
                        component, // in the selector
                        component, // of the pods
                        "- \"1\" | - \"101\"",
                        // the password that a container sees
                        "subPathExpr: \"orders-$(POD_INDEX)\""
                                + " | subPathExpr: \"orders-obs-$(POD_INDEX)\"",
                        component, // in the constraint on zones
                        component, // in the constraint on nodes
                        component), // of the PVCs
                differ);
        assertEquals(
                desired.voterSet().getSpec().getServiceName(),
                desired.observerSet().getSpec().getServiceName());
    }

    private static List<String> lines(StatefulSet set) {
        return new KubernetesSerialization().asYaml(set).lines().map(String::strip).toList();
    }

    /// Observers are in `zoo.cfg`, have certificates for their own names and belong to the Service
    /// for clients, but not to the voters' disruption budget.
    @Test
    void observersHaveNamesCertificatesAndClients()
            throws JsonProcessingException, InvalidSpecException {
        RenderContext context =
                wanted("{observers: {replicas: 1, firstMyid: 111}, tls: {peer: {}}}", "2026")
                        .withObservers(1);
        assertEquals(
                "orders-obs-0.orders-peers.shop.svc:2888:3888:observer",
                context.zooCfg().lines().get("server.111"));
        assertEquals(context.withObservers(0).zooCfg().hash(), context.zooCfg().hash());
        assertEquals(
                List.of(
                        "ensemble://id-of-the-ensemble/111",
                        "orders-obs-0.orders-peers.shop.svc",
                        "orders-obs-0.orders-peers.shop.svc.cluster.local"),
                context.certificateNames(context.tls().stage()).get("111.pem"));
        Map<String, String> labels =
                Objects.requireNonNull(EnsembleObjects.of(context).observerSet())
                        .getSpec()
                        .getTemplate()
                        .getMetadata()
                        .getLabels();
        Set<Entry<String, String>> has = labels.entrySet();
        assertTrue(has.containsAll(ClientService.of(context).getSpec().getSelector().entrySet()));
        assertTrue(has.containsAll(PeersService.of(context).getSpec().getSelector().entrySet()));
        assertTrue(
                has.containsAll(
                        MemberNetworkPolicy.of(context)
                                .getSpec()
                                .getPodSelector()
                                .getMatchLabels()
                                .entrySet()));
        assertFalse(
                has.containsAll(
                        DisruptionBudgets.of(context)
                                .getSpec()
                                .getSelector()
                                .getMatchLabels()
                                .entrySet()));
        var budgets =
                EnsembleObjects.of(context).prerequisites().stream()
                        .filter(PodDisruptionBudget.class::isInstance)
                        .map(PodDisruptionBudget.class::cast)
                        .filter(each ->
                                has.containsAll(
                                        each.getSpec().getSelector().getMatchLabels().entrySet()))
                        .toList();
        assertEquals(1, budgets.size(), "observers have a disruption budget of their own");
    }

    /// The recovery is an argument and not a line of `zoo.cfg`, because a node may still have the
    /// old ConfigMap.
    @Test
    void aRecoveryIsAnArgumentOfTheServer() throws JsonProcessingException, InvalidSpecException {
        RenderContext before = wanted("{}", "2026-01-01T00:00:00Z");
        String decision = "20260131T120000Z.1234,1,0x400000007";
        RenderContext after =
                new RenderContext(
                        before.name(),
                        before.namespace(),
                        before.uid(),
                        before.spec(),
                        new RenderContext.DataRecord(
                                before.ensembleId(), before.bootstrappedAt(), decision),
                        before.voterSet(),
                        before.tls(),
                        before.observerSet(),
                        before.defaults(),
                        before.clients());
        EnsembleObjects desired = EnsembleObjects.of(after);
        List<String> arguments =
                desired.voterSet()
                        .getSpec()
                        .getTemplate()
                        .getSpec()
                        .getContainers()
                        .getFirst()
                        .getArgs();
        assertEquals(
                List.of("--recovery", decision),
                arguments.subList(arguments.size() - 2, arguments.size()));
        assertEquals(
                decision, desired.voterSet().getMetadata().getAnnotations().get(Labels.RECOVERY));
        assertEquals(
                decision, desired.config().getMetadata().getAnnotations().get(Labels.RECOVERY));
        assertEquals(decision, after.withSize(5).data().recovery());
        assertEquals(before.zooCfg(), after.zooCfg());
        assertNotEquals(
                EnsembleObjects.of(before)
                        .voterSet()
                        .getMetadata()
                        .getAnnotations()
                        .get(Labels.REVISION),
                desired.voterSet().getMetadata().getAnnotations().get(Labels.REVISION));
    }

    private static String revision(String spec, @Nullable String bootstrapped)
            throws JsonProcessingException, InvalidSpecException {
        return Objects.requireNonNull(
                EnsembleObjects.of(wanted(spec, bootstrapped))
                        .voterSet()
                        .getMetadata()
                        .getAnnotations()
                        .get(Labels.REVISION));
    }

    static Stream<Arguments> endpoints() {
        String balanced = "listeners: {external: {type: LoadBalancer}}";
        String secure = "{%s, tls: {client: {mode: Required}}}".formatted(balanced);
        return Stream.of(
                arguments(balanced, List.of(), null),
                arguments(balanced, List.of("192.0.2.1", "lb.test"), "192.0.2.1:2181,lb.test:2181"),
                arguments(secure, List.of("2001:db8::1"), "[2001:db8::1]:2281"),
                arguments(
                        "listeners: {external: {type: NodePort}}",
                        List.of(),
                        "10.0.0.1:30000,10.0.0.2:30000"));
    }

    @ParameterizedTest
    @MethodSource("endpoints")
    void externalEndpoint(String spec, List<String> ingresses, @Nullable String endpoint)
            throws JsonProcessingException {
        RenderContext context = wanted(spec, null);
        Service there =
                new ServiceBuilder(ExternalService.of(context))
                        .withNewStatus()
                        .withNewLoadBalancer()
                        .withIngress(ingresses.stream().map(EnsembleObjectsTest::ingress).toList())
                        .endLoadBalancer()
                        .endStatus()
                        .build();
        there.getSpec().getPorts().forEach(each -> each.setNodePort(30000));
        assertEquals(
                endpoint,
                ExternalService.endpoint(
                        context, there, List.of("10.0.0.2", "10.0.0.1", "10.0.0.1")));
    }

    /// A NodePort is open on node addresses of the Service's IP families only.
    @ParameterizedTest
    @CsvSource({
        "IPv4, 10.0.0.1:30000",
        "IPv6, [fd00::1]:30000",
        "IPv4 IPv6, '10.0.0.1:30000,[fd00::1]:30000'"
    })
    void nodePortEndpointHasTheFamiliesOfTheService(String families, String endpoint)
            throws JsonProcessingException {
        RenderContext context = wanted("listeners: {external: {type: NodePort}}", null);
        Service there = ExternalService.of(context);
        there.getSpec().getPorts().forEach(each -> each.setNodePort(30000));
        there.getSpec().setIpFamilies(List.of(families.split(" ")));
        assertEquals(
                endpoint, ExternalService.endpoint(context, there, List.of("10.0.0.1", "fd00::1")));
    }

    /// The Service between members keeps its family, because running members listen on one address.
    @Test
    void servicesForClientsHaveTheIpFamiliesOfTheSpec()
            throws JsonProcessingException, InvalidSpecException {
        RenderContext context =
                wanted(
                        """
                        listeners:
                          external: {type: LoadBalancer}
                          ipFamilyPolicy: RequireDualStack
                          ipFamilies: [IPv6, IPv4]
                        """,
                        null);
        Map<String, String> families =
                EnsembleObjects.of(context).prerequisites().stream()
                        .filter(Service.class::isInstance)
                        .map(Service.class::cast)
                        .collect(
                                Collectors.toMap(
                                        each -> each.getMetadata().getName(),
                                        each ->
                                                each.getSpec().getIpFamilyPolicy()
                                                        + " "
                                                        + each.getSpec().getIpFamilies()));
        assertEquals(
                Map.of(
                        "orders-client", "RequireDualStack [IPv6, IPv4]",
                        "orders-external", "RequireDualStack [IPv6, IPv4]",
                        "orders-peers", "null []"),
                families);
    }

    @Test
    void oneFamilyTakesTheSecondOneAway() throws JsonProcessingException {
        Service there =
                ClientService.of(
                        wanted(
                                "listeners: {ipFamilyPolicy: PreferDualStack, ipFamilies: [IPv4,"
                                        + " IPv6]}",
                                null));
        Service wanted = ClientService.of(wanted("listeners: {ipFamilies: [IPv4]}", null));
        assertEquals("SingleStack", wanted.getSpec().getIpFamilyPolicy());
        assertNotEquals(there.getSpec().getIpFamilies(), wanted.getSpec().getIpFamilies());
    }

    private static LoadBalancerIngress ingress(String host) {
        boolean named = host.endsWith(".test");
        return new LoadBalancerIngressBuilder()
                .withHostname(named ? host : null)
                .withIp(named ? null : host)
                .build();
    }

    /// Changes that need no restart must not change the pod template.
    @ParameterizedTest
    @ValueSource(
            strings = {
                "{replicas: 5}",
                "{observers: {replicas: 2}}",
                "{storage: {retention: {whenDeleted: Delete}}}",
                "{update: {minReadySeconds: 60}}",
                "{storage: {log: {size: 100Gi}}}",
                "{listeners: {external: {type: NodePort}}}",
                "{listeners: {ipFamilyPolicy: PreferDualStack, ipFamilies: [IPv6, IPv4]}}",
                "{config: {maxClientCnxns: '5', zookeeper.log.retainHours: '9'}}",
                "{paused: true}"
            })
    void theseChangesRestartNoMember(String spec)
            throws JsonProcessingException, InvalidSpecException {
        assertEquals(revision("{}", null), revision(spec, null));
        assertEquals(revision("{}", null), revision(spec, "2026-01-01T00:00:00Z"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{version: 1.2.0}",
                "{config: {tickTime: '1000'}}",
                "{auth: {superUser: {secretName: boss}}}",
                "{jvm: {maxRAMPercentage: 50}}",
                "{restartedAt: '2026-01-01T00:00:00Z'}",
                "{podTemplate: {spec: {resources: {limits: {memory: 3Gi}}}}}"
            })
    void theseChangesRestartMembers(String spec)
            throws JsonProcessingException, InvalidSpecException {
        assertNotEquals(revision("{}", null), revision(spec, null));
    }

    private static String kerberos(String moreFields) {
        return "{auth: {kerberos: {secretName: keys, principal: zk/_HOST@R.ORG%s}}}"
                .formatted(moreFields);
    }

    @Test
    void kerberosFilesAreWhereZooCfgNamesThem()
            throws JsonProcessingException, InvalidSpecException {
        RenderContext context = wanted(kerberos(", keytabKey: zk.keytab"), null);
        Map<String, String> lines = context.zooCfg().lines();
        assertEquals("zk/_HOST@R.ORG", lines.get("kerberos.principal"));
        assertEquals(
                "[libdefaults]\n  default_realm = R.ORG\n",
                MemberConfigMap.of(context)
                        .getData()
                        .get(
                                ("" + lines.get("java.security.krb5.conf"))
                                        .replace("/etc/ensemble/", "")));
        PodSpec pod = EnsembleObjects.of(context).voterSet().getSpec().getTemplate().getSpec();
        var secret =
                pod.getVolumes().stream()
                        .filter(each -> each.getName().equals("kerberos"))
                        .findFirst()
                        .orElseThrow()
                        .getSecret();
        var mount =
                pod.getContainers().getFirst().getVolumeMounts().stream()
                        .filter(each -> each.getName().equals("kerberos"))
                        .findFirst()
                        .orElseThrow();
        assertEquals("keys", secret.getSecretName());
        assertEquals("zk.keytab", secret.getItems().getFirst().getKey());
        assertEquals(
                lines.get("kerberos.keytab"),
                mount.getMountPath() + "/" + secret.getItems().getFirst().getPath());
    }

    @Test
    void changedKrb5ConfRestartsMembers() throws JsonProcessingException, InvalidSpecException {
        assertNotEquals(
                revision(kerberos(", krb5Conf: a"), null),
                revision(kerberos(", krb5Conf: b"), null));
    }

    /// Members with the first version of the pod template keep it, and so their revision, until the
    /// spec asks for a restart.
    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "default, d7d179f7cba9061e",
        "custom, 5d6287f7a1cc72e5",
        "tls, 1acba20ad4a83bfe",
        "volumes, 53e95f2eeaee6e56"
    })
    void theFirstTemplateVersionIsUnchanged(String golden, String revision)
            throws JsonProcessingException, InvalidSpecException {
        Object[] made =
                goldens()
                        .map(Arguments::get)
                        .filter(each -> each[0].equals(golden))
                        .findFirst()
                        .orElseThrow();
        RenderContext newest = wanted((String) made[1], (String) made[2]);
        PodDefaults pods = newest.defaults().podDefaults();
        RenderContext first =
                newest.withPodDefaults(
                        new PodDefaults(
                                PodDefaults.FIRST_TEMPLATE,
                                pods.repository(),
                                pods.tag(),
                                pods.pullPolicy()));
        assertEquals(
                revision,
                EnsembleObjects.of(first)
                        .voterSet()
                        .getMetadata()
                        .getAnnotations()
                        .get(Labels.REVISION));
        String client = ";0.0.0.0:2181\n";
        assertTrue(first.zooCfg().text().contains(client));
        assertFalse(newest.zooCfg().text().contains(client));
    }

    @ParameterizedTest
    @CsvSource({
        "60, 6, -XX:MaxRAMPercentage=73 -XX:MaxDirectMemorySize=621m",
        "60, 5, -XX:MaxRAMPercentage=60",
        "50, 6, -XX:MaxRAMPercentage=50"
    })
    void largePodGetsALargerHeapOnlyByDefaultAndWithTheNewTemplate(
            int percent, int template, String options) throws InvalidSpecException {
        EnsembleSpec spec =
                Specs.parse(
                        "{resources: {limits: {memory: 3Gi}}, jvm: {maxRAMPercentage: %d}}"
                                .formatted(percent));
        assertEquals(
                options,
                ContainerResources.heapOption(
                        spec.jvm(), ContainerResources.of(spec, template), template));
    }

    /// Each amount that the spec omits gets its own default.
    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            value = {
                "{}                                       | 250m 1Gi - 1Gi     | 60%",
                "{limits: {cpu: 1}}                       | 250m 1Gi 1 1Gi     | 60%",
                "{limits: {cpu: 100m}}                    | 100m 1Gi 100m 1Gi  | 60%",
                "{requests: {cpu: 2}}                     | 2 1Gi - 1Gi        | 60%",
                "{requests: {memory: 2Gi}}                | 250m 2Gi - 2Gi     | 70%",
                "{limits: {memory: 3Gi}}                  | 250m 3Gi - 3Gi     | 73%",
                "{requests: {memory: 2Gi}, limits: {memory: 3Gi}} | 250m 2Gi - 3Gi | 73%",
                "{limits: {memory: 0}}                    | 250m 1Gi - -       | 614m",
                "{requests: {memory: 2Gi}, limits: {memory: 0}} | 250m 2Gi - - | 1433m"
            })
    void missingResourcesHaveDefaults(String given, String amounts, String heap)
            throws JsonProcessingException, InvalidSpecException {
        for (String spec : List.of("{resources: %s}", "{podTemplate: {spec: {resources: %s}}}")) {
            Container server =
                    EnsembleObjects.of(wanted(spec.formatted(given), null))
                            .voterSet()
                            .getSpec()
                            .getTemplate()
                            .getSpec()
                            .getContainers()
                            .getFirst();
            Map<String, Quantity> requests = server.getResources().getRequests();
            Map<String, Quantity> limits = server.getResources().getLimits();
            assertEquals(
                    amounts,
                    Stream.of(
                                    requests.get("cpu"),
                                    requests.get("memory"),
                                    limits.get("cpu"),
                                    limits.get("memory"))
                            .map(each -> each == null ? "-" : each.toString())
                            .collect(Collectors.joining(" ")));
            String options = server.getEnv().getLast().getValue();
            assertEquals(
                    heap.endsWith("%")
                            ? "-XX:MaxRAMPercentage=" + heap.replace("%", "")
                            : "-Xmx" + heap,
                    options.substring(0, options.indexOf(' ')));
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{requests: {memory: 2Gi}, limits: {memory: 1Gi}} | requests.memory: '2Gi'",
                "{limits: {memory: 1x}}                           | limits.memory: '1x'",
                "{requests: {cpu: much}}                          | requests.cpu: 'much'"
            })
    void invalidResourcesAreNamed(String given, String says) {
        InvalidSpecException invalid =
                assertThrows(
                        InvalidSpecException.class,
                        () -> EnsembleObjects.of(wanted("{resources: %s}".formatted(given), null)));
        assertTrue(
                String.valueOf(invalid.getMessage()).startsWith("spec.resources." + says),
                invalid::getMessage);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{podTemplate: {spec: {resources: {limits: 7}}}}",
                "{podTemplate: {spec: {affinity: {podAffinity: [1]}}}}",
                "{podTemplate: {spec: {tolerations: [{tolerationSeconds: soon}]}}}"
            })
    void invalidPartsOfThePodTemplateAreNamed(String spec) {
        InvalidSpecException invalid =
                assertThrows(
                        InvalidSpecException.class, () -> EnsembleObjects.of(wanted(spec, null)));
        assertEquals("spec.podTemplate.spec.", invalid.problem().field().substring(0, 22));
    }

    @ParameterizedTest
    @MethodSource("images")
    void theImageFollowsTheSpec(String spec, String image) throws JsonProcessingException {
        assertEquals(image, wanted(spec, null).image());
    }

    static Stream<Arguments> images() {
        String digest = "sha256:" + "0".repeat(64);
        return Stream.of(
                arguments("{}", "ensemble-server:0.1.0"),
                arguments("{version: 2}", "ensemble-server:2"),
                arguments("{image: {tag: t}}", "ensemble-server:t"),
                arguments("{image: {repository: a/b}, version: 2}", "a/b:2"),
                arguments("{image: {repository: a/b, digest: '" + digest + "'}}", "a/b@" + digest));
    }
}
