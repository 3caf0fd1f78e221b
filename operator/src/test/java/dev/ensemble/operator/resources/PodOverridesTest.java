package dev.ensemble.operator.resources;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;

import dev.ensemble.operator.api.EnsembleBackup;
import dev.ensemble.operator.api.EnsembleBackupSpec;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.resources.jobs.BackupJob;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.PodSecurityContext;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.ServiceAccount;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;

/// A user's changes to the pods of members and Jobs.
final class PodOverridesTest {
    private static final PodDefaults DEFAULTS =
            new PodDefaults(PodDefaults.NEWEST_TEMPLATE, "server", "1", "IfNotPresent");
    private static final ClusterTraits OPENSHIFT = new ClusterTraits(true, "corp.example");

    private static RenderContext context(String pod, PodDefaults defaults, ClusterTraits cluster)
            throws JsonProcessingException {
        EnsembleSpec spec =
                new ObjectMapper(new YAMLFactory())
                        .readValue(
                                "{podTemplate: {spec: %s}, tls: {client: {}}}".formatted(pod),
                                EnsembleSpec.class);
        return new RenderContext(
                "orders",
                "shop",
                "uid",
                spec,
                "id",
                null,
                3,
                PvcTemplate.of(spec),
                new RenderContext.OperatorDefaults(defaults, "PEM", "").withCluster(cluster));
    }

    private static PodSpec member(String pod) throws JsonProcessingException, InvalidSpecException {
        return StatefulSets.of(context(pod, DEFAULTS, ClusterTraits.COMMON))
                .getSpec()
                .getTemplate()
                .getSpec();
    }

    private static PodSpec job(RenderContext context) throws InvalidSpecException {
        EnsembleBackup backup = new EnsembleBackup();
        backup.getMetadata().setName("b");
        return BackupJob.of(
                        backup,
                        new EnsembleBackupSpec(
                                "orders",
                                new EnsembleBackupSpec.Destination(
                                        new EnsembleBackupSpec.Claim("c", ""), null),
                                null),
                        context)
                .getSpec()
                .getTemplate()
                .getSpec();
    }

    @Test
    void listsAreMergedByTheirKeys() throws JsonProcessingException, InvalidSpecException {
        PodSpec plain = member("{}");
        PodSpec pod =
                member(
                        """
                        containers:
                        - {name: server, env: [{name: TZ, value: UTC}], securityContext: {runAsUser: 7}}
                        - {name: logs, image: fluent}
                        volumes: [{name: extra, emptyDir: {}}]
                        topologySpreadConstraints:
                        - {topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule}
                        - {topologyKey: rack, maxSkew: 1, whenUnsatisfiable: DoNotSchedule}
                        """
                                .transform(PodOverridesTest::flow));
        assertEquals(
                List.of("server", "logs"),
                pod.getContainers().stream().map(Container::getName).toList());
        Container server = pod.getContainers().getFirst();
        Container before = plain.getContainers().getFirst();
        assertEquals(before.getArgs(), server.getArgs());
        assertEquals(before.getEnv(), server.getEnv().subList(0, before.getEnv().size()));
        assertEquals("TZ", server.getEnv().getLast().getName());
        assertEquals(7, server.getSecurityContext().getRunAsUser());
        assertTrue(server.getSecurityContext().getReadOnlyRootFilesystem());
        assertEquals(plain.getVolumes().size() + 1, pod.getVolumes().size());
        assertEquals(
                List.of(
                        "topology.kubernetes.io/zone DoNotSchedule",
                        "kubernetes.io/hostname ScheduleAnyway",
                        "rack DoNotSchedule"),
                pod.getTopologySpreadConstraints().stream()
                        .map(each -> each.getTopologyKey() + " " + each.getWhenUnsatisfiable())
                        .toList());
        assertEquals(
                plain.getTopologySpreadConstraints().getFirst().getLabelSelector(),
                pod.getTopologySpreadConstraints().getFirst().getLabelSelector());
    }

    /// Returns block YAML as JSON, which fits into one line.
    private static String flow(String yaml) {
        try {
            return new ObjectMapper()
                    .writeValueAsString(
                            new ObjectMapper(new YAMLFactory()).readValue(yaml, Object.class));
        } catch (JsonProcessingException e) {
            throw new AssertionError(e);
        }
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            value = {
                "{restartPolicy: Never}                     | restartPolicy",
                "{terminationGracePeriodSeconds: 5}         | terminationGracePeriodSeconds",
                "{volumes: [{name: config, emptyDir: {}}]}  | volumes[config]",
                "{containers: [{name: server, image: x}]}   | containers[server].image",
                "{containers: [{name: server, args: [x]}]}  | containers[server].args",
                "{containers: [{name: server, resources: {limits: {cpu: 1}}}]} |"
                        + " containers[server].resources",
                "{containers: [{name: server, readinessProbe: {periodSeconds: 9}}]} |"
                        + " containers[server].readinessProbe",
                "{containers: [{name: server, env: [{name: POD_INDEX, value: 1}]}]} |"
                        + " containers[server].env[POD_INDEX]",
                "{containers: [{name: server, volumeMounts: [{name: x, mountPath:"
                        + " /var/lib/ensemble}]}]} |"
                        + " containers[server].volumeMounts[/var/lib/ensemble]",
            })
    void protectedFieldsAreNamed(String pod, String field) {
        InvalidSpecException rejected = assertThrows(InvalidSpecException.class, () -> member(pod));
        assertEquals("spec.podTemplate.spec." + field, rejected.problem().field());
    }

