package dev.ensemble.operator.tool;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.ensemble.operator.api.EnsembleSpec;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.NamespaceBuilder;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinition;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.CustomResourceDefinitionContext;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/// Checks every CEL rule on the API server that `KUBECONFIG` names: an invalid spec is rejected
/// with the rule's message, a valid one is accepted. The test creates one namespace and submits
/// resources as dry runs, except for transition rules. It removes CRDs that were not installed
/// before, because Helm would not install a chart over them.
final class CrdRulesIT {
    private static final String NAMESPACE = "ensemble-rules-it";

    private static @Nullable KubernetesClient client;

    /// CRDs that this test has installed.
    private static final List<CustomResourceDefinition> ADDED_DEFINITIONS = new ArrayList<>();

    @BeforeAll
    static void connect() throws IOException {
        String kubeconfig = System.getenv("KUBECONFIG");
        assumeTrue(
                kubeconfig != null && !kubeconfig.isBlank(),
                "skipped: KUBECONFIG names no cluster");
        KubernetesClient made =
                new KubernetesClientBuilder().withConfig(Kubeconfig.load(null)).build();
        client = made;
        for (String file : CrdMain.FILES.keySet()) {
            define(made, file);
        }
        made.resource(
                        new NamespaceBuilder()
                                .withNewMetadata()
                                .withName(NAMESPACE)
                                .endMetadata()
                                .build())
                .serverSideApply();
    }

    private static void define(KubernetesClient made, String file) throws IOException {
        CustomResourceDefinition definition =
                made.getKubernetesSerialization()
                        .unmarshal(
                                Files.readString(Path.of("../crds", file)),
                                CustomResourceDefinition.class);
        if (made.resource(definition).get() == null) {
            ADDED_DEFINITIONS.add(definition);
        }
        made.resource(definition).fieldManager("rules-it").forceConflicts().serverSideApply();
        made.resource(definition)
                .waitUntilCondition(
                        it ->
                                it.getStatus() != null
                                        && it.getStatus().getConditions() != null
                                        && it.getStatus().getConditions().stream()
                                                .anyMatch(each ->
                                                        each.getType().equals("Established")
                                                                && each.getStatus().equals("True")),
                        30,
                        TimeUnit.SECONDS);
        // The API server opens a CRD's storage at the first request. If that request is the
        // deletion itself, it fails and is retried with a growing backoff.
        made.genericKubernetesResources(CustomResourceDefinitionContext.fromCrd(definition))
                .inAnyNamespace()
                .list();
    }

    @AfterAll
    static void cleanUp() {
        KubernetesClient made = client;
        if (made != null) {
            made.namespaces().withName(NAMESPACE).delete();
            for (CustomResourceDefinition mine : ADDED_DEFINITIONS) {
                made.resource(mine).delete();
                made.resource(mine).waitUntilCondition(Objects::isNull, 5, TimeUnit.MINUTES);
            }
            made.close();
        }
    }

    private static Resource<GenericKubernetesResource> resource(String name, String spec) {
        return resource("Ensemble", name, spec);
    }

    private static Resource<GenericKubernetesResource> resource(
            String kind, String name, String spec) {
        KubernetesClient made = Objects.requireNonNull(client);
        GenericKubernetesResource object =
                made.getKubernetesSerialization()
                        .unmarshal(
                                """
                                apiVersion: ensemble.dev/v1alpha1
                                kind: %s
                                metadata: {name: %s, namespace: %s}
                                spec: %s
                                """
                                        .formatted(kind, name, NAMESPACE, spec),
                                GenericKubernetesResource.class);
        return made.resource(object).inNamespace(NAMESPACE);
    }

    private static GenericKubernetesResource dryRun(String name, String spec) {
        return resource(name, spec).dryRun().create();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            value = {
                "{replicas: 2}                             | must be odd",
                "{replicas: 0}                             | greater than or equal to 1",
                "{replicas: 11}                            | less than or equal to 9",
                "{firstMyid: 0}                            | greater than or equal to 1",
                "{firstMyid: 99}                           | at most 100",
                "{observers: {replicas: 17}}               | less than or equal to 16",
                "{observers: {replicas: -1}}               | greater than or equal to 0",
                "{observers: {firstMyid: 100}}             | greater than or equal to 101",
                "{observers: {firstMyid: 240}}             | less than or equal to 239",
                "{observers: 2}                            | spec.observers",
                "{version: '1', image: {tag: '2'}}         | either spec.version",
                "{version: 'a b'}                          | spec.version",
                "{image: {digest: 'x'}}                    | spec.image.digest",
                "{image: {repository: 'r.test:5000/a:1'}}  | must not end in a tag",
                "{update: {memberTimeout: 1h60m}}          | spec.update.memberTimeout",
                "{config: {dataDir: /x}}                   | the operator sets itself",
                "{config: {zookeeper.clientPort: '1'}}     | the operator sets itself",
                "{config: {server.1: 'a:1:2'}}             | the operator sets itself",
                "{config: {metricsProvider.httpPort: '1'}} | the operator sets itself",
                "{config: {admin.serverPort: '1'}}         | the operator sets itself",
                "{config: {'a b': '1'}}                    | letters, digits",
                "{config: {tickTime: \"1\\n2\"}}           | no line break",
                "{config: {tickTime: '1\\2'}}              | backslash",
                "{jvm: {maxRAMPercentage: 95}}             | less than or equal to 90",
                "{jvm: {options: ['-a -b']}}               | must start with '-'",
                "{jvm: {options: ['@file']}}               | must start with '-'",
                "{storage: {log: {size: '8'}}}             | spec.storage.log.size",
                "{storage: {log: {storageClassName: 'A'}}} | spec.storage.log.storageClassName",
                "{storage: {snapshots: {size: '8'}}}       | spec.storage.snapshots.size",
                "{storage: {type: Memory}}                 | Unsupported value",
                "{storage: {type: Ephemeral}, bootstrap: {fromMigration: true}} | type Persistent",
                "{inheritedMetadata: {labels: {app.kubernetes.io/name: x}}} | set by the operator",
                "{inheritedMetadata: {annotations: {ensemble.dev/x: x}}} | set by the operator",
                "{probes: {startup: {periodSeconds: 0}}}   | spec.probes.startup.periodSeconds",
                "{tls: {client: {commonName: 'a,O=b'}}}    | spec.tls.client.commonName",
                "{listeners: {external: {type: Ingress}}}  | Unsupported value",
                "{listeners: {external: {type: NodePort, sourceRanges: [10.0.0.0/8]}}}             "
                        + "                   | needs type LoadBalancer",
                "{listeners: {external: {sourceRanges: [10.0.0.0/8]}}} | needs type LoadBalancer",
                "{listeners: {external: {type: LoadBalancer, sourceRanges: [10.0.0.1]}}}           "
                        + "                     | must be a CIDR range",
                "{listeners: {ipFamilyPolicy: DualStack}}  | Unsupported value",
                "{listeners: {ipFamilies: [IPv5]}}         | Unsupported value",
                "{listeners: {ipFamilies: [IPv4, IPv6]}}   | ipFamilies must be",
                "{listeners: {ipFamilies: [IPv6], ipFamilyPolicy: PreferDualStack}} | ipFamilies"
                        + " must be",
                "{listeners: {ipFamilies: [IPv6, IPv6], ipFamilyPolicy: RequireDualStack}}         "
                        + "                       | ipFamilies must be",
                "{storage: {retention: {whenDeleted: No}}} | whenDeleted",
                "{update: {memberTimeout: soon}}           | spec.update.memberTimeout",
                "{update: {strategy: Soon}}                | Unsupported value",
                "{update: {leader: First}}                 | Unsupported value",
                "{update: {maintenanceWindows: [{cron: daily}]}} | spec.update.maintenanceWindows",
                "{update: {maintenanceWindows: [{duration: 1h}]}} | must have a schedule",
                "{update: {maintenanceWindows: [{cron: '0 2 * * *', duration: 25h}]}} | duration",
                "{config: {admin.operatorKeys: /x}}        | the operator sets itself",
                "{hibernate: maybe}                        | spec.hibernate",
                "{replicas: 4, allowEvenReplicas: false}   | must be odd",
                "{tls: {peer: {secretName: 'A'}}}          | spec.tls.peer.secretName",
                "{tls: {client: {mode: Prefer}}}           | Unsupported value",
                "{tls: {client: {trustSecretName: 'A'}}}   | spec.tls.client.trustSecretName",
                "{tls: {authority: {rotatedAt: now}}}      | spec.tls.authority.rotatedAt",
                "{tls: {authority: {overlap: soon}}}       | spec.tls.authority.overlap",
                "{tls: {peer: {secretName: a, mode: On}}}  | Unsupported value",
                "{tls: {client: {clientAuth: Need}}}       | trustSecretName must name a Secret",
                "{tls: {client: {secretName: 'A'}}}        | spec.tls.client.secretName",
                "{config: {admin.forceHttps: 'true'}}      | must be false",
                "{config: {secureClientPort: '1'}}         | the operator sets itself",
                "{config: {secureClientPortOnly: 'true'}}  | the operator sets itself",
                "{networkPolicy: {enabled: Maybe}}         | spec.networkPolicy.enabled",
                "{networkPolicy: {clientsFrom: all}}       | spec.networkPolicy.clientsFrom",
                "{restartedAt: today}                      | spec.restartedAt",
                "{availability: {spread: {zones: Yes}}}    | zones",
                "{tls: {peer: {secretName: a, issuerRef: {name: b}}}} | cannot be given together",
                "{tls: {client: {secretName: a, issuerRef: {name: b}}}}                            "
                        + "    | cannot be given together",
                "{tls: {peer: {issuerRef: {kind: Issuer}}}} | spec.tls.peer.issuerRef.name",
                "{bootstrap: {fromBackup: {file: f}}}      | either claim or s3",
                "{bootstrap: {fromBackup: {file: f, claim: c, s3: {bucket: vau, secretName: k}}}}  "
                        + "                              | either claim or s3",
                "{bootstrap: {fromBackup: {file: f, s3: {bucket: vau, secretName: k, prefix: p}}}} "
                        + "                               | the whole key",
                "{bootstrap: {fromBackup: {file: f, claim: c}, fromZooKeeper: {servers: 1, claims:"
                        + " [{name: a}]}}}                 | exactly one of",
                "{bootstrap: {}}                           | exactly one of",
                "{bootstrap: {fromZooKeeper: {servers: 3, claims: [{name: a}]}}}"
                        + "                                | a majority of the servers",
                "{bootstrap: {fromZooKeeper: {servers: 3, claims: [{name: a}, {name: a}]}}}"
                        + "                                | list each server once",
                "{bootstrap: {fromZooKeeper: {servers: 1, claims: [{name: a, path: ../b}]}}}"
                        + "                                | claims[0].path",
                "{bootstrap: {fromZooKeeper: {servers: 1, s3: {bucket: vau}}}}"
                        + "                                | either claims, or s3 and folders",
                "{bootstrap: {fromZooKeeper: {servers: 1, claims: [{name: a}], s3: {bucket: vau},"
                        + " folders: [{path: a}]}}}        | either claims, or s3 and folders",
                "{bootstrap: {fromZooKeeper: {servers: 3, s3: {bucket: vau}, folders: [{path:"
                        + " a}]}}}                         | a majority of the servers",
                "{bootstrap: {fromMigration: true, fromVolume: {claim: c}}} | exactly one of",
                "{bootstrap: {fromMigration: false}}       | exactly one of",
                "{bootstrap: {fromMigration: true, fromBackup: {file: f, claim: c}}}               "
                        + "                 | exactly one of",
                "{znodes: {namespaceSelector: {matchExpressions: [{key: a, operator: In}]}}}       "
                        + "                         | need values",
                "{resources: {limits: {cpu: 1}}, podTemplate: {spec: {resources: {}}}}             "
                        + "                   | which are equivalent",
                "{podTemplate: {metadata: {labels: {app.kubernetes.io/name: x}}}}                  "
                        + "              | set by the operator",
                "{podTemplate: {metadata: {annotations: {ensemble.dev/revision: x}}}}              "
                        + "                  | set by the operator"
            })
    void invalidSpecIsRejectedWithTheMessageOfTheRule(String spec, String says) {
        var rejection = assertThrows(KubernetesClientException.class, () -> dryRun("orders", spec));
        assertEquals(422, rejection.getCode(), rejection::getMessage);
        assertTrue(text(rejection).contains(says), rejection::getMessage);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            value = {
                "{}",
                "{replicas: 1}",
                "{replicas: 9, firstMyid: 92}",
                "{replicas: 4, allowEvenReplicas: true}",
                "{hibernate: true}",
                "{update: {leader: RestartLast, maintenanceWindows: [{cron: '0 2 * * 1-5'}, {cron:"
                        + " '*/5 1,2 * * *', duration: 90m, tz: Europe/Berlin}]}}",
                "{version: '1.2.3'}",
                "{image: {repository: 'localhost:5000/a/b', tag: '2', pullPolicy: Never}}",
                "{version: '1', image: {repository: a/b}}",
                "{config: {4lw.commands.whitelist: 'ruok,srvr', jute.maxbuffer: '2000000'}}",
                "{config: {admin.forceHttps: 'False'}}",
                "{jvm: {maxRAMPercentage: 90, options: ['-XX:+UseZGC', '-Dx=y']}}",
                "{storage: {log: {size: 20Gi, storageClassName: fast.x}}}",
                "{storage: {snapshots: {}}}",
                "{storage: {type: Ephemeral}}",
                "{inheritedMetadata: {labels: {app.kubernetes.io/part-of: shop}}}",
                "{update: {maintenanceWindows: [{schedule: '@daily'}, {schedule: '0 2 * * SAT'}]}}",
                "{storage: {snapshots: {size: 20Gi, storageClassName: slow}}}",
                "{listeners: {external: {type: NodePort, sourceRanges: []}}}",
                "{listeners: {external: {type: LoadBalancer, annotations: {a/b: c}, sourceRanges:"
                        + " [203.0.113.0/24, '2001:db8::/32']}}}",
                "{listeners: {ipFamilyPolicy: PreferDualStack}}",
                "{listeners: {ipFamilies: [IPv6]}}",
                "{listeners: {ipFamilies: [], ipFamilyPolicy: SingleStack}}",
                "{listeners: {ipFamilies: [IPv6, IPv4], ipFamilyPolicy: RequireDualStack}}",
                "{update: {strategy: Manual, minReadySeconds: 0, memberTimeout: 90s}}",
                "{update: {approvedRevision: 0a1b, memberTimeout: 1h30m, maintenanceWindows:"
                        + " [{schedule: '0 2 * * *', duration: 1h30m}]}}",
                "{tls: {client: {mode: Disabled}}}",
                "{restartedAt: '2026-01-01T00:00:00Z'}",
                "{networkPolicy: {enabled: false}}",
                "{znodes: {namespaceSelector: {matchLabels: {a: b}, matchExpressions: [{key: a,"
                        + " operator: In, values: [b]}, {key: a, operator: Exists}]}}}",
                "{networkPolicy: {clientsFrom: [{podSelector: {matchLabels: {a: b}}}, {ipBlock:"
                        + " {cidr: 10.0.0.0/8}}]}}",
                "{tls: {}}",
                "{tls: {peer: {}, client: {mode: Required}}}",
                "{tls: {client: {clientAuth: Want, trustSecretName: b}, authority: {overlap: 0s,"
                        + " rotatedAt: '2026-01-01T00:00:00Z'}}}",
                "{tls: {peer: {secretName: a.b}}}",
                "{tls: {peer: {issuerRef: {name: a}}, client: {clientAuth: Need, issuerRef: {name:"
                        + " a, kind: ClusterIssuer}}}}",
                "{tls: {peer: {secretName: a, mode: Accept}, client: {secretName: a, clientAuth:"
                        + " Need}}}",
                "{restartedAt: '2026-01-01T00:00:00.123Z', paused: true}",
                "{replicas: 9, observers: {replicas: 16, firstMyid: 239}}",
                "{bootstrap: {fromBackup: {file: a/f, s3: {bucket: vau, secretName: k}}}}",
                "{bootstrap: {fromZooKeeper: {servers: 3, sessions: End, acceptMissing: true,"
                        + " claims: [{name: data-zk-0, path: data}, {name: data-zk-1, path: data,"
                        + " logClaim: log-zk-1, logPath: a/b}]}}}",
                "{bootstrap: {fromZooKeeper: {servers: 3, s3: {bucket: vau, prefix: old}, folders:"
                        + " [{path: zk-1}, {path: zk-2, logPath: a/b}]}}}",
                "{bootstrap: {fromMigration: true}}",
                "{bootstrap: {fromVolume: {claim: c, snapshotsClaim: s}}}",
                "{resources: {requests: {cpu: 2}, limits: {memory: 2Gi}}, podTemplate: {spec:"
                        + " {nodeSelector: {a: b}}}}",
                "{podTemplate: {metadata: {labels: {team: x}}, spec: {resources: {limits: {memory:"
                        + " 1Gi}}}}}"
            })
    void validSpecIsAccepted(String spec) {
        assertDoesNotThrow(() -> dryRun("orders", spec));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "a23456789012345678901234567890123456789012345x",
        "1orders",
        "orders.shop",
    })
    void invalidNamesAreRejected(String name) {
        var rejection = assertThrows(KubernetesClientException.class, () -> dryRun(name, "{}"));
        assertTrue(text(rejection).contains("at most 45 characters"), rejection::getMessage);
    }

    @Test
    void longestNameIsAccepted() {
        assertDoesNotThrow(() -> dryRun("a23456789012345678901234567890123456789012345", "{}"));
    }

    @Test
    void apiServerSetsTheSameDefaultsAsTheClasses() {
        GenericKubernetesResource made = dryRun("orders", "{}");
        var json = Objects.requireNonNull(client).getKubernetesSerialization();
        EnsembleSpec spec = json.convertValue(made.get("spec"), EnsembleSpec.class);
        assertEquals(EnsembleSpec.defaults(), spec);
    }

    @ParameterizedTest(name = "{0} to {1}")
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            value = {
                "{replicas: 3} | {replicas: 4} | must be odd",
                "{firstMyid: 1} | {firstMyid: 2} | keep their myid",
                "{observers: {replicas: 1}} | {observers: {replicas: 1, firstMyid: 111}} | keep"
                        + " their myid",
                "{observers: {firstMyid: 111}} | {} | keep their myid",
                "{storage: {log: {size: 2Gi}}} | {storage: {log: {size: 1Gi}}} | may only grow",
                "{storage: {log: {size: 1Gi}}} | {storage: {log: {size: 1G}}} | may only grow",
                "{storage: {log: {storageClassName: a}}} | {storage: {log: {storageClassName: b}}}"
                        + " | a volume keeps its class",
                "{storage: {log: {storageClassName: a}}} | {} | a volume keeps its class",
                "{} | {storage: {snapshots: {size: 1Gi}}} | cannot be added or removed",
                "{} | {storage: {type: Ephemeral}} | spec.storage.type cannot be changed",
                "{storage: {snapshots: {size: 1Gi}}} | {} | cannot be added or removed",
                "{storage: {snapshots: {size: 2Gi}}} | {storage: {snapshots: {size: 1Gi}}} | may"
                        + " only grow",
                "{storage: {snapshots: {storageClassName: a}}} | {storage: {snapshots: {}}} | a"
                        + " volume keeps its class",
                "{} | {bootstrap: {fromBackup: {claim: b, file: f}}} | only at creation",
                "{bootstrap: {fromBackup: {claim: b, file: f}}} | {} | only at creation",
                "{bootstrap: {fromZooKeeper: {servers: 1, claims: [{name: a}]}}} | {bootstrap:"
                        + " {fromZooKeeper: {servers: 1, claims: [{name: b}]}}} | only"
                        + " at creation"
            })
    void changesOfImmutableFieldsAreRejected(String before, String after, String says) {
        try {
            apply(before);
            var rejection = assertThrows(KubernetesClientException.class, () -> apply(after));
            assertTrue(text(rejection).contains(says), rejection::getMessage);
            assertDoesNotThrow(() -> apply(before), "the same is taken");
        } finally {
            resource("changes", before).delete();
        }
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            value = {
                "{}                                         | spec.ensembleRef is required",
                "{ensembleRef: {}}                          | spec.ensembleRef.name",
                "{ensemble: a, ensembleRef: {name: b}}      | spec.ensembleRef is required",
                "{ensemble: ''}                             | spec.ensemble",
                "{ensemble: orders, approvedPlan: yes}      | spec.approvedPlan",
                "{ensemble: orders, approvedPlan: 'ABCDEF012345'} | spec.approvedPlan"
            })
    void invalidRecoveryIsRejected(String spec, String says) {
        var rejection =
                assertThrows(
                        KubernetesClientException.class,
                        () -> resource("EnsembleRecovery", "after", spec).dryRun().create());
        assertTrue(text(rejection).contains(says), rejection::getMessage);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            value = {
                "{} | either claim or s3",
                "{claim: {name: b}, s3: {bucket: vault, secretName: k}} | either claim or s3",
                "{s3: {bucket: 'a/b', secretName: k}} | spec.destination.s3.bucket",
                "{s3: {bucket: vault, secretName: k, endpoint: 'ftp://x'}} | s3.endpoint",
                "{s3: {bucket: vault, secretName: k, prefix: /x}} | s3.prefix",
                "{claim: {name: b, path: ../x}} | spec.destination.claim.path"
            })
    void backupNeedsExactlyOneDestination(String destination, String says) {
        String spec = "{ensemble: orders, destination: %s}".formatted(destination);
        var rejection =
                assertThrows(
                        KubernetesClientException.class,
                        () -> resource("EnsembleBackup", "now", spec).dryRun().create());
        assertTrue(text(rejection).contains(says), rejection::getMessage);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            value = {
                "{claim: {name: b}}",
                "{s3: {bucket: vault}}",
                "{s3: {bucket: vault, secretName: k}}",
                "{s3: {bucket: vault, secretName: k, prefix: a/b, pathStyle: true, region: eu-1,"
                        + " endpoint: 'https://minio.storage.svc:9000'}}"
            })
    void backupWithADestinationIsAccepted(String destination) {
        String spec = "{ensembleRef: {name: orders}, destination: %s}".formatted(destination);
        assertDoesNotThrow(() -> resource("EnsembleBackup", "now", spec).dryRun().create());
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            value = {
                "{}                                                  | spec.ensembleRef",
                "{ensembleRef: {namespace: a}}                       | spec.ensembleRef.name",
                "{ensembleRef: {name: a}, path: solr}                | spec.path",
                "{ensembleRef: {name: a}, path: /solr/}              | spec.path",
                "{ensembleRef: {name: a}, path: /}                   | spec.path",
                "{ensembleRef: {name: a}, path: /zookeeper/quota}    | which is reserved",
                "{ensembleRef: {name: a}, quota: {znodes: 0}}        | spec.quota.znodes",
                "{ensembleRef: {name: a}, quota: {data: 1.5Gi}}      | spec.quota.data",
                "{ensembleRef: {name: a}, reclaimPolicy: Recycle}    | Unsupported value",
                "{ensembleRef: {name: a}, secretName: A}             | spec.secretName",
                "{ensembleRef: {name: a}, overlap: soon}             | spec.overlap",
                "{ensembleRef: {name: a}, rotatedAt: now}            | spec.rotatedAt"
            })
    void invalidZnodeIsRejected(String spec, String says) {
        var rejection =
                assertThrows(
                        KubernetesClientException.class,
                        () -> resource("EnsembleZnode", "solr", spec).dryRun().create());
        assertTrue(text(rejection).contains(says), rejection::getMessage);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            value = {
                "{ensembleRef: {name: b}}                                  | spec.ensembleRef",
                "{ensembleRef: {name: a, namespace: b}}                    | spec.ensembleRef",
                "{ensembleRef: {name: a}, path: /solr}                     | spec.path",
                "{ensembleRef: {name: a}, secretName: solr}                | spec.secretName"
            })
    void aZnodeStaysWhereItIs(String after, String says) {
        var znode = resource("EnsembleZnode", "solr", "{ensembleRef: {name: a}}");
        try {
            znode.create();
            assertDoesNotThrow(() ->
                    applyZnode(
                            "{ensembleRef: {name: a}, quota: {znodes: 9, data: 2Gi}, reclaimPolicy:"
                                    + " Delete, overlap: 0s, rotatedAt: '2026-01-01T00:00:00Z'}"));
            var rejection = assertThrows(KubernetesClientException.class, () -> applyZnode(after));
            assertTrue(
                    text(rejection).contains(says + " cannot be changed"), rejection::getMessage);
        } finally {
            znode.delete();
        }
    }

    private static void applyZnode(String spec) {
        resource("EnsembleZnode", "solr", spec)
                .fieldManager("rules-it")
                .forceConflicts()
                .serverSideApply();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            value = {
                "{from: {statefulSet: zk}}                               | ensembleRef",
                "{ensembleRef: {name: a}}                                | from",
                "{ensembleRef: {name: a}, from: {}}                      | either servers or",
                "{ensembleRef: {name: a}, from: {statefulSet: zk, servers: [a:1:2, b:1:2]}}"
                        + "                                              | either servers or",
                "{ensembleRef: {name: a}, from: {servers: [a:1:2]}}      | at least 2 items",
                "{ensembleRef: {name: a}, from: {servers: [a:1:2, b:1]}} | HOST:QUORUMPORT",
                "{ensembleRef: {name: a}, from: {statefulSet: zk}, approvedPlan: yes}"
                        + "                                              | approvedPlan"
            })
    void invalidMigrationIsRejected(String spec, String says) {
        var rejection =
                assertThrows(
                        KubernetesClientException.class,
                        () -> resource("EnsembleMigration", "move", spec).dryRun().create());
        assertTrue(text(rejection).contains(says), rejection::getMessage);
    }

    @Test
    void migrationCanBeApprovedButNotMoved() {
        String spec =
                "{ensembleRef: {name: a}, from: {servers: ['zk-0.zk:2888:2181', '[::1]:1:2']}";
        var migration = resource("EnsembleMigration", "move", spec + "}");
        try {
            migration.create();
            assertDoesNotThrow(() -> applyMigration(spec + ", approvedPlan: 0123456789ab}"));
            var rejection =
                    assertThrows(
                            KubernetesClientException.class,
                            () ->
                                    applyMigration(
                                            "{ensembleRef: {name: a}, from: {servers: ['a:1:2',"
                                                    + " 'b:1:2']}}"));
            assertTrue(text(rejection).contains("cannot be changed"), rejection::getMessage);
        } finally {
            migration.delete();
        }
    }

    private static void applyMigration(String spec) {
        resource("EnsembleMigration", "move", spec)
                .fieldManager("rules-it")
                .forceConflicts()
                .serverSideApply();
    }

    @Test
    void recoveryCanBeApprovedButNotMoved() {
        var recovery = resource("EnsembleRecovery", "after", "{ensemble: orders}");
        try {
            recovery.create();
            assertDoesNotThrow(() ->
                    resource(
                                    "EnsembleRecovery",
                                    "after",
                                    "{ensembleRef: {name: orders}, approvedPlan:"
                                            + " 0123456789ab}")
                            .fieldManager("rules-it")
                            .forceConflicts()
                            .serverSideApply());
            var rejection =
                    assertThrows(
                            KubernetesClientException.class,
                            () ->
                                    resource("EnsembleRecovery", "after", "{ensemble: bills}")
                                            .fieldManager("rules-it")
                                            .forceConflicts()
                                            .serverSideApply());
            assertTrue(text(rejection).contains("cannot be changed"), rejection::getMessage);
            var added =
                    assertThrows(
                            KubernetesClientException.class,
                            () ->
                                    resource(
                                                    "EnsembleRecovery",
                                                    "after",
                                                    "{ensemble: orders, fromBackup: {claim: b,"
                                                            + " file: f}}")
                                            .fieldManager("rules-it")
                                            .forceConflicts()
                                            .serverSideApply());
            assertTrue(text(added).contains("create another"), added::getMessage);
        } finally {
            recovery.delete();
        }
    }

    @Test
    void numberOfObserversMayChange() {
        try {
            apply("{}");
            assertDoesNotThrow(() -> apply("{observers: {replicas: 16}}"));
            assertDoesNotThrow(() -> apply("{observers: {replicas: 0}}"));
            assertDoesNotThrow(() -> apply("{observers: {firstMyid: 101}}"));
        } finally {
            resource("changes", "{}").delete();
        }
    }

    @Test
    void numberOfVotersMayChange() {
        try {
            apply("{replicas: 1}");
            assertDoesNotThrow(() -> apply("{replicas: 5}"));
            assertDoesNotThrow(() -> apply("{replicas: 3}"));
        } finally {
            resource("changes", "{}").delete();
        }
    }

    @Test
    void volumeMayGrow() {
        try {
            apply("{storage: {log: {size: 1Gi}}}");
            assertDoesNotThrow(() -> apply("{storage: {log: {size: 1025Mi}}}"));
            assertDoesNotThrow(() -> apply("{storage: {log: {size: 2G}}}"));
        } finally {
            resource("changes", "{}").delete();
        }
    }

    @Test
    void sizeAndClassMayChangeWithAllowReplacement() {
        try {
            apply("{storage: {log: {size: 2Gi, storageClassName: a}}}");
            assertDoesNotThrow(() ->
                    apply(
                            "{storage: {allowReplacement: true, log: {size: 1Gi, storageClassName:"
                                    + " b}}}"));
        } finally {
            resource("changes", "{}").delete();
        }
    }

    @Test
    void eachOfTwoVolumesMayGrow() {
        try {
            apply("{storage: {log: {size: 1Gi}, snapshots: {size: 1Gi}}}");
            assertDoesNotThrow(
                    () -> apply("{storage: {log: {size: 1Gi}, snapshots: {size: 2Gi}}}"));
            assertDoesNotThrow(
                    () -> apply("{storage: {log: {size: 2Gi}, snapshots: {size: 2Gi}}}"));
        } finally {
            resource("changes", "{}").delete();
        }
    }

    /// Uses server-side apply, since an operator may write the status at the same time.
    private static void apply(String spec) {
        resource("changes", spec).fieldManager("rules-it").forceConflicts().serverSideApply();
    }

    private static String text(KubernetesClientException rejection) {
        return rejection.getMessage() == null ? "" : rejection.getMessage();
    }
}