    @Test
    void jobsGetWhatConcernsTheWholePod() throws JsonProcessingException, InvalidSpecException {
        PodSpec pod =
                job(
                        context(
                                "{serviceAccountName: vault, securityContext: {runAsUser: 7},"
                                        + " containers: [{name: logs, image: fluent}]}",
                                DEFAULTS,
                                ClusterTraits.COMMON));
        assertEquals("vault", pod.getServiceAccountName());
        assertEquals(7, pod.getSecurityContext().getRunAsUser());
        assertEquals(65532, pod.getSecurityContext().getFsGroup());
        assertEquals(1, pod.getContainers().size());
    }

    /// A user's ServiceAccount may have annotations for cloud identities.
    @Test
    void ownServiceAccountReplacesTheOperators()
            throws JsonProcessingException, InvalidSpecException {
        EnsembleObjects objects =
                EnsembleObjects.of(
                        context("{serviceAccountName: vault}", DEFAULTS, ClusterTraits.COMMON));
        assertTrue(objects.prerequisites().stream().noneMatch(ServiceAccount.class::isInstance));
        assertEquals(
                "vault",
                objects.voterSet().getSpec().getTemplate().getSpec().getServiceAccountName());
    }

    /// OpenShift rejects pods with ids outside the namespace's range.
    @Test
    void clusterThatAssignsUserIdsGetsPodsWithoutThem()
            throws JsonProcessingException, InvalidSpecException {
        RenderContext context = context("{}", DEFAULTS, OPENSHIFT);
        for (PodSpec pod :
                List.of(StatefulSets.of(context).getSpec().getTemplate().getSpec(), job(context))) {
            PodSecurityContext security = pod.getSecurityContext();
            assertNull(security.getRunAsUser());
            assertNull(security.getRunAsGroup());
            assertNull(security.getFsGroup());
            assertTrue(security.getRunAsNonRoot());
        }
    }

    /// Members that run with fixed ids keep them, so that no upgrade of the operator restarts them.
    @Test
    void runningMembersKeepTheirUserIds() throws JsonProcessingException, InvalidSpecException {
        PodDefaults recorded =
                new PodDefaults(PodDefaults.SECOND_TEMPLATE, "server", "1", "IfNotPresent");
        assertEquals(
                StatefulSets.of(context("{}", recorded, ClusterTraits.COMMON)),
                StatefulSets.of(context("{}", recorded, OPENSHIFT)));
    }

    @Test
    void clientCertificateNamesTheDomainOfTheCluster() throws JsonProcessingException {
        List<String> names = TlsFiles.clientNames(context("{}", DEFAULTS, OPENSHIFT));
        assertTrue(names.contains("orders-client.shop.svc.corp.example"), names::toString);
        assertTrue(names.contains("*.orders-peers.shop.svc.corp.example"), names::toString);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    {hostNetwrok: true}                             | hostNetwrok                | unknown field of PodSpec
                    {containers: [{name: logs, imag: x}]}           | containers[0].imag         | unknown field of Container
                    {tolerations: [{key: a, efect: NoSchedule}]}    | tolerations[0].efect       | unknown field of Toleration
                    {affinity: {nodeAffinity: {required: {}}}}      | affinity.nodeAffinity.required | unknown field
                    {resources: {limit: {cpu: 1}}}                  | resources.limit            | unknown field
                    {volumes: [{name: tmp, $patch: delete}]}        | volumes[0].$patch          | patch directives
                    {securityContext: {$patch: replace}}            | securityContext.$patch     | patch directives
                    {hostAliases: 3}                                | hostAliases                | wrong type
                    """)
    void fieldsThatTheApiServerWouldRejectAreInvalid(String pod, String field, String message) {
        var problem = assertThrows(InvalidSpecException.class, () -> member(pod)).problem();
        assertEquals("spec.podTemplate.spec." + field, problem.field());
        assertTrue(problem.says().contains(message), problem::toString);
    }

    @Test
    void nullRemovesAField() throws JsonProcessingException, InvalidSpecException {
        assertNull(member("{securityContext: {fsGroup: null}}").getSecurityContext().getFsGroup());
    }
}
